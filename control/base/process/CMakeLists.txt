lictor_shell(ct_process
  SOURCES
    descriptors.c
    file_access.c
    process.c
    program.c
    reaper.c thread.c
  DEPENDS PkgConfig::UV)
