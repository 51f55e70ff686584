lictor_shell(ct_via_consul
  SOURCES
    answer.c
    autopilot.c
    grpc.c
    rows.c
    snapshot.c
    state.c
    table.c
    ui.c
    via_consul.c
    writes.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH PkgConfig::ZLIB)
