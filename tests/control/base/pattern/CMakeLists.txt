lictor_test(test_pattern SOURCES test_pattern.c LIBS m lictor-cores)
