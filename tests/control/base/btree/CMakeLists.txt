lictor_test(test_btree SOURCES test_btree.c LIBS lictor-cores)
