add_subdirectory(publisher)
add_subdirectory(zones)

lictor_shell(ct_dns
  SOURCES
    dns_tcp.c
    failover_cache.c
    message.c
    question.c
    recursor.c
    recursor_servers.c
    resolver.c
    resolver_hosts.c
    resolver_misses.c
    resolver_queries.c
    slow_path.c
    tcp_connection.c
    tcp_jobs.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
