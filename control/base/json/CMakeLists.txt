lictor_core(ct_json
  SOURCES
    json_read.c
    json_schema.c
    json_writer.c
  DEPENDS PkgConfig::JANSSON)
lictor_shell(ct_json_file SOURCES json_file.c DEPENDS PkgConfig::JANSSON)
