lictor_core(ct_follow_core SOURCES feed_filter.c follow_codec.c)

lictor_shell(ct_follow SOURCES feed.c follower.c intake.c
  DEPENDS PkgConfig::UV)
