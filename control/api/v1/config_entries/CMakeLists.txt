lictor_shell(ct_api_config_entries
  SOURCES
    config.c
    exchange.c
    intentions.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
