lictor_core(ct_limits_core SOURCES limiter.c DEPENDS PkgConfig::XXHASH)

lictor_shell(ct_limits SOURCES request_limits.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
