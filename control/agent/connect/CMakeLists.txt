lictor_shell(ct_connect
  SOURCES
    ca.c
    ca_sign.c
    cache.c
    connect.c
    leaves.c
    ca_call.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
