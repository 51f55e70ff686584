lictor_core(dp_packet SOURCES
  checksum.c frame_announce.c frame_arp.c frame_ether.c frame_finish.c frame_icmp.c frame_ipv4.c
  frame_ipv6.c frame_ndp.c frame_originate.c frame_plain.c frame_source.c frame_udp.c
  mld.c prefix_map.c announce_timer.c trunk.c)
