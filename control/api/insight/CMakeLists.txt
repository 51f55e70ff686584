lictor_shell(ct_api_insight
  SOURCES
    catalog.c
    catalog_consul.c
    dns_settings.c
    doctor.c
    history.c
    insight.c
    why/ask.c
    why/explain.c
    why/instances.c
    why/records.c
    why/zone.c
    workers.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
