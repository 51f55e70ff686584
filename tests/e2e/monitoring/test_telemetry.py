#!/usr/bin/env python3
"""Metrics sinks, the telemetry block, the shipped dashboard and alerts, and the log file."""
import os
import re
import signal
import socket
import tempfile
from pathlib import Path

from certificates import SERVER
from lictor_e2e import PATIENCE_S, Agent, TestCase, eventually, main

MONITORING = Path(__file__).parents[3] / "scripts" / "monitoring"
LINE = re.compile(r"[^:|@# ]+:-?[0-9.]+\|(g|c|ms)(\|@0\.\d+)?(\|#[^| ]+)?")


def exposition(agent):
    return agent.get("/v1/agent/metrics?format=prometheus")[1]


class Server:
    """Collects the lines that come in on a socket."""

    def __init__(self, connection):
        self.connection, self.text = connection, ""

    def lines(self, pattern):
        self.connection.setblocking(False)
        try:
            while piece := self.connection.recv(65536):
                self.text += piece.decode()
        except BlockingIOError:
            pass
        lines = self.text.split("\n")[:-1]
        assert all(LINE.fullmatch(line) for line in lines), self.text
        return [line for line in lines if re.fullmatch(pattern, line)]


class Telemetry(TestCase):
    def bound(self, kind, address=("127.0.0.1", 0)):
        made = self.enterContext(socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET, kind))
        made.bind(address)
        made.settimeout(PATIENCE_S)
        return made

    def test_sinks_get_their_dialects_and_a_late_server_is_found(self):
        path = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "dog")
        statsd, dog = Server(self.bound(socket.SOCK_DGRAM)), Server(self.bound(socket.SOCK_DGRAM, path))
        listener = self.bound(socket.SOCK_STREAM)
        agent = self.enterContext(Agent({"leave_on_terminate": False, "telemetry": {
            "statsd_address": "%s:%d" % statsd.connection.getsockname(),
            "statsite_address": "%s:%d" % listener.getsockname(),
            "dogstatsd_addr": "unix://" + path, "dogstatsd_tags": ["env:x"]}}))
        self.assertLogged("Failed to send metrics", agent)
        listener.listen()
        agent.put("/v1/kv/a", 1)
        agent.dig("nobody.service.consul")
        statsite = Server(self.enterContext(listener.accept()[0]))
        gauge = rf"consul\.{re.escape(socket.gethostname())}\.state\.kv_entries\.dc1:1\|g"
        for server, pattern in ((statsd, gauge), (statsite, gauge),
                                (statsd, r"consul\.api\.http\.PUT\.v1_kv_:[0-9.]+\|ms"),
                                (dog, r"consul\.state\.kv_entries:1\|g\|#env:x,datacenter:dc1"),
                                (dog, r"consul\.dns\.domain_query:[0-9.]+\|ms\|#env:x,node:node1")):
            self.assertTrue(eventually(lambda: server.lines(pattern)), (pattern, server.text))
        agent.put("/v1/kv/a", 2)
        agent.signal(signal.SIGTERM)
        agent.wait()
        self.assertTrue(eventually(lambda: len(statsd.lines(r"consul\.kvs\.apply:.*")) == 2), statsd.text)
        self.assertEqual(len(statsd.lines(r"lictor\.dataplane\.answered\..*:1\|c")), 1)

    def test_a_reload_changes_names_and_filter_and_reopens_the_log(self):
        agent = self.enterContext(Agent({"log_file": "agent.log", "leave_on_terminate": False,
                                         "telemetry": {"prometheus_retention_time": "1m"}}))

        def has_quantiles():
            agent.put("/v1/kv/a", 1)
            return re.search(r'consul_kvs_apply\{quantile="0.99"\} \d', exposition(agent))
        self.assertTrue(eventually(has_quantiles))
        text = exposition(agent)
        self.assertRegex(text, r'(consul_raft_leader_lastContact) gauge\n\1 0\n\1\{quantile="0.5"')
        for summary in re.findall(r"# TYPE (\w+) summary", text):
            self.assertNotRegex(text, rf"\n{summary}\b(?!.*quantile=)")
        log = Path(agent.folder, "agent.log")
        log.rename(log.with_suffix(".1"))
        agent.config["telemetry"].update({"metrics_prefix": "site", "filter_default": False, "disable_compat_1.9": False,
                                          "prefix_filter": ["+site.http.PUT", "+site.raft.peers"]})
        agent.write("agent.json", agent.config)
        agent.signal(signal.SIGHUP)
        self.assertTrue(eventually(lambda: log.exists() and "Reloading configuration" in log.read_text()))
        self.assertEqual(re.findall(r"# TYPE (\w+)", exposition(agent)), ["site_http_PUT_v1_kv__", "site_raft_peers"])

    def test_the_dashboard_and_the_alerts_use_what_agents_export(self):
        block = {"leave_on_terminate": False, "telemetry": {"prometheus_retention_time": "1m"}}
        server = self.enterContext(Agent({**block, "tls": {"defaults": SERVER.settings()}}))
        client = self.enterContext(Agent({
            **block, "server": False, "bootstrap": False, "node_name": "client",
            "retry_join": [f"127.0.0.1:{server.config['ports']['serf_lan']}"],
            "dataplane": {"driver": "dpdk", "lcores": [max(os.sched_getaffinity(0))],
                          "eal": ["--no-pci", "--no-huge", "--no-shconf", "--no-telemetry", "-m", "64"],
                          "ports": [{"device": "net_null0,no-rx=1", "addresses": ["192.0.2.2/24"]}]}}))
        text = (MONITORING / "grafana-dashboard.json").read_text() + (MONITORING / "prometheus-alerts.yml").read_text()
        used = set(re.findall(r"\b(?:consul|lictor|process)_\w+", text))
        self.assertGreater(len(used), 30)

        def missing():
            return used - set(re.findall(r"(?m)^\w+", exposition(server) + exposition(client)))
        self.assertTrue(eventually(lambda: not missing()), missing())


if __name__ == "__main__":
    main()
