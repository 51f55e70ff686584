add_subdirectory(telemetry)

lictor_shell(ct_metrics
  SOURCES
    answers.c
    cluster.c
    consul.c
    dump.c
    edges.c
    host.c
    loop_meter.c
    metrics.c
    probes.c
    process.c
  DEPENDS PkgConfig::JANSSON PkgConfig::URCU PkgConfig::UV PkgConfig::XXHASH PkgConfig::CURL)
