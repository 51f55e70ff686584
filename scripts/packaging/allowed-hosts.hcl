# The names by which HTTP clients may address this agent; IP addresses always pass. Other names get
# 403, so that a web page cannot reach the API by DNS rebinding. Add yours, then restart the agent.
http_config {
  allowed_hosts = ["localhost"]
}
