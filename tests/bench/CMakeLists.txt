foreach(name run mix)
  add_test(NAME bench_${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
  set_tests_properties(bench_${name} PROPERTIES
    LABELS tests/bench TIMEOUT 360 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endforeach()
