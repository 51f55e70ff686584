lictor_core(ct_ask_core SOURCES request_url.c tail.c)

lictor_shell(ct_ask SOURCES ask.c backend.c identity.c route.c transfer.c transfers.c trust.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::CURL PkgConfig::GNUTLS PkgConfig::SYSTEMD)
