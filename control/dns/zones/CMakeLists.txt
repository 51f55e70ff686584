lictor_core(ct_zones_core
  SOURCES
    zonefile/entries.c
    zonefile/generate.c
    zonefile/naptr.c
    zonefile/rdata.c
    zonefile/tokens.c)

lictor_shell(ct_zones
  SOURCES
    record_list.c
    zone_compile.c
    zone_read.c
    zone_set.c
    zones.c
    from_catalog/claims.c
    from_catalog/from_catalog.c
    from_catalog/rule_names.c
    from_catalog/rule_parse.c
    from_catalog/rule_records.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
