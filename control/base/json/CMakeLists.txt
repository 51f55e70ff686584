lictor_core(ct_json
  SOURCES
    go_text.c
    json_locate.c
    json_read.c
    json_writer.c
    schema_encode.c
    schema_strict.c
    schema_walk.c
    schema_weak.c
  DEPENDS PkgConfig::JANSSON m)
lictor_shell(ct_json_file SOURCES json_file.c DEPENDS PkgConfig::JANSSON)
