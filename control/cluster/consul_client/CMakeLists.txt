lictor_core(ct_consul_client_core SOURCES commands.c DEPENDS PkgConfig::JANSSON)

lictor_shell(ct_consul_client
  SOURCES
    client.c
    streams.c
    transport.c
  DEPENDS PkgConfig::UV PkgConfig::JANSSON)
