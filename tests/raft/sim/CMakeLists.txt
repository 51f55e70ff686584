add_compile_options($<$<CONFIG:RelWithDebInfo>:-O2>)

add_library(raft_sim_parts OBJECT
  history.c
  main.c
  sim.c
  sim_chaos.c
  sim_check.c
  sim_client.c
  sim_server.c)
set_target_properties(raft_sim_parts PROPERTIES C_STANDARD 17 C_EXTENSIONS ON)
target_compile_definitions(raft_sim_parts PRIVATE _GNU_SOURCE)
target_link_libraries(raft_sim_parts PUBLIC lictor_flags)

add_executable(raft-sim)
target_link_libraries(raft-sim PRIVATE raft_sim_parts raft_core)

# 2,000 clusters, each from its own seed; README.md says how to run more by hand.
set(LICTOR_RAFT_SEEDS 2000 CACHE STRING "How many clusters the Raft simulation tests")
add_test(NAME raft_simulation COMMAND raft-sim --seeds ${LICTOR_RAFT_SEEDS} --events 25000)
set_tests_properties(raft_simulation PROPERTIES LABELS slow TIMEOUT 1800)

if(LICTOR_SANITIZE)
  return()
endif()

# The same simulator over cores with one deliberate fault each must fail: README.md lists them.
get_target_property(core_sources raft_core SOURCES)
list(TRANSFORM core_sources PREPEND ${PROJECT_SOURCE_DIR}/raft/)
# Any first seed will do; from this one on, the two rarest faults show soon.
foreach(mutation RANGE 1 7)
  add_executable(raft-mutant-${mutation} ${core_sources})
  set_target_properties(raft-mutant-${mutation} PROPERTIES C_STANDARD 17 C_EXTENSIONS OFF)
  target_compile_definitions(raft-mutant-${mutation} PRIVATE RAFT_MUTATION=${mutation})
  target_link_libraries(raft-mutant-${mutation} PRIVATE raft_sim_parts)
  add_test(NAME raft_mutant_${mutation}_is_caught
           COMMAND raft-mutant-${mutation} --first 1750 --seeds 20000 --events 25000 --expect-failure)
  set_tests_properties(raft_mutant_${mutation}_is_caught PROPERTIES LABELS slow TIMEOUT 1800)
endforeach()
