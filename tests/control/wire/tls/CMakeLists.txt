lictor_test(test_tls SOURCES test_tls.c test_records.c connected.c self_signed.c LIBS lictor-control)
