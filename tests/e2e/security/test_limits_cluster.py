#!/usr/bin/env python3
"""The block `limits` among several agents, and the addresses that their connections come from.

Release 0.1.0 has no limits.
"""
import contextlib
import http.client
import socket
import struct
from unittest import mock

import lictor_e2e
from certificates import CA, SERVER, Certificate
from consul_rpc import Plain
from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, main
from releases import needs_release, program_of

PREVIOUS = program_of("0.1.0")
CLOSED = {"mode": "enforcing", "write_rate": 0}


class Member(Agent):
    """Gossips and serves RPC at 127.0.0.<number>."""

    def __init__(self, number, seeds=(), binary=BINARY, hold="500ms", **config):
        self.address, self.binary = f"127.0.0.{number}", binary
        super().__init__({"node_name": f"n{number}", "bind_addr": self.address, "bootstrap": False,
                          "leave_on_terminate": False, "retry_interval": "200ms",
                          "retry_join": [f"{seed.address}:{seed.ports['serf_lan']}" for seed in seeds],
                          "performance": {"raft_multiplier": 1, "rpc_hold_timeout": hold}, **config})
        self.ports = self.config["ports"]

    def start(self):
        with mock.patch.object(lictor_e2e, "BINARY", self.binary):
            return super().start()

    def is_ready(self):
        assert self.process.poll() is None, self.log()
        with contextlib.suppress(OSError, http.client.HTTPException):
            return self.get("/v1/agent/members")[0] == 200
        return False

    def limit(self, **limits):
        self.write("agent.json", {**self.config, "limits": limits})
        self.put("/v1/agent/reload")

    def writes(self, source="127.0.0.1", key="k"):
        """The status of a write."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.http_port, PATIENCE_S,
                                                           (source, 0))) as connection:
            connection.request("PUT", f"/v1/kv/{key}")
            return connection.getresponse().status

    def sources(self):
        """The addresses that are connected to the server port."""
        with open("/proc/net/tcp", encoding="ascii") as file:
            rows = [line.split() for line in file]
        return {socket.inet_ntoa(struct.pack("=I", int(row[2][:8], 16))) for row in rows
                if row[1].endswith(f":{self.ports['server']:04X}") and row[3] == "01"}


class ThreeServers(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.servers = []
        for number in (2, 3, 4):
            cls.servers.append(cls.enterClassContext(Member(number, cls.servers, bootstrap_expect=3)))
        cls.client = cls.enterClassContext(Member(5, cls.servers, server=False, hold="8s"))

    def setUp(self):
        for server in self.servers:
            server.limit()
        for agent in (*self.servers, self.client):
            self.assertTrue(eventually(lambda: agent.writes() == 200))

    def roles(self):
        """The leader, then the followers."""
        leader = eventually(lambda: self.client.get("/v1/status/leader")[1])
        return sorted(self.servers, key=lambda server: not leader.startswith(server.address))

    def test_writes_at_followers_count_at_the_leader(self):
        leader, follower, _ = self.roles()
        leader.limit(request_limits=CLOSED)
        for path, body in (("kv/refused", 1), ("config", {"Kind": "service-defaults", "Name": "web"})):
            status, text, _ = follower.request("PUT", f"/v1/{path}", body)
            self.assertEqual(status, 503, text)
            self.assertIn("by the leader", text)
        self.assertEqual(follower.get("/v1/kv/refused")[0], 404)
        with Plain(follower.ports["server"], host=follower.address) as rpc:
            self.assertIn("by the leader", str(rpc.ask("KVS.Apply", {"Op": "set", "DirEnt": {"Key": "k"}})))

    def test_autopilot_is_set_at_a_follower_whatever_the_leaders_rate(self):
        leader, follower, _ = self.roles()
        leader.limit(request_limits=CLOSED)
        follower.put("/v1/operator/autopilot/configuration", follower.get("/v1/operator/autopilot/configuration")[1])

    def test_a_follower_asks_the_leader_again(self):
        def refusals():
            return sum(counter["Count"] for counter in leader.get("/v1/agent/metrics")[1]["Counters"]
                       if counter["Name"] == "consul.rpc.rate_limit.exceeded")

        def is_refused_repeatedly():
            before = refusals()
            return follower.writes() == 503 and refusals() > before + 1
        leader, follower, _ = self.roles()
        leader.limit(request_limits=CLOSED)
        self.assertTrue(eventually(is_refused_repeatedly))

    def test_a_servers_own_work_is_not_refused_but_a_clients_is(self):
        leader, follower, _ = self.roles()
        leader.limit(request_limits=CLOSED)
        follower.register("own")
        self.assertTrue(eventually(lambda: leader.get("/v1/catalog/service/own")[1]))
        self.client.register("relayed")
        self.assertLogged("by the leader", self.client)
        leader.limit()
        self.assertTrue(eventually(lambda: leader.get("/v1/catalog/service/relayed")[1]))

    def test_a_follower_is_not_one_client_to_the_leader(self):
        leader, follower, _ = self.roles()
        leader.limit(request_limits={"mode": "enforcing", "write_rate_per_client": 0})
        self.assertEqual((leader.writes(), follower.writes()), (503, 200))

    def test_one_address_does_not_use_up_the_write_rate_of_another(self):
        _, follower, _ = self.roles()
        follower.limit(request_limits={"mode": "enforcing", "write_rate_per_client": 1})
        self.assertTrue(eventually(lambda: follower.writes("127.0.0.8") == 429, pause_s=0))
        self.assertEqual([follower.writes("127.0.0.9") for _ in range(10)], [200] * 10)

    def test_a_client_finds_the_server_that_takes_its_calls(self):
        for willing in self.servers[:2]:
            for server in self.servers:
                server.limit(request_limits={} if server is willing else {"mode": "enforcing", "read_rate": 0})
            self.assertEqual(self.client.get("/v1/kv/k?stale")[0], 200)

    def test_rpc_rate_holds_for_a_servers_own_agent_only(self):
        for server in self.servers:
            for _ in range(3):
                server.get("/v1/catalog/nodes")  # so that the answer is kept
            server.limit(rpc_rate=0.001, rpc_max_burst=2)
            self.assertEqual([server.get("/v1/catalog/nodes")[0] for _ in range(3)], [200, 200, 429])
        self.assertEqual(self.servers[0].get("/v1/kv/k"), (429, "RPC rate limit exceeded"))
        self.assertEqual(self.client.writes(), 200)

    def test_connections_come_from_the_bind_address(self):
        self.assertTrue(eventually(lambda: set().union(*(server.sources() for server in self.servers)) ==
                                   {agent.address for agent in (*self.servers, self.client)}))


class Pairs(TestCase):
    def member(self, *arguments, **config):
        return self.enterContext(Member(*arguments, **config))

    def test_other_datacenters_are_called_from_where_their_pool_gossips(self):
        far = self.member(2, bootstrap=True, datacenter="far")
        for number, config, source in ((3, {}, "127.0.0.3"), (4, {"serf_wan": "127.0.0.6"}, "127.0.0.1")):
            near = self.member(number, bootstrap=True, datacenter=f"dc{number}", **config)
            near.put(f"/v1/agent/join/{far.address}:{far.ports['serf_wan']}?wan=1")
            self.assertTrue(eventually(lambda: near.writes(key="k?dc=far") == 200))
            self.assertIn(source, far.sources())

    def test_a_client_hints_at_its_refused_certificate(self):
        server = self.member(2, bootstrap=True, tls=SERVER.strict())
        expired = Certificate("client.dc1.consul", CA, days=-1)
        client = self.member(3, [server], server=False, tls=expired.strict())
        self.assertTrue(eventually(lambda: "this agent's certificate" in client.get("/v1/kv/k")[1]))
        self.assertLogged("this agent's certificate", client)

    @needs_release("0.1.0")
    def test_writes_are_forwarded_between_releases(self):
        for number, (first, second) in ((2, (PREVIOUS, BINARY)), (4, (BINARY, PREVIOUS))):
            leader = self.member(number, binary=first, bootstrap=True)
            follower = self.member(number + 1, [leader], second)
            self.assertTrue(eventually(lambda: follower.writes() == 200))


if __name__ == "__main__":
    main()
