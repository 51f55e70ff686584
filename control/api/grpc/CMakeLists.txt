lictor_shell(ct_grpc_api
  SOURCES
    dns.c
    ports.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::DPDK PkgConfig::XXHASH)
