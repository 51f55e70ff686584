lictor_shell(ct_auto_config
  SOURCES
    anonymous_call.c
    auto_config.c
    client_settings.c
    renew.c
    server.c
    trust.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
