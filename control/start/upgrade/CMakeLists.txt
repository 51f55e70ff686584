lictor_core(ct_upgrade_core SOURCES message.c)

lictor_shell(ct_upgrade
  SOURCES
    channel.c
    held_queries.c
    launch.c
    predecessor.c
    requests.c
    retire.c
    successor.c
  DEPENDS PkgConfig::JANSSON PkgConfig::URCU PkgConfig::UV)
