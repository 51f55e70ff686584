lictor_core(ct_protobuf SOURCES pb_json.c protobuf.c DEPENDS PkgConfig::JANSSON)
