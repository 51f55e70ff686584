lictor_core(ct_consul_codec
  SOURCES
    acl_json.c
    args.c
    auto_config.c
    mesh_wire.c
    records.c
    relayed.c
    rows.c
    rows_instance.c
    settings.c
    struct_codec.c
    txn.c
  DEPENDS PkgConfig::JANSSON)
