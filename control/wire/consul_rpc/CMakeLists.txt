lictor_core(ct_consul_rpc_core SOURCES rpc_codec.c rpc_methods.c)

lictor_shell(ct_consul_rpc
  SOURCES
    call_stream.c
    connection.c
    server.c
  DEPENDS ct_log PkgConfig::UV)
