# The real program; each file is one ctest test. net/ needs root and is skipped without.
if(TARGET lictor)
  foreach(name
    dns
    dns_clients
    dns_limits
    zones
    kv
    recursors
    beats
    http_bad_input
    clients
    checks
    checks_run
    acl_advice
    acl_enforcement
    alias
    contract
    connect
    checks_rpc
    first_minutes
    lifecycle
    privileges
    security
    web_files
    config_entries
    config_errors
    config_files
    health_port
    metrics
    telemetry
    capture
    names
    reports
    summaries
    why
    bad_input
    idle
    client_agent
    cluster
    consul_archives
    federation
    grpc
    with_consul
    consul_cluster
    consul_coverage
    consul_frames
    consul_frames_enrollment
    consul_frames_gossip
    consul_frames_names
    consul_methods
    consul_rpc
    subscriptions
    snapshot_rpc
    upgrade
    upstream
    follow
    follow_consul
    local_state
    long_answers
    members
    membership_settings
    datacenters_in_use
    translate_wan
    tokens
    logins
    data_folder
    programs
    releases
    hostile_gossip
    watches
    exec
    edges
    hangs
    limits
    limits_cluster
    tls
    tls_cluster
    cli)
    add_test(NAME e2e_${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
    set_tests_properties(e2e_${name} PROPERTIES
      LABELS e2e TIMEOUT 360 SKIP_RETURN_CODE 77
      ENVIRONMENT "LICTOR_BINARY=$<TARGET_FILE:lictor>;PYTHONDONTWRITEBYTECODE=1")
  endforeach()
  # The longest begin first, so that none runs on alone at the end.
  set_tests_properties(e2e_cluster PROPERTIES COST 50)
  set_tests_properties(e2e_client_agent e2e_exec e2e_members PROPERTIES COST 30)
endif()

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/net/CMakeLists.txt)
  add_subdirectory(net)
endif()

if(TARGET lictor)
  add_subdirectory(cluster)
endif()
