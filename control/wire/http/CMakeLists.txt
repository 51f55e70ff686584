lictor_core(ct_http_core SOURCES chunks.c head.c)

lictor_shell(ct_http
  SOURCES
    access.c
    browser.c
    compress.c
    connection.c
    drain.c
    guard.c
    inject.c
    listen.c
    peers.c
    receive.c
    reply.c
    request.c
    router.c
    send.c
    server.c
    spool.c spool_work.c
  DEPENDS PkgConfig::UV PkgConfig::ZLIB)
