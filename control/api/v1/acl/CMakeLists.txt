lictor_shell(ct_api_acl
  SOURCES
    actions.c
    exchange.c
    objects.c
    why.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH PkgConfig::ZLIB)
