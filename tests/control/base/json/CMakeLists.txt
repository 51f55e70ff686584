lictor_test(test_json SOURCES test_json.c LIBS lictor-control)
lictor_test(test_json_read SOURCES test_json_read.c LIBS lictor-control)
