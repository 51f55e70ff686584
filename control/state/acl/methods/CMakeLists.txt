lictor_core(ct_acl_methods
  SOURCES
    binding.c
    grant.c
    leader.c
    links.c
    list.c
    model.c
    policy.c
    read.c
    render.c
    request.c
    schemas.c
    templates.c
    token.c
  DEPENDS PkgConfig::JANSSON PkgConfig::GNUTLS)
