lictor_shell(ct_agent_dns
  SOURCES
    datacenter_tables.c
    datacenters.c
    max_stale.c
    misses.c
    query_failover.c
    settings.c
    via_consul.c
    via_relay.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH PkgConfig::CURL)
