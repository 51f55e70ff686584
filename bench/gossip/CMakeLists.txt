# The simulation shares what nodes think of each other, in the place of swim_table.c.
find_package(PkgConfig REQUIRED)
pkg_check_modules(GOSSIP_BENCH REQUIRED IMPORTED_TARGET zlib gnutls libxxhash)
add_executable(bench_gossip main.c
  ${PROJECT_SOURCE_DIR}/tests/control/gossip/sim.c
  ${PROJECT_SOURCE_DIR}/tests/control/gossip/swim/shared_table.c
  $<FILTER:$<TARGET_OBJECTS:ct_gossip>,EXCLUDE,swim_table>)
set_target_properties(bench_gossip PROPERTIES OUTPUT_NAME gossip C_STANDARD 17 C_EXTENSIONS ON)
target_compile_definitions(bench_gossip PRIVATE _GNU_SOURCE)
target_link_libraries(bench_gossip PRIVATE lictor_flags PkgConfig::GOSSIP_BENCH m lictor-cores)
