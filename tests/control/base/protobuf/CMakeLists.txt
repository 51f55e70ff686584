lictor_test(test_protobuf SOURCES test_protobuf.c LIBS ct_grpc_core lictor-cores)
