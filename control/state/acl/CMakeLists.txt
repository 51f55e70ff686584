lictor_core(ct_acl
  SOURCES
    authorizer.c
    identity.c
    rules.c
    rules_parse.c
  DEPENDS PkgConfig::JANSSON)
