add_subdirectory(connect)
add_subdirectory(doctor)
add_subdirectory(enroll)
add_subdirectory(front)
add_subdirectory(health)
add_subdirectory(limits)
add_subdirectory(mesh)
add_subdirectory(tokens)

lictor_shell(ct_agent
  SOURCES
    agent_loads.c
    consul_dns.c
    consul_servers.c
    datacenters.c
    dns_freshness.c
    metric.c
    remote.c
    remote_dns.c
    remote_query.c
    rights/checked_log.c
    rights/own_rights.c
    rights/rights.c
    settings.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH PkgConfig::CURL)
