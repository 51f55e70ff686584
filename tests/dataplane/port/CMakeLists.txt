set(port_modules dp_port dp_ethdev dp_handover dp_xdp dp_virtio dp_memif dp_packet)

lictor_test(test_net_address SOURCES test_net_address.c LIBS ${port_modules})
lictor_test(test_port_socket SOURCES test_port_socket.c LIBS ${port_modules})
if(LICTOR_DPDK)
  lictor_test(test_mbuf
    SOURCES test_mbuf.c test_ethdev_rss.c ../packet/frame_builder.c
    LIBS ${port_modules} PkgConfig::DPDK)
  lictor_test(test_ethdev_pools SOURCES test_ethdev_pools.c LIBS ${port_modules} PkgConfig::DPDK)
endif()
lictor_test(test_xdp_datagram
  SOURCES test_xdp_datagram.c ../packet/frame_builder.c
  LIBS ${port_modules})
foreach(name device_backing hugepages interface_watch moderation socket_path vhost_device
             kernel_relay port_memif xdp_interface xdp_queues)
  lictor_test(test_${name} SOURCES test_${name}.c LIBS ${port_modules})
endforeach()
