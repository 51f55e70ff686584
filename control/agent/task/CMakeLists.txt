lictor_shell(ct_task SOURCES remote_watch.c task.c task_waits.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
