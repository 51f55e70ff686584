lictor_shell(ct_tokens
  SOURCES
    cache.c
    call.c
    duties.c
    fetch.c
    figures.c
    local_tokens.c
    login.c
    own.c
    replication.c
    serve.c
    tokens.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
