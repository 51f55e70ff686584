// The keys of dataplane.

#include "control/config/schema/macros.h"

static const struct schema_field dataplane_reflect_fields[] = {
    // An IPv4 or IPv6 address other than a port's own, gateway or broadcast address. It always
    // answers ICMP echo while the service is up.
    TEXT("address"),
    // The service whose health decides.
    TEXT("service"),
    // Counts only its instances on this node.
    TEXT("node"),
    // Counts only this instance; it needs `node`.
    TEXT("service_id"),
    // A port for connect checks.
    NUMBER("tcp_port"),
    // A port that answers any request with 200 or 503, without a body.
    NUMBER("http_port"),
    // A port that sends HAProxy's agent-check line after the handshake.
    NUMBER("agent_port"),
    // A port that returns a datagram which begins with `ping`, with `pong` in its place.
    NUMBER("udp_port"),
    // Runs an S-BFD reflector (RFC 7880, 7881) on UDP port 7784, for intervals from 3.3 ms and
    // without authentication.
    NUMBER("sbfd_discriminator"),
    // The VLAN in which the address is answered and announced. Default: the untagged network.
    NUMBER("vlan"),
    END,
};

static const struct schema_field probe_fields[] = {
    // Up to 64 prefixes that may be probed; `[]` allows none. Default: the ports' subnets.
    TEXTS("allowed_prefixes"),
    // The requests a second of all lcores together. Default: `200000`.
    NUMBER("rate"),
    // The requests a second to one address. Default: `1000`.
    NUMBER("target_rate"),
    // A critical check's interval doubles after every 4 failures, up to 8 times the interval or
    // this; 0 turns that off. Default: `"10s"`.
    DURATION("max_backoff"),
    END,
};

static const struct schema_field vlan_fields[] = {
    // The ID in the 802.1Q tag, from 1 to 4094. DNS answers keep the priority of their query.
    NUMBER("id"),
    // Addresses with prefix lengths, as for a port.
    TEXTS("addresses"),
    // The IPv4 default route, as for a port.
    TEXT("gateway"),
    // The IPv6 default route, as for a port.
    TEXT("gateway6"),
    // Its kernel interface; `""` is none, and so no TCP. Default: the port's with the ID, such as
    // `lictor0.100`.
    TEXT("exception"),
    // Its MTU, at most the port's. Default: the port's.
    NUMBER("mtu"),
    END,
};

static const struct schema_field bond_fields[] = {
    // `lacp` or `active-backup`.
    TEXT("mode"),
    // Up to 8 devices, which must all exist at the start.
    TEXTS("members"),
    END,
};

static const struct schema_field offload_fields[] = {
    // The card checks the checksums of questions. Default: `true`.
    FLAG("rx_checksum"),
    // The card makes the checksums of answers. That takes Intel's and Broadcom's drivers off their
    // fastest path.
    FLAG("tx_checksum"),
    // The driver frees sent buffers in bulk. Default: `true`.
    FLAG("fast_free"),
    END,
};

static const struct schema_field dataplane_port_fields[] = {
    // A PCI address, or the arguments of a virtual device, such as `net_tap0,iface=lictor0`.
    TEXT("device"),
    // The port's Ethernet address. Default: the device's.
    TEXT("mac"),
    // Up to 8 addresses of each family, with prefix lengths, on which DNS, ARP, NDP and ping are
    // answered. Reload: yes.
    TEXTS("addresses"),
    // The IPv4 default route of the exception interface and of probes, behind any that the host
    // has. Reload: yes.
    TEXT("gateway"),
    // The receive queues, which are spread over the lcores. Default: `1`.
    NUMBER("queues"),
    // The same as `gateway`, for IPv6. Reload: yes.
    TEXT("gateway6"),
    // The MTU, from 576 to 9216. Default: the device's.
    NUMBER("mtu"),
    // The descriptors of each receive queue: a power of two from 64 to 16384, which the driver may
    // bring within its limits. Default: `1024`.
    NUMBER("rx_ring"),
    // The same for sending. Default: `1024`.
    NUMBER("tx_ring"),
    // What is left to the [card](../cards.md#settings), where it offers that.
    OBJECT("offloads", offload_fields),
    // On a card that the kernel shares, such as [mlx5](../cards/mlx5.md), the port takes only its
    // own addresses and UDP ports. With `false` it takes all frames. Default: `true`.
    FLAG("isolate"),
    // Tags the port's own `addresses` with this VLAN. Reload: yes.
    NUMBER("vlan"),
    // Up to 63 [VLANs](../ports.md#vlans) of the port. Reload: yes.
    OBJECTS("vlans", vlan_fields),
    // Makes the port a [bond](../ports.md#bonds); its `device` is then `net_bonding0`.
    OBJECT("bond", bond_fields),
    // The name of a kernel interface that gets all other traffic, such as TCP.
    TEXT("exception"),
    END,
};

