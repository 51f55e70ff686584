#!/usr/bin/env python3
"""The driver "auto" on a veth pair that stays the kernel's: AF_XDP beside sockets, or sockets alone."""
import signal
import socket
import struct
from contextlib import ExitStack, contextmanager

from frames import CLIENT_PORT, QUESTION, Wire, ethernet, ipv4, ipv6, query4, query6, udp
from namespaces import (AGENT_IP, AGENT_IP6, AGENT_MAC, CLIENT_IP, CLIENT_IP6, PATIENCE_S, Namespace,
                        NamespaceAgent, need_root_or_skip, raise_client, run, wait_for_wire)
from capturing import Capture
from lictor_e2e import TestCase, eventually, main

BOTH = (AGENT_IP, AGENT_IP6)
UDP_SEGMENT = 103
WEB_ADDRESS = socket.inet_aton("192.0.2.7")
EDNS_8192 = b"\0" + struct.pack(">HHIH", 41, 8192, 0, 0)


def question(name, kind=1):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack(">6H", 7, 0x100, 1, 0, 0, 1) + labels + struct.pack(">BHH", 0, kind, 1) + \
        EDNS_8192


def udp_socket(namespace, address):
    with namespace.entered():
        made = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET,
                             socket.SOCK_DGRAM)
    made.settimeout(PATIENCE_S)
    return made


class Scene:
    """Two namespaces joined by a veth pair, and agents in one of them."""

    def __init__(self, stack, queues=1):
        self.stack = stack
        self.there = stack.enter_context(Namespace("lictor-auto-a"))
        self.client = stack.enter_context(Namespace("lictor-auto-c"))
        self.agent = None
        self.lay_wire(queues)

    def lay_wire(self, queues=1):
        counts = ("numrxqueues", str(queues), "numtxqueues", str(queues))
        self.there.ip("link", "add", "wire0", "address", AGENT_MAC, *counts, "type", "veth",
                      "peer", "name", "wire0", *counts, "netns", self.client.name)
        self.there.ip("link", "set", "wire0", "up")
        self.there.ip("address", "add", AGENT_IP + "/24", "dev", "wire0")
        self.there.ip("address", "add", AGENT_IP6 + "/64", "dev", "wire0", "nodad")
        raise_client(self.client, "wire0")
        # As a veth comes: checksums are left unfinished.
        self.client.run("ethtool", "-K", "wire0", "tx", "on")
        wait_for_wire(self.client)

    def start(self, addresses="::", wrapper=(), workers=1, **config):
        self.agent = self.stack.enter_context(NamespaceAgent(self.there, {
            "addresses": {"dns": addresses}, "service": {"name": "web", "address": "192.0.2.7"},
            "dataplane": {"driver": "auto", "socket_workers": workers}, **config}, wrapper))
        self.await_answer(QUESTION, WEB_ADDRESS, AGENT_IP if AGENT_IP in addresses else "127.0.0.1")
        return self.agent

    def await_answer(self, message, part, server=AGENT_IP):
        assert eventually(lambda: part in self.ask(message, server, self.there))

    def connect(self, server=AGENT_IP, namespace=None):
        made = udp_socket(namespace or self.client, server)
        made.connect((server, self.agent.dns_port))
        return made

    def ask(self, message=QUESTION, server=AGENT_IP, namespace=None):
        with self.connect(server, namespace) as asker:
            asker.send(message)
            return asker.recv(65535)

    def try_to_ask(self, message=QUESTION, server=AGENT_IP):
        """The answer, or nothing while the wire is changing."""
        with self.connect(server) as asker:
            asker.settimeout(0.5)
            try:
                asker.send(message)
                return asker.recv(65535)
            except OSError:
                return b""

    def inject(self, *frames):
        with self.client.entered(), Wire("wire0") as wire:
            for frame in frames:
                wire.send(frame)

    def by_xdp(self, counter="answered"):
        """What each AF_XDP worker counted. Answers are counted before they are sent."""
        return [count for worker, count in self.agent.counters(counter, "worker").items()
                if worker.startswith("xdp wire0")]

    def answers_by_xdp(self, server=AGENT_IP):
        before = self.by_xdp()
        return WEB_ADDRESS in self.try_to_ask(server=server) and self.by_xdp() != before

    def has_program(self):
        return "prog/xdp" in self.there.ip("link", "show", "wire0")

    def add_texts(self, node, count):
        """A question whose answer has so many TXT records of some 220 bytes."""
        self.agent.put("/v1/catalog/register", {
            "Node": node, "Address": "192.0.2.8",
            "NodeMeta": {f"key{i}": "x" * 200 for i in range(count)}})
        message = question(f"{node}.node.consul", 16)
        self.await_answer(message, b"key0")
        return message


