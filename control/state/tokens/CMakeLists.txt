lictor_core(ct_token_model
  SOURCES
    binding.c
    grant.c
    links.c
    list.c
    model.c
    policy.c
    read.c
    request.c
    schemas.c
    shape.c
    templates.c
    token.c
    upkeep.c
  DEPENDS PkgConfig::JANSSON PkgConfig::GNUTLS)
