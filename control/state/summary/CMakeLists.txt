lictor_core(ct_summary
  SOURCES
    changes.c
    details.c
    lists.c
    worst.c
  DEPENDS PkgConfig::JANSSON)
