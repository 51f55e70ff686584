lictor_test(test_consul_client SOURCES test_client.c LIBS lictor-control)
lictor_test(test_consul_commands SOURCES test_commands.c LIBS lictor-control)
