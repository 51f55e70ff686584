lictor_test(test_config_entries SOURCES test_config_entries.c ../fsm/machine.c LIBS lictor-control)
