lictor_core(ct_api_reads
  SOURCES
    catalog.c
    health.c
    kv.c
    prepared_queries.c
    reads.c
    row_filter.c
    scope.c
    selection.c
  DEPENDS PkgConfig::JANSSON)
