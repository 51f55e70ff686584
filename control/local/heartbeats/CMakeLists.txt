lictor_core(ct_heartbeats_core SOURCES record.c)

lictor_shell(ct_heartbeats
  SOURCES
    grants.c
    heartbeats.c
    journal.c
    listen.c
    saved.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH)
