lictor_shell(ct_connect
  SOURCES
    ca_tasks.c
    ca_sign_task.c
    cache.c
    connect.c
    leaves.c
    ca_call.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
