lictor_shell(ct_api_insight
  SOURCES
    catalog.c
    catalog_consul.c
    dns_settings.c
    history.c
    insight.c
    workers.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::DPDK PkgConfig::CURL)
