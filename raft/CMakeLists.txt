lictor_core(raft_core SOURCES
  core/buffer.c
  core/configuration.c
  core/log.c
  core/raft.c
  core/inputs.c
  core/election.c
  core/append.c
  core/replicate.c
  core/snapshot.c
  core/read.c
  core/transfer.c
  core/collect.c)

pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)

lictor_shell(raft_files SOURCES files/files.c)
lictor_core(raft_wal_format DEPENDS PkgConfig::XXHASH SOURCES wal/wal_format.c)
lictor_shell(raft_wal DEPENDS raft_wal_format raft_files raft_core SOURCES
  wal/wal.c
  wal/wal_open.c
  wal/wal_recover.c
  wal/wal_segment.c
  wal/identity.c)
lictor_core(raft_snapshot_format DEPENDS PkgConfig::XXHASH SOURCES snapshot/snapshot_format.c)
lictor_shell(raft_snapshot DEPENDS raft_snapshot_format raft_files raft_core PkgConfig::ZSTD SOURCES
  snapshot/snapshot_reader.c
  snapshot/snapshot_store.c
  snapshot/snapshot_transfer.c
  snapshot/snapshot_writer.c)

lictor_core(raft_codec DEPENDS PkgConfig::XXHASH SOURCES
  transport/codec.c)

lictor_shell(raft_transport DEPENDS raft_codec PkgConfig::UV SOURCES
  transport/inbound.c
  transport/link.c
  transport/transport.c)

lictor_shell(raft_node DEPENDS raft_core raft_transport raft_wal raft_snapshot PkgConfig::UV PkgConfig::XXHASH SOURCES
  node/apply.c
  node/disk.c
  node/disk_thread.c
  node/entries.c
  node/membership.c
  node/node.c
  node/node_id.c
  node/peers.c
  node/recover.c
  node/disk_space.c
  node/round_trips.c
  node/salvage.c
  node/short_slice.c
  node/memory_files.c
  node/snapshot_install.c
  node/snapshot_send.c
  node/snapshot_take.c
  node/storage.c
  node/watch.c)

# All of it, for the agent and the tests.
add_library(lictor-raft STATIC)
set_target_properties(lictor-raft PROPERTIES LINKER_LANGUAGE C)
target_link_libraries(lictor-raft
  PUBLIC lictor_flags PkgConfig::UV PkgConfig::XXHASH PkgConfig::ZSTD
  PRIVATE raft_core raft_wal raft_wal_format raft_snapshot raft_snapshot_format raft_files
          raft_codec raft_transport raft_node)
