set(port_modules dp_port dp_ethdev dp_handover dp_xdp dp_virtio dp_memif dp_packet)

lictor_test(test_net_address SOURCES test_net_address.c LIBS ${port_modules})
lictor_test(test_port_socket SOURCES test_port_socket.c LIBS ${port_modules})
if(LICTOR_DPDK)
  lictor_test(test_mbuf
    SOURCES test_mbuf.c test_ethdev_rss.c ../packet/frame_builder.c
    LIBS ${port_modules} PkgConfig::DPDK)
  lictor_test(test_ethdev_pools SOURCES test_ethdev_pools.c LIBS ${port_modules} PkgConfig::DPDK)
  lictor_test(test_cards
    SOURCES test_cards.c test_card.c test_card_models.c ../packet/frame_builder.c
    LIBS ${port_modules} PkgConfig::DPDK)
  foreach(name eth_allmulticast_disable eth_allmulticast_enable eth_dev_adjust_nb_rx_tx_desc eth_dev_close
               eth_dev_configure eth_dev_info_get eth_dev_reset eth_dev_set_mc_addr_list eth_dev_set_mtu
               eth_dev_start eth_dev_stop eth_link_get_nowait eth_rx_queue_setup eth_stats_get
               eth_tx_queue_setup flow_create flow_destroy flow_flush flow_isolate)
    target_link_options(test_cards PRIVATE LINKER:--wrap=rte_${name})
  endforeach()
endif()
lictor_test(test_xdp_datagram
  SOURCES test_xdp_datagram.c ../packet/frame_builder.c
  LIBS ${port_modules})
foreach(name device_backing hugepages interface_watch moderation socket_path vhost_device
             kernel_relay port_memif xdp_interface xdp_queues)
  lictor_test(test_${name} SOURCES test_${name}.c LIBS ${port_modules})
endforeach()
