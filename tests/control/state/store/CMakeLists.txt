lictor_test(test_watch SOURCES test_watch.c LIBS lictor-cores)
