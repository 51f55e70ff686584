lictor_shell(ct_api_connect
  SOURCES
    authorize.c
    certificates.c
    configuration.c
    render.c
    requests.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
