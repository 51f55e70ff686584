lictor_test(test_service_health SOURCES test_service_health.c
  LIBS ct_health_core ct_acl ct_http_core ct_store ct_text ct_pattern ct_bytes dp_reflect dp_packet)
