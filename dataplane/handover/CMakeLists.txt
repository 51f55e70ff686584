lictor_shell(dp_handover SOURCES devices.c heritage.c)
