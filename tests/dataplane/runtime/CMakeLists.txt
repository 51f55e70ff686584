set(runtime_modules dp_runtime dp_cpus dp_cpu_host dp_worker dp_capture dns_names dp_guard dp_port dp_ethdev dp_handover dp_xdp dp_virtio dp_memif dp_packet)
set(fake ../worker/fake_responder.c)

lictor_test(test_runtime_config SOURCES test_runtime_config.c ${fake} LIBS ${runtime_modules})
lictor_test(test_runtime_socket SOURCES test_runtime_socket.c ${fake} LIBS ${runtime_modules})
if(NOT LICTOR_DPDK)
  return()
endif()
lictor_test(test_runtime_dpdk
  SOURCES test_runtime_dpdk.c ${fake} ../packet/frame_builder.c
  LIBS ${runtime_modules})
lictor_test(test_runtime_lcores
  SOURCES test_runtime_lcores.c ../packet/frame_builder.c
  LIBS lictor-dataplane-static PkgConfig::DPDK rte_net_ring)
lictor_test(test_runtime_layout SOURCES test_runtime_layout.c ${fake} LIBS ${runtime_modules} PkgConfig::DPDK)
