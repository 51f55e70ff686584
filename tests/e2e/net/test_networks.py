#!/usr/bin/env python3
"""VLANs, reloads and bonds against Open vSwitch; jumbo frames on each kind of port."""
import copy
import http.client
import signal
import socket
import struct
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from bridge import forwarder
from frames import QUESTION, Wire, arp_announcement, ethernet, ipv4, udp
from namespaces import (AGENT_IP, AGENT_MAC, PATIENCE_S, Namespace, PortAgent, need_root_or_skip, raise_client)
from heartbeats import enrol, status_of
from lictor_e2e import TestCase, eventually, main
from switch import Switch, await_echo, cable, network, succeeds
from upgrading import installed, upgrade

WEB = "192.0.2.7"


def dig(agent, server, *options, name="web"):
    return agent.dig(f"{name}.service.consul", "A", *options, server=server).data


class Trunk(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.there = cls.enterClassContext(Namespace("lictor-trunk-a"))
        cls.client = cls.enterClassContext(Namespace("lictor-trunk-c"))
        cls.agent = PortAgent(cls.there, "net_tap0,iface=wire0", addresses=["10.0.0.2/24"], vlans=[
            network(n, gateway=f"10.{n}.0.1", gateway6=f"fd00:{n}::1") for n in (10, 20)])
        cls.agent.config["addresses"] = {"beat": "127.0.0.1", "dns": "0.0.0.0 ::"}
        cls.agent.config["dataplane"]["reflect"] = [{"address": "10.10.0.80", "service": "web", "vlan": 10}]
        cls.enterClassContext(installed(cls.agent))
        cls.agent.register("web", Address=WEB)
        cls.there.ip("link", "set", "wire0", "netns", cls.client.name)
        raise_client(cls.client, "wire0")
        cls.client.ip("link", "set", "wire0", "mtu", "9000")
        switch = cls.enterClassContext(Switch(cls.client))
        switch.vsctl("add-port br0 wire0")
        for vlan in (0, 10, 20, 30):
            switch.add_host(vlan)
            cls.client.ip("link", "set", f"v{vlan}", "mtu", "1500")
        await_echo(cls.client, "10.10.0.2")

    def setUp(self):
        self.config = copy.deepcopy(self.agent.config)
        self.port = self.config["dataplane"]["ports"][0]
        self.addCleanup(self.restore)

    def restore(self):
        self.assertIsNone(self.reload(self.agent.config))
        self.assertTrue(eventually(lambda: "lictor0.30" not in self.there.ip("link") and
                                   "via fd00:20::1 dev lictor0.20" in self.there.ip("-6", "route")))

    def reload(self, config=None):
        """The error, or None."""
        self.agent.write("agent.json", config or self.config)
        return self.agent.request("PUT", "/v1/agent/reload")[1] or None

    def expect_check(self, status, output=""):
        def check():
            return self.agent.get("/v1/agent/checks")[1]["probe"]
        self.assertTrue(eventually(lambda: check()["Status"] == status and output in check()["Output"]), check())

    def add_check(self, **target):
        self.agent.put("/v1/agent/check/register",
                       {"Name": "probe", "Prober": "dataplane", "Interval": "50ms", **target})
        self.addCleanup(self.agent.put, "/v1/agent/check/deregister/probe")

    def test_each_network_answers_over_udp_and_tcp(self):
        with self.client.entered():
            for server in ("10.0.0.2", "10.10.0.2", "10.20.0.2", "fd00:10::2", "fd00:20::2"):
                for transport in ("+notcp", "+tcp"):
                    self.assertEqual(dig(self.agent, server, transport), [WEB], (server, transport))
            self.assertEqual(self.agent.dig("none.query.consul", server="10.20.0.2").status, "NXDOMAIN")

    def test_replies_leave_by_the_gateway_of_their_vlan(self):
        for vlan in (10, 20):
            for far, prefix in (("198.51.100.1", f"10.{vlan}.0."), ("2001:db8::1", f"fd00:{vlan}::")):
                self.assertIn(f"via {prefix}1 dev lictor0.{vlan}",
                              self.there.ip("route", "get", far, "from", prefix + "2"))

    def test_stray_frames_are_counted_by_reason(self):
        def query(tags, to="10.10.0.2", padding=0, **header):
            datagram = udp(self.agent.dns_port, QUESTION + bytes(padding), "10.10.0.1", to)
            frame = ethernet(ipv4(datagram, "10.10.0.1", to, **header), 0x0800)
            return frame[:12] + b"".join(struct.pack(">HH", 0x8100, tag) for tag in tags) + frame[12:]
        with self.client.entered():
            wire = self.enterContext(Wire("wire0"))
        for reason, frame in (("unknown_vlan", query([11])), ("double_tag", query([10, 10])),
                              ("not_for_us", query([20])), ("not_for_us", query([20], "10.10.0.80")),
                              ("fragment", query([10], fragment=0x2000)),
                              ("oversized", query([10], padding=1500)), ("oversized", query([10], padding=8000))):
            before = self.agent.counters("frame_dropped").get(reason, 0)
            wire.send(frame)
            self.assertTrue(eventually(lambda: self.agent.counters("frame_dropped").get(reason, 0) > before), reason)

    def test_heartbeats_probes_and_bound_addresses_are_tagged(self):
        await_echo(self.client, "10.10.0.80")
        sender = enrol(self.agent, "db")
        self.assertIn("10.20.0.2", sender.grant["Addresses"])
        with self.client.entered():
            sender.beat(address="10.20.0.2")
            self.enterContext(socket.create_server(("10.20.0.1", 8000)))
        self.assertTrue(eventually(lambda: status_of(self.agent, "db") == "passing"))
        self.add_check(TCP="10.20.0.1:8000")
        self.expect_check("passing")

    def test_a_vlan_comes_and_goes_with_its_probes(self):
        with self.client.entered():
            wire = self.enterContext(Wire("v30"))
        self.port["vlans"].insert(0, network(30))
        self.agent.write("agent.json", self.config)
        self.agent.signal(signal.SIGHUP)
        self.assertIn(arp_announcement("10.30.0.2", AGENT_MAC), (f[:42] for f in wire.received(PATIENCE_S)))
        self.add_check(ICMP="10.30.0.1")
        self.expect_check("passing")
        self.restore()
        self.expect_check("critical", "cannot probe")
        self.assertNotIn("10.30.0.2", self.there.ip("rule"))
        self.assertIsNone(self.reload())
        self.expect_check("passing")

    def test_reloads_lose_no_query_and_no_connection(self):
        with self.client.entered():
            asker = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
            connection = self.enterContext(closing(http.client.HTTPConnection("10.10.0.2", self.agent.http_port, PATIENCE_S)))
            connection.connect()
        asker.settimeout(PATIENCE_S)
        is_done = False

        def ask():
            while not is_done:
                asker.sendto(QUESTION, ("10.10.0.2", self.agent.dns_port))
                self.assertIn(socket.inet_aton(WEB), asker.recv(512))
        with ThreadPoolExecutor() as pool:
            asking = pool.submit(ask)
            try:
                for host in range(3, 7):
                    self.port["vlans"] = [network(20 + host % 2 * 10),
                                          network(10, addresses=[f"10.10.0.{host}/24", "10.10.0.2/24"])]
                    self.config["dataplane"]["limits"] = {"client_rate": 100000 * host}
                    self.assertIsNone(self.reload())
                    await_echo(self.client, f"10.10.0.{host}")
            finally:
                is_done = True
            asking.result()
        connection.request("GET", "/v1/status/leader")
        self.assertEqual(connection.getresponse().status, 200)
        self.assertTrue(eventually(lambda: "10.10.0.5" not in self.there.ip("address")))
        self.assertFalse(succeeds(self.client, "ping", "-c1", "-W0.1", "10.10.0.5"))

    def test_a_bad_reload_changes_nothing(self):
        self.config["dataplane"]["deny"] = ["10.0.0.0/8"]
        stray_check = {"name": "far", "icmp": "10.77.0.1", "prober": "dataplane", "interval": "1s"}
        for vlan, checks, text in ((network(10), [], "listed twice"), (network(30, id=4095), [], "between 1 and 4094"),
                                   (network(30, gateway="10.31.0.1"), [], "inside one of the prefixes"),
                                   (network(30, mtu=9000), [], "above the port's"),
                                   (network(10, id=30), [], "shares an address"),
                                   (network(30), [stray_check], "cannot probe")):
            self.port["vlans"], self.config["checks"] = [network(10), vlan], checks
            self.assertIn(text, self.reload() or "")
        with self.client.entered():
            self.assertEqual([dig(self.agent, "10.20.0.2", way) for way in ("+notcp", "+tcp")], [[WEB]] * 2)

    def test_a_change_that_needs_a_restart_is_logged(self):
        self.port.update(mtu=9000, vlans=[network(10)])
        self.assertIsNone(self.reload())
        self.assertLogged("needs a restart", self.agent)
        await_echo(self.client, "10.20.0.2")

    def test_upgrades_keep_interfaces_and_change_their_routes(self):
        index = self.there.run("cat", "/sys/class/net/lictor0.10/ifindex")
        self.port["vlans"] = [network(10, gateway="10.10.0.9")]
        self.agent.write("agent.json", self.config)
        upgrade(self.agent)
        self.assertTrue(eventually(lambda: "via 10.10.0.9" in self.there.ip("route")))
        self.assertNotIn("10.20.0.2", self.there.ip("rule"))
        self.assertEqual(self.there.run("cat", "/sys/class/net/lictor0.10/ifindex"), index)
        with self.client.entered():
            self.assertEqual(dig(self.agent, "10.10.0.2", "+tcp"), [WEB])

    def test_a_deleted_interface_returns(self):
        self.there.ip("link", "delete", "lictor0.20")
        await_echo(self.there, "10.20.0.1", "-I", "lictor0.20")


class Bond(TestCase):
    def start(self, mode, switch_ports):
        self.there = self.enterContext(Namespace("lictor-bond-a"))
        self.client = self.enterContext(Namespace("lictor-bond-c"))
        for name in ("m0", "m1"):
            cable(self.there, self.client, name)
        self.switch = self.enterContext(Switch(self.client))
        self.switch.vsctl(switch_ports)
        self.switch.add_host(10)
        self.agent = self.enterContext(PortAgent(
            self.there, "net_bonding0", vlan=10, addresses=["10.10.0.2/24"],
            bond={"mode": mode, "members": [f"net_af_packet{n},iface=m{n}" for n in (0, 1)]}))
        self.agent.register("web", Address=WEB)

    def expect(self, *active):
        def members():
            return tuple(self.agent.counters("bond_member_active", by="member").values())
        self.assertTrue(eventually(lambda: members() == active, PATIENCE_S), members())
        if any(active):
            await_echo(self.client, "10.10.0.2")
            with self.client.entered():
                self.assertTrue(eventually(lambda: dig(self.agent, "10.10.0.2", "+tcp", "+time=2") == [WEB]))

    def test_lacp_is_negotiated_by_an_idle_lcore_and_survives_a_member(self):
        self.start("lacp", "add-bond br0 bond0 m0 m1 lacp=active bond_mode=balance-tcp other_config:lacp-time=fast")
        self.expect(1, 1)

        def received():
            return [line for line in self.switch.run("ovs-appctl", "lacp/show-stats").splitlines() if "RX PDUs" in line]
        self.client.ip("link", "set", "m0", "down")
        self.expect(0, 1)
        before = received()
        self.assertTrue(eventually(lambda: received() != before))

    def test_the_backup_takes_over_and_members_return(self):
        self.start("active-backup", "add-port br0 m0 -- add-port br0 m1")
        self.expect(1, 0)
        for name, state, active in (("m0", "down", (0, 1)), ("m1", "down", (0, 0)), ("m0", "up", (1, 0))):
            self.client.ip("link", "set", name, state)
            self.expect(*active)


class Jumbo(TestCase):
    def check(self, device, peer=None, mtu=9000):
        there = self.enterContext(Namespace("lictor-jumbo-a"))
        client = self.enterContext(Namespace("lictor-jumbo-c"))
        agent = PortAgent(there, "", mtu=mtu)
        agent.config["dataplane"]["ports"][0]["device"] = device.format(agent.folder)
        agent.config["node_meta"] = {f"key{n}": "x" * 200 for n in range(mtu // 300)}
        wires = self.enterContext(Namespace("lictor-jumbo-w")) if peer else there
        if "net_tap" not in device:
            cable(wires, client, "wire0", mtu)
        self.enterContext(agent)
        if "net_tap" in device:
            there.ip("link", "set", "wire0", "netns", client.name)
        if peer:
            self.enterContext(forwarder(wires, peer.format(agent.folder), "net_pcap0,iface=wire0",
                                        f"{agent.folder}/testpmd.log"))
        raise_client(client, "wire0")
        await_echo(client, AGENT_IP, "-Mdo", f"-s{mtu - 28}")
        await_echo(there, "10.99.0.1", "-Mdo", f"-s{mtu - 28}")
        name = agent.get("/v1/agent/self")[1]["Config"]["NodeName"] + ".node.consul"
        with client.entered():
            self.assertTrue(eventually(lambda: len(agent.dig(
                name, "TXT", f"+bufsize={mtu}", "+ignore", server=AGENT_IP).data) >= mtu // 300))

    def test_tap(self):
        self.check("net_tap0,iface=wire0")

    def test_af_packet(self):
        self.check("net_af_packet0,iface=wire0")

    def test_vhost_user(self):
        self.check("net_vhost0,iface={}/s", "net_virtio_user0,path={}/s")

    def test_memif(self):
        # With buffers as large as its mbufs, DPDK 24.11's net_memif overruns them with net_pcap's longer segments.
        self.check("net_memif0,role=server,socket-abstract=no,socket={}/s",
                   "net_memif0,bsize=1024,socket-abstract=no,socket={}/s")


if __name__ == "__main__":
    need_root_or_skip()
    main()
