lictor_core(ct_records
  SOURCES
    address.c
    coordinate_record.c
    document_record.c
    kv_record.c
    mesh_key.c
    record_codec.c
    record_compare.c
    record_tables.c
    record_key.c
    records.c
    setting_record.c
  DEPENDS PkgConfig::XXHASH m)

lictor_core(ct_record_json SOURCES record_json.c DEPENDS PkgConfig::JANSSON)
