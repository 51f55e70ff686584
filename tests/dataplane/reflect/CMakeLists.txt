lictor_test(test_reflect SOURCES test_reflect.c ../packet/frame_builder.c LIBS dp_reflect dp_bfd dp_packet)
