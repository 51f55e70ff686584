lictor_core(ct_api_capture_core SOURCES ranking.c DEPENDS PkgConfig::XXHASH)

lictor_shell(ct_api_capture
  SOURCES
    capture.c
    stream.c
    top.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
