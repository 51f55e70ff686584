lictor_core(ct_relay_core SOURCES relay_assembly.c relay_codec.c rotation.c)

lictor_shell(ct_relay SOURCES relay.c relay_link.c relay_propose.c relay_refusal.c relay_server.c
  relay_stream.c DEPENDS PkgConfig::UV)
