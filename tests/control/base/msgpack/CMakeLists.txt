lictor_test(test_pack SOURCES test_pack.c LIBS lictor-cores)
