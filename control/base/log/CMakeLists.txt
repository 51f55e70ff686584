lictor_shell(ct_log SOURCES log.c log_destination.c log_entry.c log_file.c log_queue.c)
