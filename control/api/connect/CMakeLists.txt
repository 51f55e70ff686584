lictor_shell(ct_api_connect
  SOURCES authorize.c certificates.c configuration.c requests.c shapes.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
