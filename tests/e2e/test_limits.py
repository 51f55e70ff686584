#!/usr/bin/env python3
"""The block `limits` at every door of a server, and the bound on gRPC streams that are reset."""
import contextlib
import http.client
import signal
import struct

from consul_rpc import Connection, Plain
from lictor_e2e import PATIENCE_S, Agent, TestCase, eventually, main

HEADERS, RST_STREAM, SETTINGS, WINDOW_UPDATE = 1, 3, 4, 8
END_STREAM, END_HEADERS = 1, 4
PATH = b"/subscribe.StateChangeSubscription/Subscribe"
# HPACK: POST, http, then the authority, the path and the content type as literals.
FIELDS = b"\x83\x86\x01\x01x\x04" + bytes([len(PATH)]) + PATH + b"\x0f\x10\x10application/grpc"


def frame(kind, flags, stream, data=b""):
    return len(data).to_bytes(3, "big") + struct.pack("!BBI", kind, flags, stream) + data


GRPC = b"\10PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0)


def limit(agent, **limits):
    agent.write("agent.json", {**agent.config, "limits": limits})
    agent.put("/v1/agent/reload")


class Limits(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Agent({"leave_on_terminate": False}))
        ports = cls.server.config["ports"]
        cls.port = ports["server"]
        cls.client = cls.enterClassContext(Agent(
            {"server": False, "bootstrap": False, "node_name": "client", "leave_on_terminate": False,
             "retry_join": [f"127.0.0.1:{ports['serf_lan']}"]}))

    def setUp(self):
        limit(self.server)
        limit(self.client)
        self.assertTrue(eventually(lambda: self.client.get("/v1/catalog/nodes")[0] == 200))

    def test_rates_hold_at_every_door(self):
        for _ in range(3):
            self.server.get("/v1/catalog/nodes")  # so that the answer is kept
        limit(self.server, request_limits={"mode": "enforcing", "read_rate": 0, "write_rate": 0})
        for agent in (self.server, self.client):
            self.assertEqual(agent.get("/v1/catalog/nodes")[0], 429)
            self.assertEqual(agent.request("PUT", "/v1/kv/k")[0], 503)
            self.assertEqual(agent.get("/v1/status/peers")[0], 200)
        with Plain(self.port) as rpc:
            self.assertIn("different server", str(rpc.ask("KVS.Get", {"Key": "k"})))
            self.assertIn("by the leader", str(rpc.ask("KVS.Apply", {})))
            self.assertNotIn("rate limit", str(rpc.ask("Status.Leader", {})))
        with Connection(self.port, GRPC) as grpc:
            grpc.send(frame(HEADERS, END_HEADERS, 1, FIELDS) + frame(0, END_STREAM, 1, bytes(5)))
            while (head := grpc.receive(9))[3] != HEADERS:
                grpc.receive(head[2])
            self.assertIn(b"\x018", grpc.receive(head[2]), "RESOURCE_EXHAUSTED")
        self.assertLogged("RPC exceeded allowed rate limit", self.server)

    def test_one_address_does_not_use_up_the_rate_of_another(self):
        def status(source):
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.http_port, PATIENCE_S,
                                                               (source, 0))) as connection:
                connection.request("GET", "/v1/catalog/nodes")
                return connection.getresponse().status
        limit(self.server, request_limits={"mode": "enforcing", "read_rate_per_client": 1})
        self.assertTrue(eventually(lambda: status("127.0.0.2") == 429, pause_s=0))
        self.assertEqual([status("127.0.0.3") for _ in range(10)], [200] * 10)

    def test_connections_of_one_address_are_limited_by_a_reload(self):
        limit(self.server, rpc_max_conns_per_client=1)
        with Connection(self.port, b"R") as beside_the_clients:
            self.assertTrue(beside_the_clients.is_closed())

    def test_a_client_gives_up_on_a_silent_server_but_not_on_a_wait(self):
        limit(self.client, rpc_client_timeout="200ms")
        self.assertTrue(eventually(lambda: self.client.get("/v1/kv/none?index=999999&wait=500ms")[0] == 404))

        def times_out():
            self.client.get("/v1/kv/none")
            self.server.signal(signal.SIGSTOP)
            try:
                return self.client.get("/v1/kv/none") == (500, "rpc error making call: i/o deadline reached")
            finally:
                self.server.signal(signal.SIGCONT)
        self.assertTrue(eventually(times_out))

    def test_streams_reset_in_a_loop_end_their_connection(self):
        # The second overflows the stream's window, which makes the server reset it.
        for kind, value in ((RST_STREAM, 8), (WINDOW_UPDATE, 2**31 - 1)):
            with Connection(self.port, GRPC) as grpc:
                with contextlib.suppress(ConnectionError):
                    for first in range(1, 120_000, 1000):
                        grpc.send(b"".join(frame(HEADERS, END_HEADERS, stream, FIELDS) +
                                           frame(kind, 0, stream, struct.pack("!I", value))
                                           for stream in range(first, first + 1000, 2)))
                        if kind == WINDOW_UPDATE:
                            grpc.socket.recv(1 << 20)
                self.assertTrue(grpc.is_closed())


if __name__ == "__main__":
    main()
