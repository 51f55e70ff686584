lictor_shell(dp_handover SOURCES devices.c fd_store.c)
