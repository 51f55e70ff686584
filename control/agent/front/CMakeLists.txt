lictor_shell(ct_front SOURCES execute.c front.c others.c survey.c virtual_ips.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH)
