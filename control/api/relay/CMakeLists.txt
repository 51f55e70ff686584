lictor_shell(ct_api_relay
  SOURCES
    acl_check.c
    http.c
    serve.c
  DEPENDS PkgConfig::JANSSON PkgConfig::URCU PkgConfig::UV PkgConfig::XXHASH PkgConfig::CURL)
