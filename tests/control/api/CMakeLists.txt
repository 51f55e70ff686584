add_library(api_fixture STATIC fixture.c)
target_compile_definitions(api_fixture PRIVATE _GNU_SOURCE)
target_link_libraries(api_fixture PUBLIC lictor_flags lictor-control http_exchange PkgConfig::CRITERION)

lictor_test(test_api_catalog SOURCES test_catalog.c LIBS api_fixture)
lictor_test(test_api_agent SOURCES test_agent.c test_history.c LIBS api_fixture)
lictor_test(test_api_cache SOURCES test_cache.c LIBS api_fixture)
lictor_test(test_api_kv SOURCES test_kv.c LIBS api_fixture)
lictor_test(test_api_routes SOURCES test_reads.c test_routes.c LIBS lictor-control)
