lictor_core(ct_master
  SOURCES master/entries.c master/generate.c master/naptr.c master/rdata.c master/tokens.c)

lictor_shell(ct_zones
  SOURCES
    record_list.c
    registered/claims.c
    registered/registered.c
    registered/rule_names.c
    registered/rule_parse.c
    registered/rule_records.c
    zone_compile.c
    zone_read.c
    zone_set.c
    zones.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
