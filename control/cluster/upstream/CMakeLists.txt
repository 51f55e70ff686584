lictor_core(ct_upstream_core SOURCES change.c dump.c stream_events.c
  DEPENDS PkgConfig::JANSSON)

lictor_shell(ct_upstream SOURCES lanes.c replica.c replica_calls.c stream_link.c transport.c upstream.c
  DEPENDS PkgConfig::UV PkgConfig::JANSSON)
