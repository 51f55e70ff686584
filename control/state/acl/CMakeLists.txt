add_subdirectory(auth_methods)
add_subdirectory(methods)

# What readers of the store need.
lictor_core(ct_acl SOURCES authorizer.c identity.c rules.c visible.c DEPENDS PkgConfig::JANSSON)

lictor_core(ct_acl_policy
  SOURCES
    command_check.c
    explain.c
    rules_parse.c
  DEPENDS PkgConfig::JANSSON)
