lictor_test(test_consul_dump SOURCES test_dump.c LIBS lictor-control)
