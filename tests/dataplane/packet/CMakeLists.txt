lictor_test(test_checksum SOURCES test_checksum.c LIBS dp_packet)
lictor_test(test_frame_dns SOURCES test_frame_dns.c frame_builder.c LIBS dp_packet)
lictor_test(test_frame_plain SOURCES test_frame_plain.c test_mld.c test_trunk.c frame_builder.c LIBS dp_packet)
lictor_test(test_frame_drop SOURCES test_frame_drop.c frame_builder.c LIBS dp_packet)
lictor_test(test_frame_neighbour SOURCES test_frame_neighbour.c frame_builder.c
  LIBS dp_packet)
lictor_test(test_frame_echo SOURCES test_frame_echo.c frame_builder.c LIBS dp_packet)
lictor_test(test_announce_timer SOURCES test_announce_timer.c LIBS dp_packet)
