lictor_test(test_json SOURCES test_json.c LIBS lictor-control)
lictor_test(test_json_syntax SOURCES test_json_syntax.c LIBS lictor-control)
