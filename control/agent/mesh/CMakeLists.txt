lictor_shell(ct_agent_mesh
  SOURCES
    call.c
    leader.c
    proxies.c
    virtual_dns.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
