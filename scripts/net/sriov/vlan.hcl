# The guest's VF in a VLAN.
client_addr = "0.0.0.0"
log_level = "info"
dataplane {
  driver = "dpdk"
  lcores = "auto"
  ports = [{
    device = "0000:81:10.0"
    vlan = 10
    addresses = ["10.99.0.2/24"]
  }]
}
