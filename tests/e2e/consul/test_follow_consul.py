#!/usr/bin/env python3
"""Agents of ours, joined and with -follow, answer DNS as the real Consul that they follow does."""
import re
import subprocess
import tempfile

from consul_peer import Consul, needs_consul
from followed import Front, Proxy, exchange, put_instance, url_of
from lictor_e2e import BINARY, Agent, TestCase, eventually, free_port, main

DNS = {"alt_domain": "corp", "dns_config": {
    "node_ttl": "7s", "service_ttl": {"*": "5s", "we*": "9s"}, "udp_answer_limit": 8, "soa": {"min_ttl": 4}}}
NAMES = [f"{name}.consul" for name in (
    "web.service", "v1.web.service", "_web._v1.service", "web.service.dc1", "web.service.dc1.dc", "db.service",
    "ext.service", "none.service", "n1.node", "n3.node", "bare.node", "proxy.service", "web.connect", "db.connect",
    "web.virtual", "good.query", "any-web.query", "any-far.query", "none.query", "far.service.dc2",
    "f1.node.dc2.dc", "none.service.dc2", "web.service.nowhere", "0a000001.addr.dc1")] + ["web.service.corp"]
QUESTIONS = [(name, kind) for name in NAMES for kind in ("A", "SRV")] + [
    ("n1.node.consul", "TXT"), ("n1.node.consul", "ANY"), ("db.service.consul", "AAAA"), ("consul", "NS"),
    ("consul", "SOA"), ("1.0.0.10.in-addr.arpa", "PTR")]


def said(agent, name, kind):
    """An answer without the order of its records and the serial number of its SOA."""
    answer = agent.dig(name, kind)
    return answer.status, sorted(answer.flags), {
        section: sorted((*record[:3], re.sub(r" \d{10} ", " ", record[3])) for record in records)
        for section, records in answer.sections.items()}


