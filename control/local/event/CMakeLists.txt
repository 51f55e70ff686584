lictor_shell(ct_event SOURCES event_filter.c events.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::XXHASH)
