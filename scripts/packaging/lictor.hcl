# Lictor's agent reads every *.hcl and *.json file in /etc/lictor.d; `man lictor.hcl` has the keys.
# The manual begins at /usr/share/doc/lictor/docs/README.md. After a change:
#
#   lictor validate /etc/lictor.d
#   systemctl reload lictor     # services, checks, log level; for most else: restart

# A server reserves 128 MiB here from its first start: two files of its Raft log, made ahead so that
# no write fails halfway for lack of space. The unit's -data-dir flag names the same folder, and wins.
data_dir = "/var/lib/lictor"

# As installed: a cluster of one server that only this machine can reach.
server           = true
bootstrap_expect = 1
bind_addr        = "127.0.0.1"

# `lictor cluster create` writes the files of a cluster with TLS and ACLs. For one of three without
# them, replace those lines with the following; on agents that are no servers, leave out the first
# two. A server that has run alone is a cluster of its own: to join another, it needs an empty
# data_dir.
#server           = true
#bootstrap_expect = 3
#bind_addr        = "192.0.2.1"
#retry_join       = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]
#encrypt          = "the output of lictor keygen, the same on every agent"

#datacenter = "dc1"

# The web page: http://127.0.0.1:8500/ui/
ui_config {
  enabled = true
}

# Where HTTP and DNS listen. Without ACLs, whoever reaches HTTP may change everything: read
# SECURITY.md in /usr/share/doc/lictor before opening it. Clients that address the agent by a name
# need that name in http_config.allowed_hosts, which new installations set in allowed-hosts.hcl.
#client_addr = "127.0.0.1"
#acl {
#  enabled        = true
#  default_policy = "deny"
#}

# DNS on its usual port instead of 8600, and who answers names outside .consul.
#ports {
#  dns = 53
#}
#recursors = ["192.0.2.53"]

# The log goes to the journal (journalctl -u lictor); this writes files as well.
#log_file             = "/var/log/lictor/"
#log_rotate_max_files = 7

# /v1/agent/metrics?format=prometheus; a dashboard and alerts are in /usr/share/lictor/monitoring.
#telemetry {
#  prometheus_retention_time = "60s"
#}

# A service of this machine: dig @127.0.0.1 -p 8600 web.service.consul SRV
#service {
#  name = "web"
#  port = 80
#  check {
#    http     = "http://127.0.0.1/"
#    interval = "10s"
#  }
#}

# DNS from AF_XDP in front of the sockets; the unit then needs /usr/share/lictor/af_xdp.conf.
#dataplane {
#  driver = "auto"
#}

# Or from a DPDK port; `lictor doctor` tells what the host lacks for one. The device is a card's PCI
# address. This one needs neither a card nor huge pages, and is for trying it out:
#
#   ip address add 198.51.100.1/24 dev lictor0     # once the agent runs
#   dig @198.51.100.2 -p 8600 consul.service.consul
#dataplane {
#  driver = "dpdk"
#  lcores = "auto"
#  eal    = ["--no-pci", "--no-huge", "-m", "128"]
#  ports  = [{ device = "net_tap0,iface=lictor0", addresses = ["198.51.100.2/24"] }]
#}
