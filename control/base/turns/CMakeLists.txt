lictor_shell(ct_turns SOURCES turn_queue.c DEPENDS PkgConfig::UV PkgConfig::XXHASH)
