lictor_test(test_service_health SOURCES test_service_health.c
  LIBS ct_lb_health_core ct_acl ct_http_core dp_reflect dp_bfd dp_packet lictor-cores)
