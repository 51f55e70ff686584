#!/usr/bin/env python3
"""A net_tap port, its kernel end in the client's namespace."""
import json
import subprocess
import time
from contextlib import ExitStack

from frames import Wire, arp_announcement, query4
from namespaces import (AGENT_IP, AGENT_MAC, CLIENT_MAC, PATIENCE_S, Namespace, PortAgent, cpus,
                        need_root_or_skip, raise_client, wait_for_wire)
from lictor_e2e import BINARY, TestCase, eventually, main
from wire_tests import WireTests


class Tap(WireTests, TestCase):
    @classmethod
    def setUpClass(cls):
        with ExitStack() as stack:
            there = stack.enter_context(Namespace("lictor-tap-a"))
            cls.client = stack.enter_context(Namespace("lictor-tap-c"))
            cls.interface = "wire0"
            cls.agent = stack.enter_context(PortAgent(there, "net_tap0,iface=wire0"))
            there.ip("link", "set", "wire0", "netns", cls.client.name)
            raise_client(cls.client, "wire0")
            wait_for_wire(cls.client)
            cls.addClassCleanup(stack.pop_all().close)

    def test_an_idle_agent_costs_next_to_nothing(self):
        """Idle from the start; bench/ holds the figure, this the order of magnitude."""
        with ExitStack() as stack:
            there = stack.enter_context(Namespace("lictor-idle"))
            agent = stack.enter_context(PortAgent(there, "net_tap0,iface=wire0"))
            time.sleep(1)
            before, begin = agent.cpu_s(), time.monotonic()
            time.sleep(2)
            share = (agent.cpu_s() - before) / (time.monotonic() - begin)
        self.assertLess(share, 0.10)


class TwoQueues(TestCase):
    def test_two_lcores_share_the_traffic_of_two_queues(self):
        first, second = cpus()
        if first == second:
            self.skipTest("one CPU only")
        with ExitStack() as stack:
            there = stack.enter_context(Namespace("lictor-queues-a"))
            client = stack.enter_context(Namespace("lictor-queues-c"))
            agent = PortAgent(there, "net_tap0,iface=wire0", queues=2)
            agent.config["dataplane"]["lcores"] = [first, second]
            stack.enter_context(agent)
            there.ip("link", "set", "wire0", "netns", client.name)
            raise_client(client, "wire0")
            wait_for_wire(client)
            agent.register("web", Address="192.0.2.7")
            port = agent.dns_port
            with client.entered(), Wire("wire0") as wire:
                # The kernel spreads flows over a TAP's queues: many source ports, many flows.
                for source_port in range(20000, 20256):
                    wire.send(query4(port, source_port=source_port))
                answered = set()
                for frame in wire.received(PATIENCE_S):
                    if frame[12:14] == b"\x08\0" and frame[34:36] == port.to_bytes(2, "big"):
                        answered.add(int.from_bytes(frame[36:38], "big"))
                    if len(answered) == 256:
                        break
            self.assertEqual(answered, set(range(20000, 20256)))
            shares = agent.counters("answered", by="worker")
            self.assertGreater(shares[f"lcore{first}"], 0, shares)
            self.assertGreater(shares[f"lcore{second}"], 0, shares)


class Changes(TestCase):
    """What becomes of a port when others meddle with its wire."""

    @classmethod
    def setUpClass(cls):
        with ExitStack() as stack:
            cls.there = stack.enter_context(Namespace("lictor-changes-a"))
            cls.client = stack.enter_context(Namespace("lictor-changes-c"))
            cls.agent = stack.enter_context(PortAgent(cls.there, "net_tap0,iface=wire0"))
            cls.connect()
            cls.addClassCleanup(stack.pop_all().close)

    @classmethod
    def connect(cls):
        cls.there.ip("link", "set", "wire0", "netns", cls.client.name)
        raise_client(cls.client, "wire0")
        wait_for_wire(cls.client)

    def has(self, interface):
        return interface in self.there.ip("-brief", "link", "show")

    def test_deleted_interfaces_are_made_anew(self):
        self.client.ip("link", "delete", "wire0")
        self.assertTrue(eventually(lambda: self.has("wire0"), PATIENCE_S))
        self.connect()
        self.assertTrue(eventually(lambda: "Opened port anew" in self.agent.log()))
        self.there.ip("link", "delete", "lictor0")
        self.assertTrue(eventually(lambda: "kernel interface anew" in self.agent.log(), PATIENCE_S))
        status, _value, _headers = self.agent.request_through_port(
            self.client, "GET", "/v1/status/leader")
        self.assertEqual(status, 200)

    def test_another_station_with_its_address_is_named_and_contradicted(self):
        self.assertNotIn("claims an address", self.agent.log())
        with self.client.entered():
            wire = Wire("wire0")
        with wire:
            wire.send(arp_announcement(AGENT_IP, CLIENT_MAC))
            wanted = arp_announcement(AGENT_IP, AGENT_MAC)
            self.assertTrue(any(frame[:len(wanted)] == wanted for frame in wire.received(PATIENCE_S)))
        self.assertTrue(eventually(
            lambda: f"port=net_tap0 address={AGENT_IP} mac={CLIENT_MAC}" in self.agent.log()))
        self.assertGreater(self.agent.counters("address_conflicts")[""], 0)