class Serving(TestCase):
    """One agent with two workers on four queues."""

    @classmethod
    def setUpClass(cls):
        stack = ExitStack()
        cls.addClassCleanup(stack.close)
        cls.scene = Scene(stack, queues=4)
        cls.recursor = stack.enter_context(udp_socket(cls.scene.there, "127.0.0.1"))
        cls.recursor.bind(("127.0.0.1", 53))
        cls.scene.there.ip("address", "add", "10.99.0.3/24", "dev", "wire0", "label", "wire0:1")
        cls.agent = cls.scene.start("0.0.0.0 ::", workers=2, recursors=["127.0.0.1"],
                                    dns_config={"recursor_timeout": "60s"})

    @contextmanager
    def counting(self, wanted, counter="answered"):
        before = sum(self.scene.by_xdp(counter))
        yield
        eventually(lambda: sum(self.scene.by_xdp(counter)) >= before + wanted)
        self.assertEqual(sum(self.scene.by_xdp(counter)) - before, wanted)

    def test_a_capture_knows_the_address_that_was_asked(self):
        for server in ("10.99.0.3", AGENT_IP6):
            with self.counting(1), Capture(self.agent, "-count=2", f"server = {server}") as capture:
                for namespace in (self.scene.client, self.scene.there):
                    self.scene.ask(server=server, namespace=namespace)
                self.assertEqual(sorted("xdp" in line for line in capture.finish()), [False, True])

    def test_the_log_names_the_choice(self):
        self.assertLogged("Answering DNS by AF_XDP: interface=wire0 workers=2", self.agent)

    def test_every_queue_answers_as_a_socket_does(self):
        with self.counting(200):
            local = self.scene.ask(namespace=self.scene.there)
            # Each source port is hashed to a queue.
            for server in BOTH * 100:
                self.assertEqual(self.scene.ask(server=server), local)
        self.assertEqual([count > 0 for count in self.scene.by_xdp()], [True, True])

    def test_segmented_questions_are_answered_while_the_rings_wrap(self):
        with self.counting(100 * 50), self.scene.connect() as asker:
            asker.setsockopt(socket.SOL_UDP, UDP_SEGMENT, len(QUESTION))
            for _ in range(100):
                asker.send(b"".join(bytes([i]) + QUESTION[1:] for i in range(50)))
                self.assertCountEqual([asker.recv(512)[0] for _ in range(50)], range(50))

    def test_answers_beyond_the_mtu_come_whole(self):
        message = self.scene.add_texts("large", 20)
        local = self.scene.ask(message, namespace=self.scene.there)
        self.assertGreater(len(local), 4000)
        with self.counting(3):
            for server in (*BOTH, "10.99.0.3"):
                self.assertEqual(sorted(self.scene.ask(message, server)), sorted(local))

    def test_the_slow_path_answers_from_the_address_that_was_asked(self):
        for number, server in enumerate((*BOTH, "10.99.0.3")):
            with self.counting(1, "punted"), self.scene.connect(server) as asker:
                asker.send(question(f"outside{number}.test"))
                asked, origin = self.recursor.recvfrom(512)
                self.recursor.sendto(asked[:2] + b"\x81\x83" + asked[4:], origin)
                self.assertEqual(asker.recv(512)[:4], b"\0\7\x81\x83")

    def test_fragments_and_options_are_left_to_the_kernel(self):
        four = udp(self.agent.dns_port, QUESTION, CLIENT_IP, AGENT_IP)
        six = udp(self.agent.dns_port, QUESTION, CLIENT_IP6, AGENT_IP6)
        with self.counting(0), udp_socket(self.scene.client, "::") as asker:
            asker.bind(("::", CLIENT_PORT))
            self.scene.inject(ethernet(ipv4(four[:24], fragment=0x2000), 0x0800),
                              ethernet(ipv4(four[24:], fragment=3), 0x0800),
                              ethernet(ipv4(four, options=b"\1\1\1\0"), 0x0800),
                              ethernet(ipv6(b"\x11\0\1\4\0\0\0\0" + six, next_header=0), 0x86DD))
            for _ in range(3):
                self.assertIn(WEB_ADDRESS, asker.recv(512))

    def test_bad_frames_are_counted_and_good_ones_answered(self):
        port = self.agent.dns_port
        bad = [query4(port, spoil=1), query4(port, length=100), query4(port, source="127.0.0.1"),
               query4(port, source_port=0), query6(port, source="::"), query6(port)[:-1]]
        with self.counting(2), self.counting(len(bad), "receive_dropped"):
            self.scene.inject(ethernet(query4(port)[14:], 0x0800, "02:00:00:00:00:77"),
                              *bad, query4(port, source_port=9), query6(port))

    def test_tcp_neighbours_echoes_and_other_programs_go_on(self):
        self.scene.client.ip("neighbour", "flush", "all")
        for server in BOTH:
            self.scene.client.run("ping", "-n", "-c", "1", "-w", "60", "-s", "3000", server)
            with self.scene.client.entered():
                answer = self.agent.dig("web.service.consul", "A", "+tcp", server=server)
            self.assertEqual(answer.data, ["192.0.2.7"])
            with udp_socket(self.scene.there, server) as other, \
                    udp_socket(self.scene.client, server) as sender:
                other.bind((server, 0))
                sender.sendto(QUESTION, other.getsockname())
                self.assertEqual(other.recv(512), QUESTION)

    def test_a_stream_of_full_frames_passes(self):
        data = bytes(range(250)) * 80
        with self.scene.there.entered(), socket.create_server((AGENT_IP, 80)) as server:
            address = server.getsockname()
            with self.scene.client.entered(), socket.create_connection(address, PATIENCE_S) as sender:
                sender.sendall(data)
            with server.accept()[0] as receiver:
                self.assertEqual(receiver.recv(len(data), socket.MSG_WAITALL), data)

    def test_idle_workers_sleep(self):
        def states():
            lines = run("ps", "-L", "-o", "state=,comm=", "-p", str(self.agent.process.pid))
            return [line[0] for line in lines.splitlines() if "xdp" in line or "link-" in line]
        self.assertTrue(eventually(lambda: states() == ["S"] * 3), states())


