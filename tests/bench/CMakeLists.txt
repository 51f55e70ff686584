lictor_test(test_ledger SOURCES test_ledger.c ${PROJECT_SOURCE_DIR}/bench/counted/ledger.c)

set(scripts run mix traffic)
set(environment PYTHONDONTWRITEBYTECODE=1)
if(LICTOR_BENCH)
  list(APPEND scripts pktgen)
  list(APPEND environment LICTOR_BINARY=${PROJECT_BINARY_DIR}/lictor
                          LICTOR_LOAD=${PROJECT_BINARY_DIR}/bench/counted_load)
endif()
foreach(name IN LISTS scripts)
  add_test(NAME bench_${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
  set_tests_properties(bench_${name} PROPERTIES LABELS tests/bench TIMEOUT 360 ENVIRONMENT "${environment}")
endforeach()
