lictor_core(ct_requests
  SOURCES
    decode.c
    query_change.c
    schema.c
    session_rules.c
    txn_body.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH)
