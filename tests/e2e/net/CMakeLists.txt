# The real program on its ports, in network namespaces made and removed by each test: root only, but
# for pcap.
if(TARGET lictor)
  if(LICTOR_SANITIZE)
    set(auto_cases Serving) # the others start a dozen agents, which is slow there
    set(networks_cases Trunk.test_reloads_lose_no_query_and_no_connection)
    set(upgrade_cases Ports.test_vhost_user)
    set(bfd_cases Routers.test_lcores)
    set(probes_cases Sockets) # DPDK ports in namespaces are left to the release build
  endif()
  foreach(name beats bfd bond pcap probes tap tap_reflect af_xdp vhost_user shared_memory upgrade networks lcores recipes auto)
    add_test(NAME e2e_net_${name}
      COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py ${${name}_cases})
    # Alone: each has an lcore that polls and a generator that wants the other CPU.
    set_tests_properties(e2e_net_${name} PROPERTIES
      LABELS e2e TIMEOUT 600 SKIP_RETURN_CODE 77 RUN_SERIAL ON
      ENVIRONMENT "LICTOR_BINARY=$<TARGET_FILE:lictor>;PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../lib")
  endforeach()
  # Their workers sleep.
  set_tests_properties(e2e_net_auto e2e_net_bfd e2e_net_networks PROPERTIES RUN_SERIAL OFF)
endif()
