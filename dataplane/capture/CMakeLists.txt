lictor_core(dp_capture SOURCES dissect.c filter_compile.c filter_match.c record.c tap.c)
