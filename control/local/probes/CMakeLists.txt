lictor_shell(ct_probes
  SOURCES neighbours.c next_hops.c probe_route.c probes.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
