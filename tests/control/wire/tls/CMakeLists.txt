lictor_test(test_tls SOURCES test_tls.c self_signed.c LIBS lictor-control)
