lictor_test(test_spool_work SOURCES test_spool_work.c LIBS lictor-control)
lictor_test(test_http_head SOURCES test_head.c LIBS ct_http_core lictor-cores)
add_library(http_exchange STATIC exchange.c)
target_compile_definitions(http_exchange PRIVATE _GNU_SOURCE)
target_link_libraries(http_exchange PUBLIC lictor_flags lictor-control)

lictor_test(test_http_router SOURCES test_router.c LIBS lictor-control)
lictor_test(test_http_server SOURCES test_server.c LIBS lictor-control http_exchange)
lictor_test(test_http_connections SOURCES test_connections.c LIBS lictor-control)
