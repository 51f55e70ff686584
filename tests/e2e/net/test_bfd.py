#!/usr/bin/env python3
"""BFD with BIRD and FRR, on lcores and on sockets.

LICTOR_TEST_BFD_SECONDS=600 adds the slow cases: a run under load of that length, a reopened port, and the recipes.
"""
import contextlib
import os
import re
import signal
import socket
import struct
import time
import unittest
from unittest import mock

import upgrading
from lictor_e2e import TestCase, eventually, main, need_programs
from namespaces import AGENT_IP, DIES_WITH_TEST, Namespace, NamespaceAgent, PortAgent, cpus, need_root_or_skip, run, wait_for_wire
from releases import needs_release, program_of
from routers import FRR, Bird, Frr, Switch
from test_af_xdp import lay_wire
from upgrading import WEB, asking, install, install_faulty, installed, question, upgrade

SECONDS = int(os.environ.get("LICTOR_TEST_BFD_SECONDS", "0"))
by_hand = unittest.skipUnless(SECONDS, "slow: set LICTOR_TEST_BFD_SECONDS")
UDP_SEGMENT = 103
# A detection time of 20 s: a busy machine ends no session, but a packet that says Down does.
PATIENT = (100, 200)
KEYS = [{"id": 7, "secret": "twenty bytes of text"}]
BIRD_AUTH = 'authentication meticulous keyed sha1; password "twenty bytes of text" { id 7; };'


def addresses(host):
    return f"10.99.0.{host}", f"fd00::{host}"


def peers(router, *agents):
    return {peer: own for agent in agents for peer, own in zip(addresses(agent), addresses(router), strict=True)}


def sessions(router, timing=PATIENT, **more):
    return [{"router": address, "interval": f"{timing[0]}ms", "multiplier": timing[1], **more}
            for address in addresses(router)]


def configure(agent, all_sessions, drain_time="200ms"):
    agent.config.setdefault("dataplane", {})["bfd"] = {"sessions": all_sessions, "drain_time": drain_time}
    agent.config["leave_on_terminate"] = False
    return agent


def metric(agent, name):
    text = agent.get("/v1/agent/metrics?format=prometheus")[1]
    return [int(float(value)) for value in re.findall(rf"^lictor_bfd_{name}\S* (\S+)$", text, re.M)]


class Lan(TestCase):
    """BIRD is host 1, FRR host 3."""

    def setUp(self):
        need_programs("bird", f"{FRR}/bfdd")
        self.switch = self.enterContext(Switch("lictor-bfd-s"))
        self.at_bird, self.at_frr = self.host(1), self.host(3)

    def host(self, number):
        namespace = self.enterContext(Namespace(f"lictor-bfd-{number}"))
        self.switch.plug(namespace, number)
        return namespace

    def on_lcores(self, all_sessions):
        """Host 2. With two lcores, packets also arrive at the one that does not own their session."""
        there = self.enterContext(Namespace("lictor-bfd-port"))
        agent = configure(PortAgent(there, "net_tap0,iface=wire0", queues=2), all_sessions)
        agent.config["dataplane"]["lcores"] = sorted(set(cpus()))
        self.enterContext(installed(agent))
        self.switch.take_tap(there)
        return agent

    def on_sockets(self, all_sessions, host=2):
        agent = NamespaceAgent(self.host(host), {"client_addr": "0.0.0.0"})
        return self.enterContext(installed(configure(agent, all_sessions)))


