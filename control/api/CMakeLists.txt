# The web interface's page as a C array, made again whenever the page changes.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ui/index.html)
file(READ ui/index.html page HEX)
string(REGEX REPLACE "(..)" "0x\\1, " page "${page}")
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/ui_page.c CONTENT
"#include \"control/api/ui_page.h\"

const char api_ui_page[] = {${page}};
const size_t api_ui_page_size = sizeof(api_ui_page);
")

lictor_shell(ct_api
  SOURCES
    agent_beat.c
    agent_check.c
    agent_cluster.c
    agent_health.c
    agent_members.c
    agent_monitor.c
    agent_self.c
    agent_service.c
    api.c
    cache.c
    catalog_read.c
    catalog_write.c
    coordinate.c
    front.c
    gate.c
    health.c
    event.c
    keyring.c
    kv.c
    kv_stream.c
    limits.c
    mesh.c
    metrics.c
    near.c
    operator.c
    operator_keyring.c
    peering.c
    peering_codec.c
    query.c
    query_execute.c
    read.c
    relay.c
    reports/endpoints.c
    reports/pprof.c
    reports/raft.c
    reports/usage.c
    request_log.c
    rights/admit.c
    rights/restore.c
    rights/local_rights.c
    rights/permission.c
    rights/rights.c
    rights/why.c
    routes.c
    session.c
    shape.c
    snapshot.c
    snapshot_restore.c
    status.c
    txn.c
    tag_set.c
    translate.c
    ui.c
    ui_data.c
    ${CMAKE_CURRENT_BINARY_DIR}/ui_page.c
    upstream.c
    upstream_answer.c
    upstream_autopilot.c
    upstream_grpc.c
    upstream_order.c
    upstream_rows.c
    upstream_snapshot.c
    upstream_state.c
    upstream_table.c
    upstream_ui.c
    wait.c
    write.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::DPDK PkgConfig::XXHASH PkgConfig::ZLIB)

add_subdirectory(connect)
add_subdirectory(consul)
add_subdirectory(entries)
add_subdirectory(grpc)
add_subdirectory(insight)
add_subdirectory(tokens)
add_subdirectory(traffic)
