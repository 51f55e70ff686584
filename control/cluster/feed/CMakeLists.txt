lictor_core(ct_feed_core SOURCES feed_codec.c feed_filter.c)

lictor_shell(ct_feed SOURCES feed.c feed_client.c snapshot_load.c DEPENDS PkgConfig::UV)