class Routers(Lan):
    def await_all(self, *states):
        for router in self.routers:
            router.await_states(*states)

    def falls(self):
        return [router.falls() for router in self.routers]

    def send_from_afar(self):
        """Down, from FRR's addresses, but with the TTL of an ordinary socket."""
        for family, address in zip((socket.AF_INET, socket.AF_INET6), addresses(2), strict=True):
            with self.at_frr.entered(), socket.socket(family, socket.SOCK_DGRAM) as udp:
                udp.sendto(struct.pack(">4B5I", 0x20, 0x40, 3, 24, 9, 0, 10 ** 6, 10 ** 6, 0), (address, 3784))

    def live_through_everything(self, start):
        agent = start(sessions(1, auth="meticulous-keyed-sha1", keys=KEYS, service="web") + sessions(3, service="web"))
        # A passive router says nothing first: the agent has to find its MAC.
        bird = self.enterContext(Bird(self.at_bird, peers(1, 2), *PATIENT)).start(BIRD_AUTH + " passive on;")
        self.routers = bird, self.enterContext(Frr(self.at_frr, peers(3, 2), *PATIENT)).start()
        self.assertLogged("reason=service_down", agent)
        self.await_all("init")
        agent.register("web", Address=WEB)
        self.await_all("up")

        for session in agent.config["dataplane"]["bfd"]["sessions"]:
            session["interval"] = "150ms"
        agent.write("agent.json", agent.config)
        agent.put("/v1/agent/reload")
        self.assertTrue(eventually(lambda: set(bird.sessions().values()) == {("up", 30.0)}), bird.sessions())
        load = self.enterContext(contextlib.ExitStack())
        with self.at_bird.entered():
            load.enter_context(asking(agent, host=AGENT_IP))
        upgrade(agent)
        install_faulty(agent, "claim", "die")
        self.assertIn("rolled back", upgrade(agent, status=1))
        self.assertTrue(eventually(lambda: metric(agent, "accepted") > [8]))
        # Packets overflow on the way to an lcore that a busy machine holds up.
        self.assertEqual(sum(metric(agent, "dropped")), sum(metric(agent, 'dropped{reason="overflow"')))
        self.send_from_afar()
        self.assertTrue(eventually(lambda: metric(agent, 'dropped{reason="bad_ttl"') == [2]))
        self.assertEqual((metric(agent, "up"), self.falls()), ([1] * 4, [0, 0]))

        agent.put("/v1/kv/lictor/drain/web/node1")
        self.await_all("down", "init")
        self.assertEqual(metric(agent, "diagnostic"), [5] * 4)
        agent.request("DELETE", "/v1/kv/lictor/drain/web/node1")
        self.await_all("up")
        load.close()

        agent.signal(signal.SIGTERM)
        agent.wait()
        self.assertEqual(self.falls(), [4, 4], "the routers were told, and did not have to find out")

    def test_lcores(self):
        self.live_through_everything(self.on_lcores)

    def test_sockets(self):
        self.live_through_everything(self.on_sockets)

    @needs_release("0.2.0")
    def test_a_release_without_bfd_hands_over_to_sessions_on_link_local_addresses(self):
        bird = self.enterContext(Bird(self.at_bird, {"fe80::2": "fe80::1"}, 10, 255)).start()
        agent = NamespaceAgent(self.host(2), {})
        with mock.patch.object(upgrading, "BINARY", program_of("0.2.0")):
            self.enterContext(installed(agent))
        configure(agent, [{"router": "fe80::1", "local": "fe80::2", "interface": "wire0", "interval": "10ms",
                           "multiplier": 255}])
        agent.write("agent.json", agent.config)
        install(agent)
        upgrade(agent)
        self.assertTrue(eventually(lambda: bird.sessions() == {"fe80::2": ("up", 2.55)}), bird.sessions())

    def flood(self, address, agent):
        """More questions than the agent can take: 64 with each system call. Answers are not read."""
        asked, before, sent = question("web.service.consul", 1), sum(agent.counters("received").values()), 0
        with self.at_bird.entered(), socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.setsockopt(socket.IPPROTO_UDP, UDP_SEGMENT, len(asked))
            end = time.monotonic() + 3
            while time.monotonic() < end:
                sent += udp.sendto(asked * 64, (address, agent.dns_port)) // len(asked)
        return {"sent": sent, "received": sum(agent.counters("received").values()) - before}

    def ask(self, agents, until):
        counts = {"sent": 0, "completed": 0}
        with self.at_bird.entered(), socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
            asked = question("web.service.consul", 1)
            while time.monotonic() < until:
                for address, agent in agents.items():
                    counts["sent"] += sum(udp.sendto(asked, (address, agent.dns_port)) > 0 for _ in range(100))
                time.sleep(0.05 - time.monotonic() % 0.05)
                with contextlib.suppress(BlockingIOError):
                    while udp.recv(512, socket.MSG_DONTWAIT):
                        counts["completed"] += 1
        return counts

    @by_hand
    def test_sessions_hold_under_load(self):
        """100 ms x 3, with 2,000 questions a second for each agent, and every 2 minutes 3 s of overload."""
        timing = (100, 3)
        both = sessions(1, timing, auth="meticulous-keyed-sha1", keys=KEYS) + sessions(3, timing)
        agents = {AGENT_IP: self.on_lcores(both), "10.99.0.4": self.on_sockets(both, 4)}
        self.routers = (self.enterContext(Bird(self.at_bird, peers(1, 2, 4), *timing)).start(BIRD_AUTH),
                        self.enterContext(Frr(self.at_frr, peers(3, 2, 4), *timing)).start())
        for agent in agents.values():
            agent.register("web", Address=WEB)
        self.await_all("up")

        end = time.monotonic() + SECONDS
        while time.monotonic() < end:
            for address, agent in agents.items():
                print(address, "at full rate:", self.flood(address, agent), "falls:", self.falls(), flush=True)
            print("steadily:", self.ask(agents, min(end, time.monotonic() + 114)), "falls:", self.falls(), flush=True)
        self.assertEqual((self.falls(), [metric(agent, "falls") for agent in agents.values()]), ([0, 0], [[0] * 4] * 2))
        self.await_all("up")


class Reopened(TestCase):
    @by_hand
    def test_an_upgrade_drains_before_it_closes_a_port(self):
        need_programs("bird")
        there, client = self.enterContext(Namespace("lictor-bfd-a")), self.enterContext(Namespace("lictor-bfd-c"))
        lay_wire(there, client)
        agent = self.enterContext(configure(PortAgent(there, "net_af_xdp0,iface=wire0"), sessions(1)))
        wait_for_wire(client)
        bird = self.enterContext(Bird(client, {AGENT_IP: "10.99.0.1"}, *PATIENT)).start()
        bird.await_states("up")
        upgrade(agent)
        self.assertLogged("reason=port_reopens", agent)
        bird.await_states("up")
        self.assertEqual(bird.falls(), 1)


class Recipes(TestCase):
    @by_hand
    def test_both_check_their_own_results(self):
        need_programs("bird")
        folder = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../scripts/net")
        # A detection time of 1.5 s leaves room for a busy machine.
        self.assertIn("no question was lost", run(*DIES_WITH_TEST, f"{folder}/anycast", "500"))
        self.assertIn("proto bird", run(*DIES_WITH_TEST, f"{folder}/anycast-bgp"))


if __name__ == "__main__":
    need_root_or_skip()
    main()
