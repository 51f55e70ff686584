lictor_test(test_publisher
  SOURCES test_publisher.c fake_dataplane.c ${PROJECT_SOURCE_DIR}/tests/control/state/fsm/machine.c
  LIBS ct_publisher ct_fsm ct_query ct_acl lictor-cores)
lictor_test(test_repeated
  SOURCES test_repeated.c ${PROJECT_SOURCE_DIR}/tests/control/state/fsm/machine.c
  LIBS lictor-control)
