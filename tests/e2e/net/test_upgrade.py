#!/usr/bin/env python3
"""`lictor upgrade` on each kind of port, before a peer that connects once."""
import os
import socket

from bridge import bridge
from namespaces import AGENT_IP, CLIENT_MAC, Namespace, NamespaceAgent, PortAgent, need_root_or_skip, raise_client, \
    wait_for_wire
from lictor_e2e import PATIENCE_S, TestCase, eventually, main
from test_af_xdp import lay_wire
from upgrading import WEB, asking, install_faulty, installed, question, upgrade


class Ports(TestCase):
    def setUp(self):
        self.there = self.enterContext(Namespace("lictor-upgrade-a"))
        self.client = self.enterContext(Namespace("lictor-upgrade-c"))
        with self.there.entered():
            self.recursor = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        self.recursor.bind(("127.0.0.1", 5353))
        self.recursor.settimeout(PATIENCE_S)

    def start(self, device, **more):
        agent = PortAgent(self.there, device, **more)
        if "memif" in device or "tap" in device:
            del agent.config["dataplane"]["ports"][0]["mac"]
        return self.run_agent(agent)

    def run_agent(self, agent):
        agent.config.update(recursors=["127.0.0.1:5353"], dns_config={"recursor_timeout": "60s"},
                            leave_on_terminate=False)
        return self.enterContext(installed(agent))

    def connect(self, agent, device):
        self.enterContext(bridge(self.client, f"{device},mac={CLIENT_MAC}", os.path.join(agent.folder, "testpmd.log")))
        raise_client(self.client, "client0")

    def interfaces(self):
        return [line.split()[:2] for line in self.there.ip("-oneline", "link").splitlines()]

    def assertLosesNothing(self, agent):
        agent.register("web", Address=WEB)
        wait_for_wire(self.client)
        interfaces = self.interfaces()
        with self.client.entered():
            self.assertTrue(eventually(lambda: agent.dig("web.service.consul", server=AGENT_IP).data))
            self.enterContext(asking(agent, host=AGENT_IP))
            slow = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        slow.settimeout(PATIENCE_S)
        slow.sendto(question("late.test", 7), (AGENT_IP, agent.dns_port))
        asked, asker = self.recursor.recvfrom(512)
        upgrade(agent, after_switch=lambda: self.recursor.sendto(asked[:2] + b"\x81\x80" + asked[4:], asker))
        self.assertEqual(slow.recv(512)[:4], b"\0\7\x81\x80")
        install_faulty(agent, "claim", "die")
        self.assertIn("rolled back", upgrade(agent, status=1))
        self.assertEqual(self.interfaces(), interfaces)
        self.assertEqual(agent.request_through_port(self.client, "GET", "/v1/status/leader")[0], 200)

    def test_vhost_user(self):
        agent = self.start("net_vhost0,iface=wire.sock")
        self.connect(agent, f"net_virtio_user0,path={agent.folder}/wire.sock")
        self.assertLosesNothing(agent)

    def test_memif(self):
        agent = self.start("net_memif0,role=server,socket-abstract=no,socket=wire.sock")
        self.connect(agent, f"net_memif0,role=client,socket-abstract=no,socket={agent.folder}/wire.sock")
        self.assertLosesNothing(agent)

    def test_a_tap_interface_in_another_namespace(self):
        agent = self.start("net_tap0,iface=wire0", queues=2)
        self.there.ip("link", "set", "wire0", "netns", self.client.name)
        raise_client(self.client, "wire0")
        self.assertLosesNothing(agent)

    def test_af_xdp_beside_sockets(self):
        lay_wire(self.there, self.client)
        self.there.ip("address", "add", AGENT_IP + "/24", "dev", "wire0")
        config = {"client_addr": "0.0.0.0", "dataplane": {"driver": "auto"}}
        agent = self.run_agent(NamespaceAgent(self.there, config))
        self.assertLosesNothing(agent)
        self.assertTrue(eventually(lambda: agent.counters("received", by="worker")["xdp wire0 #0"]))

    def test_devices_that_are_opened_anew(self):
        lay_wire(self.there, self.client)
        for device in ("net_af_packet0,iface=wire0", "net_af_xdp0,iface=wire0"):
            with self.subTest(device), PortAgent(self.there, device) as agent:
                upgrade(agent)
                wait_for_wire(self.client)


if __name__ == "__main__":
    need_root_or_skip()
    main()
