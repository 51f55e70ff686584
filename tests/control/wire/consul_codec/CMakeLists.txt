lictor_test(test_consul_args SOURCES test_consul_args.c LIBS lictor-control)
lictor_test(test_consul_rows SOURCES test_consul_rows.c LIBS lictor-control)
