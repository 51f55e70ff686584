lictor_shell(ct_enroll SOURCES anonymous_call.c client_settings.c enroll.c introduction.c renew.c trust.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
