lictor_shell(ct_doctor
  SOURCES
    examine_host.c
    examine_network.c
    judge.c
    judge_dataplane.c
    judge_host.c
    judge_network.c
    report.c
    settings.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
