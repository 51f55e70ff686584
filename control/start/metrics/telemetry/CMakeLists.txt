lictor_core(ct_telemetry_core SOURCES naming.c statsd.c DEPENDS PkgConfig::JANSSON)

lictor_shell(ct_telemetry
  SOURCES
    sink.c
    telemetry.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU)
