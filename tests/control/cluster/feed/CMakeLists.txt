lictor_test(test_feed SOURCES test_feed.c ${PROJECT_SOURCE_DIR}/tests/control/state/fsm/machine.c LIBS lictor-control)
lictor_test(test_snapshot_load SOURCES test_snapshot_load.c ${PROJECT_SOURCE_DIR}/tests/control/state/fsm/machine.c LIBS lictor-control)
