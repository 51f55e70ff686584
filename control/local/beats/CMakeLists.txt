lictor_core(ct_beat_record SOURCES record.c)
lictor_shell(ct_beats SOURCES beats.c grants.c journal.c listen.c saved.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH)
