lictor_test(test_timer_heap SOURCES test_timer_heap.c LIBS lictor-cores)
lictor_test(test_memory SOURCES test_memory.c LIBS lictor-cores)
lictor_test(test_error SOURCES test_error.c LIBS lictor-cores)
lictor_test(test_uuid SOURCES test_uuid.c LIBS lictor-cores)
