lictor_test(test_capture SOURCES test_capture.c
  LIBS dp_capture dns_names dp_packet ct_api_capture_core)

# What dp_capture needs of dp_dns, for tests that leave the responder out or fake it.
add_library(dns_names STATIC
  ${PROJECT_SOURCE_DIR}/dataplane/dns/dns_name.c ${PROJECT_SOURCE_DIR}/dataplane/dns/dns_types.c)
target_link_libraries(dns_names PRIVATE lictor_flags)
