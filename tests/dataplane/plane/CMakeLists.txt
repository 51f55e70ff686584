lictor_test(test_plane SOURCES test_embedder.c test_plane.c LIBS dns_text lictor-dataplane-static)
