lictor_test(test_plane SOURCES test_plane.c LIBS dns_text lictor-dataplane-static)
if(LICTOR_DPDK)
  target_sources(test_plane PRIVATE test_embedder.c)
endif()
