lictor_core(dp_bfd SOURCES bfd_packet.c bfd_session.c)
lictor_shell(dp_bfd_speaker
  SOURCES speaker.c speaker_handover.c speaker_lane.c speaker_lcore.c speaker_socket.c
  DEPENDS PkgConfig::URCU)
