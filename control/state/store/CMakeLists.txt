lictor_core(ct_store
  SOURCES
    address.c
    check_times.c
    coordinate_record.c
    document_record.c
    kv_record.c
    mesh_key.c
    ordered_index.c
    ordered_index_build.c
    ordered_index_freeze.c
    ordered_index_shape.c
    ordered_index_strip.c
    record_codec.c
    record_compare.c
    record_key.c
    records.c
    setting_record.c
    store.c
    store_catalog.c
    store_compare.c
    store_coordinate.c
    store_document.c
    store_gather.c
    store_kv.c
    store_read.c
    store_replace.c
    store_restore.c
    store_session.c
    store_setting.c
    store_settle.c
    store_snapshot.c
    store_tables.c
    store_visit.c
    store_watch.c
    watch.c
  DEPENDS PkgConfig::XXHASH m)

lictor_core(ct_record_json SOURCES record_json.c DEPENDS PkgConfig::JANSSON)

lictor_shell(ct_store_settler SOURCES settler.c DEPENDS PkgConfig::UV)
