add_test(NAME counting COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/test_counting.py)
add_test(NAME setup COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/test_setup.py)
set_tests_properties(counting setup PROPERTIES LABELS tests/lib ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
