lictor_core(ct_json
  SOURCES
    json_plain.c
    json_read.c
    json_schema.c
    json_syntax.c
    json_uint64.c
    json_writer.c
  DEPENDS PkgConfig::JANSSON)
