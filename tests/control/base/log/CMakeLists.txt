lictor_test(test_log SOURCES test_log.c LIBS lictor-control)
lictor_test(test_log_file SOURCES test_log_file.c LIBS lictor-control)
lictor_test(test_log_queue SOURCES test_log_queue.c LIBS lictor-control)
