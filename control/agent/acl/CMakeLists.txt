lictor_shell(ct_agent_acl
  SOURCES
    agent_identity.c
    agent_tokens.c
    cache.c
    call.c
    caller.c
    checked_proposer.c
    fetch.c
    leader.c
    local_tokens.c
    login.c
    metrics.c
    replication.c
    resolver.c
    serve.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH PkgConfig::CURL)
