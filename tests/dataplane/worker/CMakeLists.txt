lictor_test(test_spsc_ring SOURCES test_spsc_ring.c)
lictor_test(test_slow_path SOURCES test_slow_path.c LIBS dp_worker dp_capture dns_names dp_guard dp_packet)
target_sources(test_slow_path PRIVATE fake_responder.c)

lictor_test(test_worker
  SOURCES test_worker.c fake_port.c fake_responder.c ../packet/frame_builder.c
          test_idle.c ${PROJECT_SOURCE_DIR}/dataplane/port/rx_interrupt.c
  LIBS dp_worker dp_capture dns_names dp_guard dp_packet)
target_link_options(test_worker PRIVATE
  LINKER:--wrap=malloc LINKER:--wrap=calloc LINKER:--wrap=realloc)
