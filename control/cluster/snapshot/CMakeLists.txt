lictor_shell(ct_snapshot
  SOURCES
    archive_read.c
    archive_write.c
    consul.c
    consul_ca.c
    consul_documents.c
    consul_export.c
    consul_json.c
    consul_rows.c
    gunzip.c
    state.c
    sums.c
  DEPENDS PkgConfig::LIBARCHIVE PkgConfig::ZLIB PkgConfig::GNUTLS PkgConfig::JANSSON PkgConfig::XXHASH)
