lictor_test(test_rpc_codec SOURCES test_rpc_codec.c LIBS ct_consul_rpc_core lictor-cores)
lictor_test(test_consul_rpc SOURCES test_consul_rpc.c LIBS lictor-control)