@needs_consul
class Real(TestCase):
    def joined(self, consul, config):
        return self.enterContext(Agent({
            "server": False, "bootstrap": False, "node_name": "edge", "retry_interval": "100ms",
            "retry_join": [f"127.0.0.1:{consul.config['ports']['serf_lan']}"], **config}))

    def compare(self, consul, agents, questions):
        for question in questions:
            for i, agent in enumerate(agents):
                if not eventually(lambda: said(agent, *question) == said(consul, *question)):
                    with self.subTest(agent=i, question=question):
                        self.assertEqual(said(agent, *question), said(consul, *question))

    def change_and_restore(self, consul, agents):
        questions = [(f"{name}.consul", "A") for name in ("web.service", "new.service", "n1.node", "n9.node")]
        archive = exchange(consul, "GET", "/v1/snapshot")[2]
        for change in (lambda: put_instance(consul, "new", "n9", "10.0.0.9"),
                       lambda: put_instance(consul, "web", "n1", "10.0.0.11", "critical"),
                       lambda: put_instance(consul, "web", "n9", "10.0.0.9"),
                       lambda: self.assertEqual(exchange(consul, "PUT", "/v1/snapshot", archive)[0], 200),
                       lambda: put_instance(consul, "new", "n1", "10.0.0.12"),
                       lambda: consul.put("/v1/catalog/deregister", {"Node": "n1"})):
            change()
            self.compare(consul, agents, questions)

    def test_all_names(self):
        consul = self.enterContext(Consul(DNS))
        far = self.enterContext(Consul({"datacenter": "dc2", "retry_join_wan": [
            f"127.0.0.1:{consul.config['ports']['serf_wan']}"]}))
        put_instance(far, "far", "f1", "10.0.2.1")
        put_instance(consul, "web", "n1", "10.0.0.1", Tags=["v1"], Weights={"Passing": 5, "Warning": 2})
        put_instance(consul, "web", "n2", "10.0.0.2", "warning", Address="10.0.1.2")
        put_instance(consul, "web", "n3", "10.0.0.3", "critical")
        put_instance(consul, "db", "n2", "10.0.0.2", Address="fd00::7", Connect={"Native": True})
        put_instance(consul, "ext", "n4", "host.example")
        put_instance(consul, "proxy", "n1", "10.0.0.1", Kind="connect-proxy", Proxy={"DestinationServiceName": "web"})
        consul.put("/v1/catalog/register", {"Node": "bare", "Address": "10.0.0.8"})
        for query in ({"Name": "good", "Service": {"Service": "web", "OnlyPassing": True}, "DNS": {"TTL": "3s"}},
                      {"Name": "any-", "Template": {"Type": "name_prefix_match"},
                       "Service": {"Service": "${name.suffix}", "Failover": {"NearestN": 1}}}):
            self.assertEqual(consul.request("POST", "/v1/query", query)[0], 200)
        consul.dig_until(["10.0.2.1"], "far.service.dc2.consul")
        agents = [self.enterContext(Front(url_of(consul))), self.joined(consul, DNS)]
        self.compare(consul, agents, QUESTIONS)
        self.change_and_restore(consul, agents + [self.enterContext(Front(url_of(consul), watches=0))])

    def test_watches_avoid_the_views_that_miss_a_restore(self):
        consul, backends = self.enterContext(Consul()), set()
        proxy = self.enterContext(Proxy(consul))
        proxy.fault = "/v1/health/service/", lambda *answer: backends.add(answer[1]["X-Consul-Query-Backend"]) or answer
        front = self.enterContext(Front(proxy.url))
        for port in (1, 2, 3):
            put_instance(consul, "web", "n1", "10.0.0.1", Port=port)
            self.compare(consul, [front], [("web.service.consul", "SRV")])
        self.assertEqual(backends, {"blocking-query"})

    def expect_stream(self, consul, agent):
        def streamed():
            rows = agent.get("/v1/agent/metrics")[1]["Counters"]
            return sum(row["Sum"] for row in rows if row["Name"] == "lictor.follower.changes")
        before, ports = streamed(), iter(range(1, 65536))

        def change_is_streamed():
            consul.request("PUT", "/v1/catalog/register", {
                "Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "web", "Port": next(ports)}})
            return streamed() > before + 3
        self.assertTrue(eventually(change_is_streamed, pause_s=0.2), agent.log())
        self.compare(consul, [agent], [("web.service.consul", "SRV")])

    def certificates(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for words in (["ca", "create"], ["cert", "create", "-server"]):
            subprocess.run([BINARY, "tls", *words], cwd=folder, check=True, capture_output=True)
        return {"ca_file": f"{folder}/consul-agent-ca.pem", "cert_file": f"{folder}/dc1-server-consul-0.pem",
                "key_file": f"{folder}/dc1-server-consul-0-key.pem"}

    def test_https_watches_more_services_than_consul_allows_connections(self):
        files, port = self.certificates(), free_port()
        consul = Consul({"tls": {"https": files}})
        consul.config["ports"]["https"] = port
        self.enterContext(consul)
        for i in range(300):
            put_instance(consul, f"s{i}", "many", "10.0.3.1")
        front = self.enterContext(Front(f"https://127.0.0.1:{port}", ca_file=files["ca_file"])).await_copy()
        self.assertGreaterEqual(front.state()["WatchedServices"], 300)
        questions = [(f"s{i}.service.consul", "SRV") for i in range(0, 300, 60)]
        put_instance(consul, "s0", "many", "10.0.3.2")
        self.compare(consul, [front], questions)
        consul.kill()
        put_instance(consul.start(), "s60", "many", "10.0.3.3", Port=81)
        self.compare(consul, [front], questions)
        self.change_and_restore(consul, [front])

    def test_another_server_takes_the_lead(self):
        config, servers = {"bootstrap": False, "retry_interval": "100ms"}, [self.enterContext(Consul())]
        config["retry_join"] = [f"127.0.0.1:{servers[0].config['ports']['serf_lan']}"]
        servers[0].put("/v1/operator/autopilot/configuration", {
            "ServerStabilizationTime": "0s", "LastContactThreshold": "10s", "MaxTrailingLogs": 250})
        servers += [self.enterContext(Consul({**config, "node_name": name})) for name in ("second", "third")]
        agents = [self.joined(servers[0], {}), self.enterContext(Front(url_of(servers[1])))]
        self.expect_stream(servers[1], agents[0])
        self.assertTrue(eventually(lambda: sum(
            server["Voter"] for server in servers[0].get("/v1/operator/raft/configuration")[1]["Servers"]) == 3))
        self.compare(servers[1], agents, [("web.service.consul", "SRV")])
        servers[0].process.terminate()  # without leaving
        servers[0].wait()
        for agent in agents:
            self.assertEqual(agent.dig("web.service.consul").data, ["10.0.0.1"])
        self.expect_stream(servers[1], agents[0])
        put_instance(servers[1], "new", "n2", "10.0.0.2")
        servers[1].dig_until(["10.0.0.2"], "new.service.consul")
        self.compare(servers[1], agents, [("web.service.consul", "SRV"), ("new.service.consul", "A")])

    def test_streams_use_tls_and_come_back_with_the_server(self):
        tls = {"tls": {"internal_rpc": {"verify_incoming": True, "verify_outgoing": True, **self.certificates()}}}
        consul = self.enterContext(Consul(tls))
        agent = self.joined(consul, tls)
        self.expect_stream(consul, agent)
        consul.kill()
        self.assertEqual(agent.dig("web.service.consul").data, ["10.0.0.1"])
        consul.config["retry_join"] = [f"127.0.0.1:{agent.config['ports']['serf_lan']}"]
        self.expect_stream(consul.start(), agent)

    def test_servers_without_streams(self):
        consul = self.enterContext(Consul({"rpc": {"enable_streaming": False}, "use_streaming_backend": False}))
        put_instance(consul, "web", "n1", "10.0.0.1")
        self.change_and_restore(consul, [self.enterContext(Front(url_of(consul))), self.joined(consul, {})])

    def test_a_token_shows_what_it_may_read(self):
        acl = {"enabled": True, "default_policy": "deny"}
        consul = self.enterContext(Consul({"acl": {**acl, "tokens": {"initial_management": "root", "default": "root"}}}))
        self.assertTrue(eventually(lambda: consul.get("/v1/acl/token/self")[0] == 200))
        rules = 'node_prefix "" { policy = "write" } service "%s" { policy = "read" }'
        policy = consul.put("/v1/acl/policy", {"Name": "dns", "Rules": rules % "web"})
        token = consul.put("/v1/acl/token", {"Policies": [{"Name": "dns"}]})["SecretID"]
        for name in ("web", "db"):
            put_instance(consul, name, "n1", "10.0.0.1")
        agents = [self.enterContext(Front(url_of(consul), token=token)),
                  self.joined(consul, {"acl": {**acl, "tokens": {"default": token}}})]
        for agent in agents:
            self.assertEqual(agent.dig_until(["10.0.0.1"], "web.service.consul").data, ["10.0.0.1"], agent.log())
            self.assertEqual(agent.dig_until([], "db.service.consul").status, "NXDOMAIN")
        consul.put(f"/v1/acl/policy/{policy['ID']}", {"Name": "dns", "Rules": rules % "db"})
        # Consul ends streams for this; a blocking query shows it only when its wait is over.
        self.assertEqual(agents[1].dig_until([], "web.service.consul").status, "NXDOMAIN")
        self.assertEqual(agents[1].dig_until(["10.0.0.1"], "db.service.consul").data, ["10.0.0.1"])


if __name__ == "__main__":
    main()
