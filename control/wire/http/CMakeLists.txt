lictor_core(ct_http_core SOURCES chunks.c head.c)

lictor_shell(ct_http
  SOURCES
    access.c
    client_counts.c
    compress.c
    connection.c
    csrf.c
    drain.c
    guard.c
    internal_request.c
    listen.c
    receive.c
    reply.c
    request.c
    router.c
    send.c
    server.c
    spool.c
    spool_work.c
  DEPENDS PkgConfig::UV PkgConfig::ZLIB)
