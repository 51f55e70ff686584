lictor_core(ct_bytes
  SOURCES
    arena.c
    ascii.c
    byte_buffer.c
    byte_chain.c
    error.c
    id_table.c
    memory.c
    rate_limit.c
    timer_heap.c
    uuid.c
  DEPENDS PkgConfig::XXHASH m PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::CURL)
