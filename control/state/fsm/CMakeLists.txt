lictor_core(ct_fsm
  SOURCES
    command_codec.c
    command_prepare.c
    command_time.c
    documents.c
    fsm.c
    fsm_kv.c
    fsm_restore.c
    fsm_txn.c
    propose.c
    report_order.c
    result_codec.c
    virtual_ip.c
  DEPENDS PkgConfig::JANSSON PkgConfig::XXHASH)
