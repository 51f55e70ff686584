lictor_test(test_hosts SOURCES test_answers.c test_lookup.c LIBS lictor-control)
