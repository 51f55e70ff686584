lictor_test(test_zones SOURCES test_zones.c test_zones_fast.c LIBS lictor-control)
