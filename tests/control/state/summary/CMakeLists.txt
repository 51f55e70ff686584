lictor_test(test_summary SOURCES test_summary.c test_times.c ../fsm/machine.c LIBS lictor-control)
