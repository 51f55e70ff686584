lictor_core(ct_protobuf SOURCES protobuf.c)
