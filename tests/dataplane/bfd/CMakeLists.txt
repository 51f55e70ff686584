lictor_test(test_bfd SOURCES test_packet.c test_session.c test_simulation.c LIBS dp_bfd dp_packet)
