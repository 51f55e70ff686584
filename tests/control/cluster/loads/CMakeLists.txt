lictor_test(test_load_table SOURCES test_load_table.c LIBS ct_loads_core lictor-cores)
