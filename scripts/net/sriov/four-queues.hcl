# The guest's whole NIC: unlike its VFs it has RSS and interrupts that can be switched.
client_addr = "0.0.0.0"
log_level = "info"
telemetry { prometheus_retention_time = "60s" }
dataplane {
  driver = "dpdk"
  lcores = "auto"
  max_idle_wake_us = 10000
  ports = [{
    device = "0000:81:00.0"
    queues = 4
    mac = "02:00:00:00:00:02"
    addresses = ["10.99.0.2/24"]
    exception = "lictor0"
  }]
}
