lictor_test(test_config SOURCES test_config.c build.c LIBS lictor-control)
lictor_test(test_config_dataplane SOURCES test_dataplane.c build.c LIBS lictor-control)
lictor_test(test_hcl SOURCES hcl/test_hcl.c LIBS ct_hcl lictor-cores)
lictor_test(test_config_sources SOURCES test_sources.c test_defaults.c build.c LIBS lictor-control)
target_compile_definitions(test_config_sources PRIVATE
  CONFIGURATION_REFERENCE="${PROJECT_SOURCE_DIR}/docs/reference/configuration.md")
lictor_test(test_sockaddr SOURCES sockaddr/test_sockaddr.c LIBS lictor-control)
lictor_test(test_advertise_address SOURCES test_advertise_address.c build.c LIBS lictor-control)
