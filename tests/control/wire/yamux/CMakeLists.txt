lictor_test(test_yamux SOURCES test_yamux.c LIBS ct_yamux_core lictor-cores)
lictor_test(test_yamux_simulation SOURCES test_yamux_simulation.c LIBS ct_yamux_core lictor-cores)
