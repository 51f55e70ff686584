lictor_shell(ct_ca
  SOURCES
    ca_primary.c
    ca_secondary.c
    ca_settings.c
    ca_sign.c
    ca_state.c
  DEPENDS PkgConfig::GNUTLS PkgConfig::JANSSON)
