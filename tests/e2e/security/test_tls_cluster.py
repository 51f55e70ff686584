#!/usr/bin/env python3
"""TLS between agents: its roll-out on three servers and two clients, datacenters, and other programs.

Release 0.1.0 has no TLS.
"""
import http.client
import itertools
import os
import signal
from unittest import mock

import lictor_e2e
from certificates import CA, CLIENT, SERVER, Certificate, SecureAgent
from consul_peer import CONSUL, needs_consul
from lictor_e2e import BINARY, PATIENCE_S, TestCase, eventually, main
from releases import needs_release, program_of

PREVIOUS = program_of("0.1.0")
NUMBERS = itertools.count()


class Member(SecureAgent):
    def __init__(self, name, seeds=(), binary=BINARY, **config):
        super().__init__({"node_name": name, "bootstrap": False, "disable_update_check": True,
                          "retry_join": [f"127.0.0.1:{seed.ports['serf_lan']}" for seed in seeds],
                          "retry_interval": "200ms", "performance": {"raft_multiplier": 1}, **config})
        self.binary = binary
        if binary == PREVIOUS:
            del self.ports["grpc_tls"]

    def start(self):
        with mock.patch.object(lictor_e2e, "BINARY", self.binary):
            return super().start()

    def is_ready(self):
        assert self.process.poll() is None, self.log()
        try:
            return self.get("/v1/agent/members")[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    def federate(self, other):
        self.put(f"/v1/agent/join/127.0.0.1:{other.ports['serf_wan']}?wan=1")


class Cluster(TestCase):
    def member(self, *arguments, **config):
        return self.enterContext(Member(*arguments, **config))

    def assertWrites(self, writer, readers, query=""):
        value = next(NUMBERS)
        self.assertTrue(eventually(lambda: writer.request("PUT", f"/v1/kv/k?{query}", value)[0] == 200))
        for reader in readers:
            self.assertTrue(eventually(lambda: reader.get("/v1/kv/k?raw&stale") == (200, value)))

    def assertDiscovers(self, owner, askers):
        name = f"web{next(NUMBERS)}"
        owner.register(name, Address="10.0.0.1")
        for asker in askers:
            self.assertEqual(asker.dig_until(["10.0.0.1"], f"{name}.service.consul").data, ["10.0.0.1"])

    def five_agents(self, binary, **config):
        agents = []
        for i in range(5):
            role = {"bootstrap_expect": 3} if i < 3 else {"server": False}
            agents.append(self.member(f"n{i}", agents, binary, **role, **config))
        self.assertWrites(agents[4], agents)
        return agents

    def test_tls_is_rolled_out_one_agent_at_a_time(self):
        self.roll_out(self.five_agents(BINARY))

    @needs_release("0.1.0")
    def test_tls_is_rolled_out_after_a_release_that_passed_over_its_keys(self):
        agents = self.five_agents(PREVIOUS, **SERVER.settings(verify_incoming=True, verify_outgoing=True))
        for agent in agents:
            agent.signal(signal.SIGTERM)
            agent.wait()
            agent.binary, agent.ports["grpc_tls"] = BINARY, -1
            agent.config.update(verify_incoming=False, verify_outgoing=False)
            self.assertWrites(agent.start(), agents)
        self.roll_out(agents)

    def roll_out(self, agents):
        for step in ({}, {"verify_outgoing": True, "verify_server_hostname": True}, {"verify_incoming": True}):
            for agent in agents:
                agent.reload(**(SERVER if agent.config["server"] else CLIENT).settings(**step))
                self.assertWrites(agent, agents)
            self.assertDiscovers(agents[3], agents[::2])
        large = os.urandom(200_000).hex()
        self.assertTrue(eventually(lambda: agents[3].request("PUT", "/v1/kv/large", large)[0] == 200))
        for agent in agents:
            self.assertTrue(eventually(lambda: agent.get("/v1/kv/large?raw&stale")[1] == large))

    def test_a_server_needs_the_name_of_its_datacenter(self):
        one = self.member("one", bootstrap=True, tls=SERVER.strict())
        two = self.member("two", bootstrap=True, datacenter="dc2", tls=SERVER.strict())
        client = self.member("client", [one], server=False, consul_rpc=True, tls=CLIENT.strict())
        two.federate(one)
        self.assertWrites(two, [one], "dc=dc1")
        self.assertTrue(eventually(lambda: one.get("/v1/kv/k?dc=dc2")[0] == 500 and
                                   "certificate is not valid for server.dc2.consul" in one.log()))
        two.reload(tls=Certificate("server.dc2.consul", CA).strict())
        self.assertWrites(client, [two], "dc=dc2")
        self.assertDiscovers(one, [client])

    def test_an_agent_ahead_of_its_servers_says_so_and_is_mended_by_a_reload(self):
        """Without settings a server treats TLS as the versions before it did."""
        server = self.member("plain", binary=PREVIOUS or BINARY, bootstrap=True)
        client = self.member("early", [server], server=False, **CLIENT.settings(verify_outgoing=True))
        self.assertLogged("it may not be set up for TLS", client)
        client.reload(verify_outgoing=False)
        self.assertWrites(client, [server])

    def test_asking_for_the_name_ends_connections_to_a_server_without_it(self):
        server = self.member("unnamed", bootstrap=True, **CLIENT.settings())
        client = self.member("client", [server], server=False, **CLIENT.settings(verify_outgoing=True))
        self.assertWrites(client, [server])
        client.reload(verify_server_hostname=True)
        self.assertLogged("certificate is not valid for server.dc1.consul", client)

    @needs_release("0.1.0")
    def test_a_change_that_an_older_leader_cannot_read_asks_for_the_upgrade(self):
        old = self.member("old", binary=PREVIOUS, bootstrap=True)
        new = self.member("new", [old], acl={"enabled": True})
        self.assertWrites(old, [new])
        for change in (("/v1/acl/bootstrap",), ("/v1/config", {"Kind": "service-defaults", "Name": "web"})):
            self.assertIn("upgrade all servers first", str(new.request("PUT", *change)[1]))

    @needs_consul
    def test_consul_as_client_as_server_and_as_another_datacenter(self):
        ours = self.member("ours", bootstrap=True, tls=SERVER.strict())
        theirs = self.member("theirs", [], CONSUL, bootstrap=True, datacenter="dc2",
                             tls=Certificate("server.dc2.consul", CA).strict())
        their_client = self.member("a", [ours], CONSUL, server=False, tls=CLIENT.strict())
        our_client = self.member("b", [theirs], server=False, datacenter="dc2", tls=CLIENT.strict())
        ours.federate(theirs)
        self.assertWrites(their_client, [theirs, our_client], "dc=dc2")
        self.assertWrites(our_client, [ours, their_client], "dc=dc1")
        self.assertDiscovers(theirs, [our_client])
        status, _, headers = their_client.request("GET", "/v1/health/service/consul?index=1&wait=30s")
        self.assertEqual((status, headers["X-Consul-Query-Backend"]), (200, "streaming"))
        connection = http.client.HTTPConnection("127.0.0.1", their_client.http_port, timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        connection.request("GET", "/v1/snapshot")
        connection.request("PUT", "/v1/snapshot", connection.getresponse().read())
        self.assertEqual(connection.getresponse().status, 200)


if __name__ == "__main__":
    main()
