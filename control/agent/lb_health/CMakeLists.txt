lictor_core(ct_lb_health_core SOURCES probe_text.c service_health.c)

lictor_shell(ct_lb_health
  SOURCES
    bfd_sessions.c
    bound_addresses.c
    drain_keys.c
    health_answers.c
    health_listener.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH PkgConfig::GNUTLS)
