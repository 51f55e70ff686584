lictor_test(test_pattern SOURCES test_pattern.c LIBS ct_pattern ct_text ct_bytes m)