class Changes(TestCase):
    def setUp(self):
        stack = ExitStack()
        self.addCleanup(stack.close)
        self.scene = Scene(stack)

    def check_sockets_serve(self, reason):
        self.assertLogged("Answering DNS by sockets", self.scene.agent)
        self.assertRegex(self.scene.agent.log(), f"Answering DNS by sockets: .*{reason}")
        self.assertIn(WEB_ADDRESS, self.scene.ask())
        self.assertEqual(self.scene.by_xdp(), [])

    def test_a_killed_agent_leaves_the_interface_to_the_next(self):
        agent = self.scene.start()
        self.assertTrue(self.scene.has_program())
        agent.kill()
        self.assertTrue(eventually(lambda: not self.scene.has_program()))

        def restarted():
            agent.kill()
            agent.start()
            return self.scene.has_program()
        # A starved kernel may free the queue later than an agent waits for it.
        self.assertTrue(eventually(restarted))
        self.assertTrue(eventually(self.scene.answers_by_xdp))

    def test_another_program_is_not_displaced(self):
        first = self.scene.start()
        self.scene.start()
        self.check_sockets_serve("another XDP program")
        self.scene.agent = first
        self.assertTrue(eventually(self.scene.answers_by_xdp))

    def test_sockets_serve_without_rights(self):
        self.scene.start(wrapper=("setpriv", "--bounding-set=-bpf,-sys_admin,-net_admin,-net_raw"))
        self.check_sockets_serve("CAP_BPF")

    def test_the_documented_capabilities_are_enough(self):
        # dac_override is for a build folder of another user's.
        self.scene.start(wrapper=("setpriv", "--bounding-set=-all,+bpf,+net_admin,+net_raw,+ipc_lock,"
                                             "+dac_override"))
        self.assertTrue(eventually(self.scene.answers_by_xdp), self.scene.agent.log())

    def test_addresses_beyond_the_filter_are_answered_too(self):
        self.scene.there.ip("-4", "address", "flush", "dev", "wire0")
        addresses = [f"fd00::1:{i}" for i in range(33)]
        for address in addresses:
            self.scene.there.ip("address", "add", address, "dev", "wire0", "nodad")
        self.scene.start()
        for address in (AGENT_IP6, *addresses):
            self.assertIn(WEB_ADDRESS, self.scene.ask(server=address))
        self.assertEqual(self.scene.by_xdp(), [32])

    def test_sockets_serve_where_the_driver_has_no_xdp(self):
        there = self.scene.there
        there.ip("address", "flush", "dev", "wire0")
        there.ip("link", "add", "bridge0", "up", "address", AGENT_MAC, "type", "bridge")
        there.ip("link", "set", "wire0", "master", "bridge0")
        there.ip("address", "add", AGENT_IP + "/24", "dev", "bridge0")
        wait_for_wire(self.scene.client)
        self.scene.start()
        self.check_sockets_serve("bridge0.*driver has no XDP")

    def test_an_agent_on_loopback_attaches_nothing(self):
        self.assertLogged("no Ethernet interface", self.scene.start("127.0.0.1"))
        self.assertFalse(self.scene.has_program())

    def test_our_port_on_another_address_stays_with_its_program(self):
        agent = self.scene.start(f"{AGENT_IP} {AGENT_IP6}")
        for address, options in (("10.99.0.3", ()), ("fd00::3", ("nodad",))):
            self.scene.there.ip("address", "add", address, "dev", "wire0", *options)
            with udp_socket(self.scene.there, address) as other, \
                    self.scene.connect(address) as sender:
                other.bind((address, agent.dns_port))
                sender.send(QUESTION)
                self.assertEqual(other.recv(512), QUESTION)
        self.assertTrue(eventually(lambda: all(map(self.scene.answers_by_xdp, BOTH))))

    def test_a_stalled_agent_stops_no_other_traffic_and_counts_its_losses(self):
        agent = self.scene.start()

        def overflowed():
            agent.signal(signal.SIGSTOP)
            try:
                self.scene.inject(*[query4(agent.dns_port)] * 5000)
                wait_for_wire(self.scene.client)
            finally:
                agent.signal(signal.SIGCONT)
            return self.scene.by_xdp("receive_dropped") > [0]
        self.assertTrue(eventually(overflowed))
        self.assertTrue(eventually(self.scene.answers_by_xdp))

    def test_the_port_follows_its_interface(self):
        scene = self.scene
        scene.start()
        scene.there.ip("address", "add", "10.99.0.3/24", "dev", "wire0")
        self.assertTrue(eventually(lambda: scene.answers_by_xdp("10.99.0.3")))
        scene.there.ip("address", "flush", "dev", "wire0")
        self.assertTrue(eventually(lambda: not scene.try_to_ask(server="10.99.0.3")))

        scene.there.ip("link", "set", "wire0", "down", "address", "02:00:00:00:00:22")
        scene.there.ip("link", "set", "wire0", "up", "mtu", "1000")
        scene.there.ip("address", "add", AGENT_IP + "/24", "dev", "wire0")
        scene.client.ip("link", "set", "wire0", "mtu", "1000")
        scene.client.ip("neighbour", "flush", "all")
        self.assertTrue(eventually(scene.answers_by_xdp))
        message = scene.add_texts("medium", 5)
        self.assertTrue(eventually(lambda: len(scene.try_to_ask(message)) > 1100))

        scene.there.ip("link", "set", "wire0", "down")
        scene.there.ip("link", "set", "wire0", "netns", scene.client.name, "name", "moved0")
        self.assertTrue(eventually(lambda: "xdp" not in scene.client.ip("link", "show", "moved0")))
        scene.client.ip("link", "delete", "moved0")
        scene.lay_wire()
        self.assertIn(WEB_ADDRESS, scene.ask())


if __name__ == "__main__":
    need_root_or_skip()
    main()
