lictor_shell(ct_api_tokens
  SOURCES
    actions.c
    exchange.c
    objects.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
