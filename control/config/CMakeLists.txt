add_subdirectory(hcl)
add_subdirectory(sockaddr)

lictor_shell(ct_config
  SOURCES acl.c
    addresses.c automatic.c check.c cluster.c config.c connect.c dataplane.c dataplane_ports.c definitions.c deprecated.c dns.c dns_policy.c durations.c features.c follow.c follow_adopt.c general.c go_text.c gossip.c guard.c limits.c lines.c query_time.c schema.c
          schema_definitions.c schema_features.c schema_keys.c schema_nulls.c interfaces.c own_address.c probes.c process.c reflect.c reload.c settings.c source.c tls.c tls_suites.c
  DEPENDS PkgConfig::JANSSON PkgConfig::URCU PkgConfig::GNUTLS)
