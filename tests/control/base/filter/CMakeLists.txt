lictor_test(test_filter SOURCES test_filter.c LIBS lictor-control)
