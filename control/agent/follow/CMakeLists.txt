lictor_shell(ct_follow
  SOURCES
    datacenters.c
    consul_mirrors.c
    queries.c
    remote_settings.c
    virtual_ips.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH)
