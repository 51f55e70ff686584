lictor_core(ct_msgpack
  SOURCES
    msgpack.c
    pack_read.c
    pack_write.c
    wire_json.c
    wire_struct.c
  DEPENDS PkgConfig::JANSSON)
