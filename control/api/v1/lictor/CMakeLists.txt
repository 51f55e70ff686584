add_subdirectory(capture)

lictor_shell(ct_api_lictor
  SOURCES
    catalog.c
    catalog_consul.c
    dns_settings.c
    doctor.c
    history.c
    lictor.c
    port_device.c
    workers.c
    why/explain.c
    why/instances.c
    why/query.c
    why/records.c
    why/zone.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
