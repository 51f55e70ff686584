lictor_test(test_socket SOURCES test_connection.c test_listener.c ../tls/self_signed.c LIBS lictor-control)
