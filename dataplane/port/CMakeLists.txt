add_subdirectory(handover)

lictor_shell(dp_port
  SOURCES net_address.c port_error.c rx_interrupt.c
          ethdev/device/cards.c ethdev/device_backing.c ethdev/exception_path.c ethdev/taps.c ethdev/xdp_queues.c
          kernel/interface_monitor.c kernel/interface_watch.c kernel/kernel_interface.c
          kernel/kernel_network.c kernel/netlink.c kernel/packet_guard.c kernel/hugepages.c
          memif/memif_device.c memif/memif_queue.c memif/port_memif.c
          relay/kernel_relay.c
          shm/peer_memory.c shm/peer_socket.c shm/slots.c shm/socket_path.c
          socket/datagram.c socket/moderation.c socket/port_socket.c socket/socket_batch.c
          vhost/port_vhost.c vhost/vhost_device.c vhost/vhost_queue.c
  DEPENDS PkgConfig::URCU PkgConfig::NFTABLES)
if(LICTOR_LINK_ALL)
  target_sources(dp_port PRIVATE kernel/nftables_linked.c)
else()
  target_sources(dp_port PRIVATE kernel/nftables_dlopen.c)
  lictor_dlopen_library(kernel/nftables_dlopen.c NFTABLES DLOPEN_NFTABLES)
endif()

# Only these files and the embeddable responder see DPDK's headers and flags.
if(LICTOR_DPDK)
  lictor_shell(dp_ethdev
    SOURCES ethdev/bond.c ethdev/eal.c ethdev/eal_log.c ethdev/ethdev_device.c ethdev/ethdev_handover.c
            ethdev/ethdev_interrupt.c ethdev/ethdev_queue.c ethdev/ethdev_rss.c ethdev/port_ethdev.c ethdev/with_dpdk.c
            ethdev/device/ethdev_events.c ethdev/device/ethdev_filters.c ethdev/device/ethdev_health.c
            ethdev/device/ethdev_mtu.c ethdev/device/ethdev_pools.c ethdev/device/ethdev_probe.c
            ethdev/device/ethdev_vlan.c
    DEPENDS PkgConfig::URCU)
  target_link_libraries(dp_ethdev PRIVATE PkgConfig::DPDK)
else()
  lictor_shell(dp_ethdev SOURCES ethdev/without_dpdk.c DEPENDS PkgConfig::URCU)
endif()

lictor_shell(dp_xdp
  SOURCES xdp/port_xdp.c xdp/xdp_datagram.c xdp/xdp_filter.c xdp/xdp_interface.c xdp/xdp_queue.c
          xdp/xdp_socket.c
  DEPENDS PkgConfig::URCU PkgConfig::XDP)
