lictor_shell(ct_doctor
  SOURCES
    facts_cards.c
    facts_files.c
    facts_host.c
    facts_network.c
    report.c
    rules.c
    rules_cards.c
    rules_cluster.c
    rules_dataplane.c
    rules_host.c
    rules_network.c
    settings.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
