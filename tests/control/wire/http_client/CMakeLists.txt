lictor_test(test_tail SOURCES test_tail.c LIBS ct_http_client_core)
lictor_test(test_http_client SOURCES test_request_url.c test_proxy.c test_system_ca.c LIBS lictor-control)
