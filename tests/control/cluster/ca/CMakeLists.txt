lictor_test(test_ca SOURCES test_ca.c test_formats.c LIBS lictor-control)
