lictor_test(test_dlopen SOURCES test_dlopen.c LIBS lictor-control)
