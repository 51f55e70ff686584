lictor_shell(ct_connect
  SOURCES authority.c authority_sign.c connect.c leaves.c mirror.c task.c task_waits.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
