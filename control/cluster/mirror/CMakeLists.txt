lictor_core(ct_mirror_core SOURCES http_answer.c rows.c rows_queries.c DEPENDS PkgConfig::JANSSON)

lictor_shell(ct_mirror SOURCES http_client.c http_source.c mirror.c part.c part_answer.c sweep.c
  DEPENDS PkgConfig::UV PkgConfig::JANSSON PkgConfig::CURL)
