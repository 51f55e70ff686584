lictor_shell(ct_api_grpc
  SOURCES
    certificates.c
    dns.c
    endpoints.c
    job.c
    login.c
    peering.c
    ports.c
    servers.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH)
