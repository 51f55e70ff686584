lictor_test(test_zones SOURCES test_zones.c LIBS lictor-control)