static const struct schema_field guard_fields[] = {
    // The queries a second from one network; more are dropped. 0 is no limit. Default: `0`.
    NUMBER("client_rate"),
    // The like responses a second to one network: those with records for one name, or those without
    // and with one response code. 0 is no limit. Default: `0`.
    NUMBER("response_rate"),
    // One in so many answers above `response_rate` is truncated instead of dropped; 0 drops all.
    // Default: `2`.
    NUMBER("slip"),
    // An answer more than so many times as long as its query is truncated; at least 2, or 0 for no
    // limit. Default: `0`.
    NUMBER("amplification"),
    // The bits that make an IPv4 network. Default: `24`.
    NUMBER("ipv4_prefix"),
    // The bits that make an IPv6 network. Default: `56`.
    NUMBER("ipv6_prefix"),
    // Uses DNS cookies (RFC 7873, 9018). Default: on with `response_rate`, `amplification` or
    // secrets.
    FLAG("cookies"),
    // One or two secrets of 32 hexadecimal digits, for agents that share an address. The first
    // signs. Default: a random one at each start.
    TEXTS("cookie_secrets"),
    END,
};

static const struct schema_field bfd_key_fields[] = {
    // The key's ID, from 0 to 255.
    NUMBER("id"),
    // The key as text, of 1 to 20 bytes.
    TEXT("secret"),
    // The key in hexadecimal, in place of `secret`.
    TEXT("hex_secret"),
    END,
};

static const struct schema_field bfd_session_fields[] = {
    // The router's IP address.
    TEXT("router"),
    // This side's address. Default: chosen by the router's.
    TEXT("local"),
    // On kernel sockets, the interface of a link-local router.
    TEXT("interface"),
    // On DPDK ports, the VLAN of the router.
    NUMBER("vlan"),
    // The time between packets, from 10 ms to 60 s. Default: `"300ms"`.
    DURATION("interval"),
    // The lost packets after which the router takes the session for down, from 2 to 255. Default:
    // `3`.
    NUMBER("multiplier"),
    // Keeps the session up only while this service is healthy.
    TEXT("service"),
    // Counts only its instances on this node. Default: this node.
    TEXT("node"),
    // Counts only this instance.
    TEXT("service_id"),
    // `none`, `keyed-sha1` or `meticulous-keyed-sha1`. Default: `"none"`.
    TEXT("auth"),
    // Up to 4 keys for `auth`.
    OBJECTS("keys", bfd_key_fields),
    END,
};

static const struct schema_field bfd_fields[] = {
    // One session for each router.
    OBJECTS("sessions", bfd_session_fields),
    // How long a leaving agent goes on answering after the routers know; at most 30 s. Default:
    // `"2s"`.
    DURATION("drain_time"),
    END,
};

const struct schema_field schema_dataplane[] = {
    // `socket` for kernel sockets, `auto` for AF_XDP where possible, or `dpdk`. Default:
    // `"socket"`.
    TEXT("driver"),
    // Arguments for DPDK's EAL, such as `["--no-huge", "-m", "128"]`.
    TEXTS("eal"),
    // DPDK's own socket for `dpdk-telemetry.py`. Default: `true`.
    FLAG("dpdk_telemetry"),
    // The prefixes that may ask DNS. With `deny` there are at most 65,536, and IPv4 counts as
    // `::ffff:0:0/96`. Default: all.
    FIELD("allow", TEXT, SCHEMA_LIST, RELOADS(NO_MEMBER)),
    // The prefixes that may not ask. The longest prefix of both lists decides.
    FIELD("deny", TEXT, SCHEMA_LIST, RELOADS(NO_MEMBER)),
    // [Limits on DNS](../limits.md#dns).
    FIELD("limits", OBJECT, 0, .fields = guard_fields, RELOADS(MEMBER(dataplane.guard))),
    // Up to 4,096 [addresses that answer probes](../load-balancers.md#bound-addresses) by a
    // service's health.
    FIELD("reflect", OBJECT, SCHEMA_LIST, .fields = dataplane_reflect_fields,
          RELOADS(MEMBER(reflect))),
    // BFD sessions, by which routers learn whether to send traffic to this agent.
    FIELD("bfd", OBJECT, 0, .fields = bfd_fields, RELOADS(MEMBER(bfd))),
    // Limits on [the probes that lcores send](../probes.md).
    OBJECT("probes", probe_fields),
    // The CPUs that poll, which the rest of the process stays off, or `"auto"`. The driver `dpdk`
    // requires it.
    FIELD("lcores", INT, SCHEMA_LIST),
    // How long the copy of another datacenter is kept without queries for it; 0 makes no copies.
    // Default: `"5m"`.
    RELOADABLE("datacenter_idle", DURATION, NO_MEMBER),
    // The largest share of a service's instances that heartbeats and probes turn critical at once;
    // 0 is no limit. Default: `0`.
    RELOADABLE("panic_share", FLOAT, FILLED(panic_share, 0)),
    // `adaptive` sleeps while no packets come, and `poll` never does. Default: `"adaptive"`.
    TEXT("idle"),
    // How many microseconds a packet may wait for an [idle lcore](../tuning.md#idle-lcores).
    // Default: 2,000, and no interrupts from NICs.
    NUMBER("max_idle_wake_us"),
    // The threads for each UDP address and each AF_XDP interface. Default: `1`.
    NUMBER("socket_workers"),
    // The DPDK ports.
    OBJECTS("ports", dataplane_port_fields),
    END,
};
