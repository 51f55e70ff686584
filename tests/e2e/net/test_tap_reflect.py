#!/usr/bin/env python3
"""Addresses bound to a service, probed over a net_tap port by the kernel's own stack and by HAProxy."""
import socket
import struct
from contextlib import ExitStack

from frames import Wire, arp_announcement
from namespaces import (AGENT_MAC, PATIENCE_S, Namespace, PortAgent, need_root_or_skip, raise_client,
                        wait_for_wire)
from haproxy import follow_every_state, haproxy, set_status
from lictor_e2e import TestCase, eventually, main

ADDRESSES = ("10.99.0.80", "fd00::80")
HTTP, TCP, AGENT, UDP, SBFD = 80, 81, 82, 7, 7784
BINDING = {"service": "web", "http_port": HTTP, "tcp_port": TCP, "agent_port": AGENT, "udp_port": UDP,
           "sbfd_discriminator": 4000000000}
REQUEST = b"GET /health/web HTTP/1.1\r\nHost: web\r\n\r\n"
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
BFD = struct.Struct(">4B5I")


def read_all(connection):
    with connection.makefile("rb") as file:
        return file.read()


class Reflect(TestCase):
    @classmethod
    def setUpClass(cls):
        there = cls.enterClassContext(Namespace("lictor-reflect-a"))
        cls.client = cls.enterClassContext(Namespace("lictor-reflect-c"))
        cls.agent = PortAgent(there, "net_tap0,iface=wire0")
        cls.agent.config["dataplane"]["reflect"] = [{"address": address, **BINDING} for address in ADDRESSES]
        cls.enterClassContext(cls.agent)
        there.ip("link", "set", "wire0", "netns", cls.client.name)
        raise_client(cls.client, "wire0")
        for table in ("arp_cache", "ndisc_cache"):  # the default gives up on an lcore that stalls for 3 s
            cls.client.ip("ntable", "change", "name", table, "dev", "wire0", "mcast_probes", "60")
        wait_for_wire(cls.client)

    def setUp(self):
        self.enterContext(self.client.entered())
        self.become("pass", b"up ready 100%\n")

    def become(self, status, line):
        set_status(self.agent, status)
        for address in ADDRESSES:
            self.assertTrue(eventually(lambda: self.exchange(address, AGENT) == line))

    def exchange(self, address, port, *pieces):
        with socket.create_connection((address, port), PATIENCE_S) as connection:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for piece in pieces:
                connection.sendall(piece)
            return read_all(connection)

    def send(self, address, port, payload, kind=socket.SOCK_DGRAM, protocol=0):
        sender = self.enterContext(socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind, protocol))
        sender.settimeout(PATIENCE_S)
        sender.connect((address, port))
        sender.send(payload)
        return sender

    def sbfd(self, address):
        probe = BFD.pack(0x20, 0x42, 3, 24, 5, BINDING["sbfd_discriminator"], 10000, 0, 0)
        return BFD.unpack(self.send(address, SBFD, probe).recv(100))

    def test_a_service_that_is_up_answers_every_probe(self):
        for address in ADDRESSES:
            self.client.run("ping", "-n", "-c", "1", "-w", "60", address)
            self.assertEqual(self.send(address, UDP, b"ping 17").recv(100), b"pong 17")
            self.assertEqual(self.sbfd(address), (0x20, 0xC0, 3, 24, 4000000000, 5, 10000, 3300, 0))
            self.assertEqual(self.exchange(address, TCP, b"hello"), b"")
            self.assertRaises(ConnectionRefusedError, self.exchange, address, 22)

    def test_a_service_that_is_down_says_so_or_is_silent(self):
        self.become("fail", b"down ready\n")
        self.client.ip("neighbour", "flush", "all")
        for address in ADDRESSES:
            self.assertEqual(self.sbfd(address)[:2], (0x27, 0))
            self.assertRegex(self.exchange(address, HTTP, REQUEST), b"^HTTP/1.1 503 ")
            self.assertRaises(ConnectionRefusedError, self.exchange, address, TCP)
            self.send(address, UDP, b"ping")
        self.send(ADDRESSES[0], 0, b"\x08\0\xf7\xff\0\0\0\0", socket.SOCK_RAW, socket.IPPROTO_ICMP)
        self.send(ADDRESSES[1], 0, b"\x80" + bytes(7), socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
        self.assertTrue(eventually(lambda: self.agent.counters("reflect_dropped")["not_up"] == 4))

    def test_connections_of_any_shape_end_cleanly(self):
        long_request = REQUEST[:-2] + b"Cookie: " + b"x" * 9000 + b"\r\n\r\n"
        for address in ADDRESSES:
            for pieces in ([REQUEST], [long_request], [bytes([byte]) for byte in REQUEST]):
                self.assertEqual(self.exchange(address, HTTP, *pieces), OK)
            for port in (HTTP, TCP, AGENT):
                socket.create_connection((address, port), PATIENCE_S).close()
            with socket.create_connection((address, HTTP), PATIENCE_S) as connection:
                connection.send(REQUEST, socket.MSG_MORE)
                connection.shutdown(socket.SHUT_WR)
                self.assertEqual(read_all(connection), OK)
        self.assertTrue(eventually(lambda: self.client.run("ss", "-Htan", "exclude", "time-wait") == ""))

    def test_a_lost_answer_is_sent_again(self):
        with ExitStack() as loss:
            connection = self.enterContext(socket.create_connection((ADDRESSES[0], HTTP), PATIENCE_S))
            self.client.run("nft", "add table ip loss; add chain ip loss in { type filter hook input priority 0; }; "
                            f"add rule ip loss in tcp dport {connection.getsockname()[1]} counter drop")
            loss.callback(self.client.run, "nft", "delete table ip loss")
            connection.sendall(REQUEST)
            self.assertTrue(eventually(lambda: "packets 0 " not in self.client.run("nft", "list ruleset")))
        self.assertEqual(read_all(connection), OK)

    def test_haproxy_follows_every_state(self):
        with haproxy(ADDRESSES[0], HTTP, AGENT, inter="500ms") as expect:
            follow_every_state(self.agent, expect)

    def test_a_reload_refuses_addresses_that_the_ports_need(self):
        self.addCleanup(self.agent.write, "agent.json", self.agent.config)
        running = self.agent.config["dataplane"]
        for binding, port, text in (
                ({"address": "10.99.0.255"}, {}, "broadcast"),
                ({"address": "10.99.0.9"}, {"gateway": "10.99.0.9"}, "a port's gateway"),
                ({"address": "10.99.0.9", "service_id": "a"}, {}, "needs a node"),
                ({"address": "10.99.0.2"}, {"addresses": ["10.99.0.3/24"], "queues": 2}, "belongs to a port")):
            self.agent.write("agent.json", {**self.agent.config, "dataplane": {
                **running, "ports": [{**running["ports"][0], **port}], "reflect": [{**BINDING, **binding}]}})
            self.assertIn(text, self.agent.request("PUT", "/v1/agent/reload")[1] or "")
        self.assertEqual(self.exchange(ADDRESSES[0], HTTP, REQUEST), OK)

    def test_a_reload_binds_and_announces_an_address_and_breaks_no_connection(self):
        self.agent.config["dataplane"]["reflect"].insert(0, {**BINDING, "address": "10.99.0.81", "node": "other"})
        self.agent.write("agent.json", self.agent.config)
        with Wire("wire0") as wire, socket.create_connection((ADDRESSES[0], HTTP), PATIENCE_S) as connection:
            self.agent.put("/v1/agent/reload")
            self.assertIn(arp_announcement("10.99.0.81", AGENT_MAC), wire.received(PATIENCE_S))
            connection.sendall(REQUEST)
            self.assertEqual(read_all(connection), OK)
        self.assertEqual(self.exchange("10.99.0.81", AGENT), b"down ready\n")


if __name__ == "__main__":
    need_root_or_skip()
    main()
