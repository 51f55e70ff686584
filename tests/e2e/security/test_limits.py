#!/usr/bin/env python3
"""The block `limits` at every door of a server, and the fixed bounds on connections and gRPC streams."""
import contextlib
import http.client
import resource
import signal
import struct

from certificates import SERVER, SecureAgent, context
from consul_rpc import Connection, Plain, call
from lictor_e2e import PATIENCE_S, Agent, TestCase, eventually, free_port, main

HEADERS, RST_STREAM, SETTINGS, PING, WINDOW_UPDATE = 1, 3, 4, 6, 8
END_STREAM, END_HEADERS = 1, 4
PATH = b"/subscribe.StateChangeSubscription/Subscribe"
# HPACK: POST, http, then the authority, the path and the content type as literals.
FIELDS = b"\x83\x86\x01\x01x\x04" + bytes([len(PATH)]) + PATH + b"\x0f\x10\x10application/grpc"


def frame(kind, flags, stream, data=b""):
    return len(data).to_bytes(3, "big") + struct.pack("!BBI", kind, flags, stream) + data


GRPC = b"\10PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0)


def next_frame(connection, *kinds):
    """The kind and the data of the next frame of one of these kinds."""
    while True:
        head = connection.receive(9)
        data = connection.receive(int.from_bytes(head[:3], "big"))
        if head[3] in kinds:
            return head[3], data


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
             "performance": {"rpc_hold_timeout": "200ms"}, "retry_join": [f"127.0.0.1:{ports['serf_lan']}"]}))

    def setUp(self):
        limit(self.server)
        limit(self.client)
        self.assertTrue(eventually(lambda: self.client.get("/v1/catalog/nodes")[0] == 200))

    def test_writes_without_a_valid_token_leave_the_rate_to_those_with_one(self):
        acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": "root", "agent": "root"}}
        rates = {"mode": "enforcing", "write_rate": 1, "write_rate_per_client": 1}
        with Agent({"acl": acl, "limits": {"request_limits": rates}}) as agent:
            statuses = [agent.request("PUT", "/v1/kv/a" + token, 1)[0] for token in ("", "?token=invented") * 20]
            self.assertEqual(set(statuses), {403, 503})
            self.assertEqual([agent.request("PUT", "/v1/kv/a?token=root", 1)[0] for _ in range(5)], [200] * 5)

    def test_rates_hold_at_every_door(self):
        for _ in range(3):
            self.server.get("/v1/catalog/nodes")  # so that the answer is kept
        limit(self.server, request_limits={"mode": "enforcing", "read_rate": 0, "write_rate": 0})
        for agent in (self.server, self.client):
            # A client answers other reads of the catalog from its copy.
            self.assertEqual(agent.get("/v1/catalog/nodes" + "?consistent" * (agent is self.client))[0], 429)
            self.assertEqual(agent.request("PUT", "/v1/kv/k")[0], 503)
            self.assertEqual(agent.get("/v1/status/peers")[0], 200)
        with Plain(self.port) as rpc:
            self.assertIn("different server", str(rpc.ask("KVS.Get", {"Key": "k"})))
            self.assertIn("by the leader", str(rpc.ask("KVS.Apply", {})))
            self.assertNotIn("rate limit", str(rpc.ask("Status.Leader", {})))
        with Connection(self.port, GRPC) as grpc:
            grpc.send(frame(HEADERS, END_HEADERS, 1, FIELDS) + frame(0, END_STREAM, 1, bytes(5)))
            self.assertIn(b"\x018", next_frame(grpc, HEADERS)[1], "RESOURCE_EXHAUSTED")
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


class Pools(TestCase):
    """Without a token or a certificate, nobody can take all of what others need."""

    def setUp(self):
        self.agent = SecureAgent({"tls": SERVER.strict()})
        self.grpc = self.agent.ports["grpc"] = free_port()
        self.enterContext(self.agent)

    def connect(self, source):
        return self.enterContext(Connection(self.grpc, GRPC[1:], source=source))

    def is_answered(self, connection):
        connection.send(frame(HEADERS, END_HEADERS | END_STREAM, 1, FIELDS))
        return next_frame(connection, HEADERS, RST_STREAM)[0] == HEADERS

    def test_one_address_gets_half_of_the_grpc_connections(self):
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        for _ in range(4096):
            next_frame(self.connect("127.0.0.2"), SETTINGS)
        self.assertTrue(self.connect("127.0.0.2").is_closed())
        self.assertTrue(self.is_answered(self.connect("127.0.0.3")))

    def test_one_address_gets_half_of_the_grpc_calls(self):
        unfinished = b"".join(frame(HEADERS, END_HEADERS, 2 * i + 1, FIELDS) for i in range(8192))
        greedy = [self.connect("127.0.0.2") for _ in range(16)]
        for connection in greedy:
            connection.send(unfinished + frame(PING, 0, 0, bytes(8)))
            self.assertEqual(next_frame(connection, PING, RST_STREAM)[0], PING)
        self.assertFalse(self.is_answered(self.connect("127.0.0.2")))
        self.assertTrue(self.is_answered(self.connect("127.0.0.3")))
        greedy[0].close()
        self.assertTrue(eventually(lambda: self.is_answered(self.connect("127.0.0.2"))))

    def test_idle_connections_without_a_certificate_give_way_to_an_enrollment(self):
        tls = context(None)
        for i in range(520):
            plain = Connection(self.agent.ports["server"], b"\7", source=f"127.0.0.{2 + i % 8}")
            secure = self.enterContext(tls.wrap_socket(plain.socket, server_hostname="localhost"))
            secure.sendall(call("AutoEncrypt.Sign", 1, {"Datacenter": "dc1"}))
            self.assertIn(b"AllowTLS must be enabled", secure.recv(4096))


if __name__ == "__main__":
    main()
