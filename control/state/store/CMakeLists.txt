lictor_core(ct_store
  SOURCES
    check_times.c
    store.c
    store_background.c
    store_catalog.c
    store_compare.c
    store_coordinate.c
    store_copy.c
    store_document.c
    store_draft.c
    store_gather.c
    store_kv.c
    store_read.c
    store_replace.c
    store_restore.c
    store_session.c
    store_setting.c
    store_snapshot.c
    store_tables.c
    store_visit.c
    store_watch.c
    watch.c
  DEPENDS PkgConfig::XXHASH m)

lictor_shell(ct_store_background SOURCES background_work.c DEPENDS PkgConfig::UV)
