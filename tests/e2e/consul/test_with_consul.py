#!/usr/bin/env python3
"""A datacenter of Consul's and one of ours, each with a client of the other kind, and with ACLs and
TLS. It needs a real Consul; test_consul_frames.py and test_federation.py have what can be played back."""
import base64
import concurrent.futures
import json
import os
import re
import subprocess
import tempfile

from consul_peer import Consul, needs_consul
from lictor_e2e import BINARY, Agent, TestCase, eventually, free_port, main

ROOT = "0b1c5a52-6f0e-4b7e-8d55-6a1f6a0b0a01"
KEY = base64.b64encode(bytes(range(32))).decode()


@needs_consul
class Mixed(TestCase):
    primary, secondary = "far", "near"

    @classmethod
    def lictor(cls, *words):
        done = subprocess.run([BINARY, *words], cwd=cls.folder, capture_output=True, check=False)
        assert done.returncode == 0, done

    @classmethod
    def start(cls, program, name, datacenter, join=None, server=True):
        own = os.path.join(cls.folder, f"{datacenter}-server-consul-0")
        return cls.enterClassContext(program({
            "node_name": name, "datacenter": datacenter, "primary_datacenter": cls.primary,
            "server": server, "bootstrap": join is None, "leave_on_terminate": False,
            "retry_join": [f"127.0.0.1:{join.config['ports']['serf_lan']}"] if join else [],
            "retry_interval": "100ms", "encrypt": KEY,
            "autopilot": {"server_stabilization_time": "100ms"},
            "tls": {"internal_rpc": {
                "ca_file": os.path.join(cls.folder, "consul-agent-ca.pem"),
                "cert_file": own + ".pem", "key_file": own + "-key.pem", "verify_incoming": True,
                "verify_outgoing": True, "verify_server_hostname": True}},
            "acl": {"enabled": True, "default_policy": "deny", "enable_token_replication": True,
                    "tokens": {"initial_management": ROOT, "default": ROOT, "replication": ROOT}}}))

    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.lictor("tls", "ca", "create")
        for datacenter in "far", "near":
            cls.lictor("tls", "cert", "create", "-server", "-dc", datacenter)
        cls.far = cls.start(Consul, "consul-server", "far")
        cls.near = cls.start(Agent, "our-server", "near")
        primary, secondary = getattr(cls, cls.primary), getattr(cls, cls.secondary)
        join = f"/v1/agent/join/127.0.0.1:{secondary.config['ports']['serf_wan']}?wan=1"
        assert eventually(lambda: primary.request("PUT", join)[0] == 200)
        assert eventually(lambda: secondary.get("/v1/acl/replication")[1]["ReplicatedTokenIndex"])
        cls.our_client = cls.start(Agent, "our-client", "far", cls.far, server=False)
        cls.their_client = cls.start(Consul, "consul-client", "near", cls.near, server=False)
        cls.crossings = ((cls.far, "near"), (cls.our_client, "near"),
                         (cls.near, "far"), (cls.their_client, "far"))
        for client, name in (cls.our_client, "far"), (cls.their_client, "near"):
            client.register("in-" + name, Address="10.0.0.1", Port=80)
            assert client.dig_until(["10.0.0.1"], f"in-{name}.service.consul").data

    def test_everybody_reaches_the_other_datacenter(self):
        for agent, there in self.crossings:
            name = agent.config["node_name"]
            server = getattr(self, there)
            with self.subTest(name):
                self.assertEqual(agent.dig(f"in-{there}.service.{there}.consul").data, ["10.0.0.1"])
                local = server.put("/v1/acl/token", {
                    "Local": True, "Policies": [{"Name": "global-management"}]})["SecretID"]
                for path in f"/v1/kv/{name}?dc={there}", f"/v1/event/fire/{name}?dc={there}":
                    self.assertEqual(agent.request("PUT", path + "&token=anonymous", 0)[0], 403)
                    agent.put(f"{path}&token={local}", 1)
                self.assertEqual(server.get(f"/v1/kv/{name}?raw"), (200, 1))
                self.assertTrue(eventually(lambda: server.get("/v1/event/list?name=" + name)[1]))
                agent.request("POST", "/v1/query", {"Name": name, "Service": {
                    "Service": "in-" + there, "Failover": {"Targets": [{"Datacenter": there}]}}})
                self.assertEqual(agent.get(f"/v1/query/{name}/execute")[1]["Datacenter"], there)
                self.assertTrue(agent.dig_until(["10.0.0.1"], name + ".query.consul").data)
                pools = agent.get("/v1/operator/keyring")[1]
                self.assertEqual([pool["Keys"] for pool in pools], [{KEY: 2}] * 3)

    def test_blocking_reads_follow_the_other_datacenter(self):
        for agent, there in self.crossings:
            name = agent.config["node_name"]
            path = f"/v1/health/service/{name}?dc={there}"
            for verb, count in ("register", 1), ("deregister", 0):
                index = agent.request("GET", path)[2]["X-Consul-Index"]
                with self.subTest(name), concurrent.futures.ThreadPoolExecutor() as pool:
                    waiting = pool.submit(agent.get, f"{path}&index={index}")
                    more = {"Address": "10.0.0.2", "Service": {"Service": name}} if count else {}
                    agent.put("/v1/catalog/" + verb, {"Datacenter": there, "Node": "n", **more})
                    self.assertEqual(len(waiting.result()[1]), count, waiting.result())

    def test_the_mesh_spans_both_datacenters(self):
        secondary = getattr(self, self.secondary)
        secondary.put("/v1/config", {"Kind": "service-defaults", "Name": "db", "Protocol": "http"})
        secondary.put("/v1/connect/intentions/exact?source=a&destination=db", {"Action": "allow"})
        for agent, _there in self.crossings:
            for path in "config/service-intentions/db", "discovery-chain/db", "agent/connect/ca/leaf/db":
                with self.subTest(agent.config["node_name"], path=path):
                    self.assertTrue(eventually(lambda: agent.get("/v1/" + path)[0] == 200),
                                    agent.get("/v1/" + path))
        self.assertEqual(*(agent.get("/v1/connect/ca/roots")[1]["ActiveRootID"]
                           for agent in (self.far, self.near)))

    def test_reads_by_way_of_us_are_consul_s_own(self):
        for path in ("catalog/nodes", "catalog/services", "catalog/service/in-far",
                     "catalog/node/our-client", "health/service/in-far", "health/state/any",
                     "health/ingress/in-far", "operator/autopilot/health",
                     "operator/autopilot/state", "operator/raft/configuration", "query"):
            def both(target=f"/v1/{path}?dc=far"):
                # Consul rounds this time, or shows its nanoseconds.
                return [json.loads(re.sub(r'(Since": "[-\d]+)[^"]*', r"\1", json.dumps(a.get(target))))
                        for a in (self.near, self.far)]
            with self.subTest(path):
                if not eventually(lambda: list.__eq__(*both()), 2):
                    self.assertEqual(*both())

    def test_snapshots_of_consul_are_saved_and_restored(self):
        for agent in self.near, self.our_client:
            where = f"-http-addr=127.0.0.1:{agent.http_port}", "-datacenter=far", "far.snap"
            self.lictor("snapshot", "save", *where)
            self.far.put("/v1/kv/later", 1)
            self.lictor("snapshot", "restore", *where)
            self.assertEqual(self.far.get("/v1/kv/later")[0], 404)
            self.assertEqual(agent.get("/v1/snapshot?dc=far&token=anonymous")[0], 403)

    def test_our_client_operates_their_servers(self):
        path = "/v1/operator/raft/transfer-leader"
        self.assertEqual(self.our_client.request("POST", path + "?token=anonymous")[0], 403)
        self.assertIn("cannot find peer", self.our_client.request("POST", path)[1])
        self.assertEqual(self.our_client.get("/v1/peerings"), (200, []))

    def test_their_client_operates_our_servers(self):
        client = self.their_client
        self.assertEqual(client.get("/v1/peerings?index=1&wait=10ms"), (200, []))
        self.assertEqual(client.get("/v1/peering/x")[0], 404)
        second = self.start(Agent, "our-second", "near", self.near)
        self.assertTrue(eventually(lambda: client.request(
            "POST", "/v1/operator/raft/transfer-leader")[1] == {"Success": True}, pause_s=0.5))
        leader = f"127.0.0.1:{second.config['ports']['server']}"
        self.assertTrue(eventually(lambda: client.get("/v1/status/leader")[1] == leader))
        self.assertEqual(client.request("PUT", "/v1/session/renew/" + ROOT)[0], 404)


