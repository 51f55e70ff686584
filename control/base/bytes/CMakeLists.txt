lictor_core(ct_bytes SOURCES arena.c ascii.c deadlines.c id_table.c memory.c msgpack.c rate_limit.c uuid.c
  DEPENDS PkgConfig::XXHASH m PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
