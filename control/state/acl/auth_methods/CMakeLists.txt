lictor_core(ct_auth_methods
  SOURCES
    auth_type.c
    aws_method.c
    aws_request.c
    aws_xml.c
    jwt.c
    jwt_claims.c
    jwt_method.c
    kubernetes.c
  DEPENDS PkgConfig::JANSSON PkgConfig::GNUTLS PkgConfig::EXPAT)
