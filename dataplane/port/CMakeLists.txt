lictor_shell(dp_port
  SOURCES datagram.c device_backing.c eal.c ethdev_device.c ethdev_queue.c exception.c hugepages.c
          interface_monitor.c interface_watch.c kernel_interface.c moderation.c net_address.c
          packet_guard.c port_error.c port_ethdev.c port_socket.c port_vhost.c socket_batch.c
          socket_path.c vhost_device.c vhost_queue.c xdp_queues.c
          memif_device.c memif_queue.c port_memif.c slots.c peer_memory.c ethdev_vlan.c
          bond.c ethdev_mtu.c ethdev_probe.c kernel/kernel_network.c kernel/taps.c
          ethdev_handover.c peer_socket.c ethdev_interrupt.c ethdev_rss.c rx_interrupt.c
  DEPENDS PkgConfig::DPDK PkgConfig::URCU)

lictor_shell(dp_xdp
  SOURCES xdp/port_xdp.c xdp/xdp_datagram.c xdp/xdp_filter.c xdp/xdp_interface.c xdp/xdp_queue.c
          xdp/xdp_socket.c
  DEPENDS PkgConfig::URCU PkgConfig::XDP)
