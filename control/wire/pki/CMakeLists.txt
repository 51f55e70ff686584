lictor_core(ct_spiffe SOURCES spiffe.c)
lictor_shell(ct_pki SOURCES inspect.c issue.c keys.c names.c request.c
  DEPENDS PkgConfig::GNUTLS PkgConfig::JANSSON)
