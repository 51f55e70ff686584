foreach(name lzw packet keyring broadcast swim_hostile)
  lictor_test(test_gossip_${name} SOURCES swim/test_${name}.c LIBS ct_gossip lictor-cores)
endforeach()
lictor_test(test_gossip_swim SOURCES swim/test_swim.c sim.c LIBS ct_gossip lictor-cores)
lictor_test(test_gossip_serf SOURCES serf/test_serf.c LIBS ct_gossip lictor-cores)
lictor_test(test_gossip_serf_hostile SOURCES serf/test_serf_hostile.c LIBS ct_gossip lictor-cores)

# The simulation of large groups shares what nodes think of each other, in the place of swim_table.c.
find_package(PkgConfig REQUIRED)
pkg_check_modules(GOSSIP_SIM REQUIRED IMPORTED_TARGET zlib gnutls libxxhash)
lictor_test(test_gossip_scale
  SOURCES swim/test_scale.c sim.c swim/shared_table.c $<FILTER:$<TARGET_OBJECTS:ct_gossip>,EXCLUDE,swim_table>
  LIBS PkgConfig::GOSSIP_SIM m lictor-cores)
