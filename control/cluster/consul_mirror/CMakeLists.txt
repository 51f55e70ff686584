lictor_core(ct_consul_mirror_core
  SOURCES
    rows.c
    rows_queries.c
    follow_http/answer.c
    rpc/dump.c
    rpc/stream_events.c
  DEPENDS PkgConfig::JANSSON)

lictor_shell(ct_consul_mirror
  SOURCES
    mirror.c
    part.c
    part_answer.c
    sweep.c
    follow_http/client.c
    follow_http/source.c
    rpc/calls.c
    rpc/source.c
    rpc/stream_link.c
  DEPENDS PkgConfig::UV PkgConfig::JANSSON PkgConfig::CURL)
