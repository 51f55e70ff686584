lictor_test(test_guard SOURCES test_guard.c test_prefixes.c LIBS dp_guard dp_packet)
