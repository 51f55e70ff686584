lictor_core(dp_beat SOURCES beat_absorb.c beat_expire.c beat_table.c blake2s.c dirty_set.c wheel.c)
lictor_shell(dp_beat_io SOURCES beat_lcore.c beat_socket.c DEPENDS PkgConfig::URCU PkgConfig::XXHASH)