class OursIsPrimary(Mixed):
    primary, secondary = "near", "far"


@needs_consul
class Peered(TestCase):
    def test_our_clients_peer_two_clusters_of_consul(self):
        def cluster(name):
            server = Consul({"datacenter": name})
            server.config["ports"]["grpc_tls"] = free_port()
            return self.enterContext(server), self.enterContext(Agent({
                "datacenter": name, "node_name": "ours", "server": False, "bootstrap": False,
                "leave_on_terminate": False,
                "retry_join": [f"127.0.0.1:{server.config['ports']['serf_lan']}"]}))

        def post(agent, verb, **body):
            status, answer, _headers = agent.request("POST", "/v1/peering/" + verb, body)
            return [answer] if status == 200 else []
        (exporter, acceptor), (server, client) = cluster("a"), cluster("b")
        token, = eventually(lambda: post(acceptor, "token", PeerName="b"))
        self.assertEqual(eventually(lambda: post(
            client, "establish", PeerName="a", Meta={"k": "v"}, **token)), [{}])
        exporter.register("web", Port=80, Meta={"k": "v"}, Tags=["t"])
        exporter.put("/v1/config", {"Kind": "exported-services", "Name": "default",
                                    "Services": [{"Name": "web", "Consumers": [{"Peer": "b"}]}]})
        self.assertTrue(eventually(lambda: client.get("/v1/health/service/web?peer=a")[1]))
        for path in ("peerings", "peering/a", "health/service/web?peer=a",
                     "internal/ui/services?filter=Service.Service==web"):
            def both(target="/v1/" + path):
                return client.get(target), server.get(target)
            with self.subTest(path):
                if not eventually(lambda: tuple.__eq__(*both()), 2):
                    self.assertEqual(*both())
        self.assertEqual(client.get("/v1/internal/ui/nodes")[1][-1]["PeerName"], "a")
        self.assertEqual(client.request("DELETE", "/v1/peering/a")[0], 200)
        self.assertTrue(eventually(lambda: client.get("/v1/peering/a")[0] == 404))


if __name__ == "__main__":
    main()
