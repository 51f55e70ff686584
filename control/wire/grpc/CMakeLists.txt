lictor_core(ct_grpc_core SOURCES grpc_wire.c)

lictor_shell(ct_grpc
  SOURCES
    grpc_call.c
    grpc_client.c
    grpc_server.c
    grpc_session.c
    grpc_source.c
  DEPENDS PkgConfig::NGHTTP2 PkgConfig::UV)
