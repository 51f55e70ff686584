lictor_test(test_turn_queue SOURCES test_turn_queue.c LIBS lictor-control)
