lictor_core(ct_traffic_core SOURCES ranking.c DEPENDS PkgConfig::XXHASH)

lictor_shell(ct_traffic SOURCES capture.c stream.c top.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
