lictor_shell(ct_process SOURCES descriptors.c listeners.c process.c program.c reaper.c
  DEPENDS PkgConfig::UV)
