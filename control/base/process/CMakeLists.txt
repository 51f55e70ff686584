lictor_shell(ct_process
  SOURCES
    descriptors.c
    file_access.c
    listeners.c
    process.c
    program.c
    reaper.c
  DEPENDS PkgConfig::UV)
