lictor_test(test_authority SOURCES test_authority.c test_formats.c LIBS lictor-control)