class SnoopingSwitch(TestCase):
    def test_the_port_joins_its_group_answers_queries_and_passes_the_doctors_test(self):
        with ExitStack() as stack:
            there = stack.enter_context(Namespace("lictor-mld-a"))
            client = stack.enter_context(Namespace("lictor-mld-c"))
            # No kernel interface, whose own reports would hide the lack of the port's.
            agent = PortAgent(there, "net_tap0,iface=wire0", queues=2, mtu=4000)
            del agent.config["dataplane"]["ports"][0]["exception"]
            stack.enter_context(agent)
            there.ip("link", "add", "control", "up", "type", "veth", "peer", "name", "control", "netns", client.name)
            there.ip("address", "add", "192.0.2.2/24", "dev", "control")
            client.ip("address", "add", "192.0.2.1/24", "dev", "control")
            client.ip("link", "set", "control", "up")
            there.ip("link", "set", "wire0", "netns", client.name)
            client.ip("link", "add", "switch", "type", "bridge", "mcast_snooping", "1", "mcast_querier", "1",
                      "mcast_mld_version", "2", "mcast_query_interval", "100", "mcast_startup_query_interval", "100",
                      "mcast_query_response_interval", "50")
            client.run("sysctl", "-qw", "net.ipv6.conf.wire0.disable_ipv6=1", "net.ipv6.conf.switch.accept_dad=0")
            client.ip("link", "set", "wire0", "master", "switch", "up")
            raise_client(client, "switch")

            def is_member():
                return "port wire0 grp ff02::1:ff00:2" in client.run("bridge", "mdb", "show")

            def doctor():
                with client.entered():
                    done = subprocess.run([BINARY, "doctor", "-port", "-format=json",
                                           f"-http-addr=192.0.2.2:{agent.http_port}"],
                                          capture_output=True, text=True, timeout=120, check=False)
                return done.returncode, {(f["Topic"], f["Level"]) for f in json.loads(done.stdout)["Findings"]}

            self.assertTrue(eventually(is_member, PATIENCE_S))
            time.sleep(1.5)  # until the reports that nobody asked for have been sent
            client.run("bridge", "mdb", "del", "dev", "switch", "port", "wire0", "grp", "ff02::1:ff00:2")
            self.assertTrue(eventually(is_member, PATIENCE_S))
            topics = ("link", "queues", "RSS", "IPv4", "IPv6", "MTU", "multicast", "drops")
            self.assertEqual(doctor(), (0, {(topic, "ok") for topic in topics}))
            client.ip("link", "set", "wire0", "mtu", "1500")
            client.ip("link", "set", "switch", "mtu", "4000")
            status, findings = doctor()
            self.assertEqual((status, findings - {(topic, "ok") for topic in topics}), (2, {("MTU", "failure")}))


class Gateway(TestCase):
    def test_its_route_stands_behind_the_one_the_host_has(self):
        with ExitStack() as stack:
            there = stack.enter_context(Namespace("lictor-route"))
            there.ip("link", "add", "management", "type", "veth", "peer", "name", "router")
            there.ip("link", "set", "router", "up")
            there.ip("address", "add", "192.0.2.1/24", "dev", "management")
            there.ip("link", "set", "management", "up")
            there.ip("route", "add", "default", "via", "192.0.2.254")
            stack.enter_context(PortAgent(there, "net_tap0,iface=wire0", gateway="10.99.0.1"))
            routes = there.ip("route", "show", "default").splitlines()
            self.assertEqual(len(routes), 2, routes)
            self.assertIn("192.0.2.254 dev management", routes[0])
            self.assertIn("10.99.0.1 dev lictor0 proto static metric 20000", routes[1])


if __name__ == "__main__":
    need_root_or_skip()
    main()
