lictor_core(ct_hosts_core SOURCES answer.c cache.c DEPENDS PkgConfig::XXHASH)

lictor_shell(ct_hosts
  SOURCES
    cares.c
    lookup.c
  DEPENDS PkgConfig::CARES PkgConfig::UV PkgConfig::XXHASH)
