lictor_core(ct_consul_wire
  SOURCES
    acl_json.c
    args.c
    records.c
    relayed.c
    rows.c
    rows_instance.c
    txn.c
    wire.c
    wire_json.c
    wire_value.c
  DEPENDS PkgConfig::JANSSON)
lictor_core(ct_mesh_wire SOURCES mesh_wire.c DEPENDS PkgConfig::JANSSON)
lictor_core(ct_auto_config_wire SOURCES auto_config.c DEPENDS PkgConfig::JANSSON)
