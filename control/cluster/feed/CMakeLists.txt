lictor_core(ct_feed_core
  SOURCES
    feed_codec.c
    feed_filter.c
    part_copy.c
    part_source.c
    part_writer.c
  DEPENDS PkgConfig::ZSTD)

lictor_shell(ct_feed
  SOURCES
    feed.c
    feed_changes.c
    feed_client.c
    feed_client_items.c
    feed_client_names.c
    feed_client_waits.c
    feed_rounds.c
    feed_snapshots.c
    snapshot_load.c
  DEPENDS PkgConfig::UV PkgConfig::ZSTD)
