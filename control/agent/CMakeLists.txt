foreach(module IN ITEMS acl auto_config connect dns doctor follow lb_health limits mesh task)
  add_subdirectory(${module})
endforeach()

lictor_shell(ct_agent
  SOURCES
    agent_loads.c
    call.c
    consul_servers.c
    copies.c
    metric.c
    rpc_client.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH PkgConfig::CURL)
