lictor_shell(dp_runtime
  SOURCES dpdk_port.c runtime.c runtime_capture.c runtime_config.c runtime_destinations.c runtime_dpdk.c runtime_guard.c runtime_port_recovery.c
          runtime_handover.c runtime_threads.c runtime_xdp.c
          network_change.c networks/multicast.c networks/network_config.c networks/networks.c networks/port_guards.c
          networks/networks_handover.c placement.c
  DEPENDS PkgConfig::URCU)
if(LICTOR_DPDK)
  lictor_shell(dp_responder SOURCES responder.c DEPENDS PkgConfig::DPDK PkgConfig::URCU)
endif()
