#!/usr/bin/env python3
"""A net_virtio_user port before a vhost-user server, and a net_memif port; testpmd has the others."""
import os
import signal
import socket
from contextlib import ExitStack

from bridge import bridge
from namespaces import AGENT_MAC, CLIENT_MAC, PATIENCE_S, Namespace, PortAgent, \
    need_root_or_skip, raise_client, wait_for_wire
from lictor_e2e import TestCase, eventually, main
from wire_tests import BasicWireTests


class Memif(BasicWireTests, TestCase):
    """Served by our own driver. The client's buffers are small, so that long frames take several."""

    @classmethod
    def setUpClass(cls):
        with ExitStack() as stack:
            there = stack.enter_context(Namespace("lictor-memif-a"))
            cls.client = stack.enter_context(Namespace("lictor-memif-c"))
            cls.interface = "client0"
            agent = PortAgent(there, "")
            memif = f"id=0,socket={agent.folder}/memif.sock,socket-abstract=no"
            agent.config["dataplane"]["ports"][0]["device"] = \
                f"net_memif0,role=server,{memif},mac={AGENT_MAC}"
            cls.agent = stack.enter_context(agent)
            stack.enter_context(bridge(
                cls.client, f"net_memif0,role=client,{memif},bsize=256,mac={CLIENT_MAC}",
                os.path.join(agent.folder, "testpmd.log")))
            raise_client(cls.client, "client0")
            wait_for_wire(cls.client)
            cls.addClassCleanup(stack.pop_all().close)

    def test_the_driver_is_ours(self):
        self.assertLogged("driver=lictor_memif", self.agent)


class MemifSharedSocket(TestCase):
    def test_two_ports_may_listen_on_one_socket(self):
        with Namespace("lictor-memifs-a") as there, Namespace("lictor-memifs-c") as client:
            agent = PortAgent(there, "")
            memif = f"socket={agent.folder}/memif.sock,socket-abstract=no"
            ports = agent.config["dataplane"]["ports"]
            ports[0]["device"] = f"net_memif1,role=server,id=1,{memif},mac={AGENT_MAC}"
            ports.insert(0, {"device": f"net_memif0,role=server,id=0,{memif}", "addresses": ["10.97.0.2/24"]})
            with agent, bridge(client, f"net_memif0,role=client,id=1,{memif},mac={CLIENT_MAC}",
                               os.path.join(agent.folder, "testpmd.log")):
                raise_client(client, "client0")
                wait_for_wire(client)
                self.assertLogged("driver=net_memif", agent)


class LongDeviceString(TestCase):
    """Longer than the 128 bytes that some releases of DPDK allow a hot-plugged device."""

    def test_the_port_answers_and_is_opened_anew(self):
        with Namespace("lictor-long-a") as there, Namespace("lictor-long-c") as client, ExitStack() as stack:
            agent = PortAgent(there, "")
            path = os.path.join(agent.folder, "vhost.sock")
            # The socket comes last, so that a string cut short finds no peer.
            device = ("net_virtio_user0,queues=1,queue_size=256,mrg_rxbuf=1,in_order=0,packed_vq=0,vectorized=0,"
                      f"server=0,cq=0,speed=10000,mac={AGENT_MAC},path={path}")
            self.assertGreater(device.index("path="), 128)
            agent.config["dataplane"]["ports"][0]["device"] = device
            for opening in range(2):
                with bridge(client, f"net_vhost0,iface={path},queues=1", os.path.join(agent.folder, "testpmd.log")):
                    self.assertTrue(eventually(lambda: os.path.exists(path), PATIENCE_S))
                    raise_client(client, "client0")
                    if opening == 0:
                        stack.enter_context(agent)
                    wait_for_wire(client)
            self.assertLogged("Opened port anew", agent)

    def test_a_device_that_the_driver_refuses_is_an_error(self):
        with Namespace("lictor-long") as there:
            agent = PortAgent(there, "net_virtio_user0,path=/dev/null," + "unknown" * 20 + "=1")
            self.addCleanup(agent.clean)
            self.addCleanup(agent.kill)
            agent.launch()
            self.assertEqual(agent.wait(), 1, agent.log())
            self.assertIn("no such device", agent.log())


class VirtioUser(BasicWireTests, TestCase):
    @classmethod
    def setUpClass(cls):
        with ExitStack() as stack:
            there = stack.enter_context(Namespace("lictor-virtio-a"))
            cls.client = stack.enter_context(Namespace("lictor-virtio-c"))
            cls.interface = "client0"
            agent = PortAgent(there, "")
            cls.socket_path = os.path.join(agent.folder, "vhost.sock")
            agent.config["dataplane"]["ports"][0]["device"] = \
                f"net_virtio_user0,path={cls.socket_path},queues=1"
            cls.bridges = stack.enter_context(ExitStack())
            cls.connect(agent.folder)
            cls.agent = stack.enter_context(agent)
            wait_for_wire(cls.client)
            cls.addClassCleanup(stack.pop_all().close)

    @classmethod
    def connect(cls, folder):
        cls.bridges.enter_context(bridge(
            cls.client, f"net_vhost0,iface={cls.socket_path},queues=1",
            os.path.join(folder, "testpmd.log")))
        assert eventually(lambda: os.path.exists(cls.socket_path), PATIENCE_S), \
            "testpmd made no socket"
        raise_client(cls.client, "client0")

    def test_the_server_may_go_and_come_back(self):
        self.bridges.close()
        self.assertTrue(eventually(lambda: "Port is down: port=net_virtio_user0" in self.agent.log()))
        self.connect(self.agent.folder)
        wait_for_wire(self.client)
        self.assertTrue(eventually(lambda: "Opened port anew" in self.agent.log()))


class HungServer(TestCase):
    """One that takes connections and never says a word."""

    def test_the_agent_that_waits_for_it_ends_when_told(self):
        with Namespace("lictor-hung") as there, socket.socket(socket.AF_UNIX) as server:
            agent = PortAgent(there, "")
            self.addCleanup(agent.clean)
            self.addCleanup(agent.kill)
            path = os.path.join(agent.folder, "vhost.sock")
            server.bind(path)
            server.listen()
            server.settimeout(PATIENCE_S)
            agent.config["dataplane"]["ports"][0]["device"] = \
                f"net_virtio_user0,path={path},queues=1"
            agent.launch()
            with server.accept()[0]:
                agent.signal(signal.SIGTERM)
                self.assertEqual(agent.wait(), 1, agent.log())


class VirtioUserServer(TestCase):
    """The agent owns the socket and needs no peer to start, nor to end."""

    def test_peers_may_come_late_and_go(self):
        with ExitStack() as stack:
            there = stack.enter_context(Namespace("lictor-server-a"))
            client = stack.enter_context(Namespace("lictor-server-c"))
            agent = PortAgent(there, "")
            path = os.path.join(agent.folder, "vhost.sock")
            agent.config["dataplane"]["ports"][0]["device"] = \
                f"net_virtio_user0,path={path},server=1,queues=1"
            stack.enter_context(agent)
            for _ in range(2):
                with bridge(client, f"net_vhost0,iface={path},client=1,queues=1",
                            os.path.join(agent.folder, "testpmd.log")):
                    raise_client(client, "client0")
                    wait_for_wire(client)


if __name__ == "__main__":
    need_root_or_skip()
    main()
