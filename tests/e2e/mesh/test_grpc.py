#!/usr/bin/env python3
"""Consul's gRPC services: on the plain port, a Unix socket, the port with TLS and the server port."""
import base64
import json
import os
import struct
import subprocess
import time

from consul_peer import Consul, needs_consul
from grpc_client import Client, fields, first, grpc, texts
from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, free_port, main
from test_members import Agent as Member

ROOT = "root"
SERVERS = "serverdiscovery.ServerDiscoveryService/WatchServers"
FEATURES = "dataplane.DataplaneService/GetSupportedDataplaneFeatures"
DNS = "dns.DNSService/Query"
QUESTION = struct.pack("!6H", 7, 0, 1, 0, 0, 0) + b"\5node1\4node\6consul\0\0\1\0\1"


class Services(TestCase):
    program = Agent

    @classmethod
    def run_in_folder(cls, *command, given=b""):
        return subprocess.run(command, cwd=cls.agent.folder, input=given, capture_output=True,
                              check=True).stdout

    @classmethod
    def setUpClass(cls):
        cls.agent = agent = cls.program({
            "advertise_addr_wan": "127.0.0.2", "leave_on_terminate": False,
            "acl": {"enabled": True, "default_policy": "deny",
                    "tokens": {"initial_management": ROOT, "default": ROOT}}})
        cls.run_in_folder(BINARY, "tls", "ca", "create")
        cls.run_in_folder(BINARY, "tls", "cert", "create", "-server")
        cls.ports = agent.config["ports"]
        cls.ports.update(grpc=free_port(), grpc_tls=free_port())
        own = os.path.join(agent.folder, "dc1-server-consul-0")
        agent.config.update(addresses={"grpc": f"127.0.0.1 unix://{agent.folder}/grpc"},
                            tls={"grpc": {"cert_file": own + ".pem", "key_file": own + "-key.pem"}})
        cls.enterClassContext(agent)
        assert eventually(lambda: agent.request("PUT", "/v1/agent/token/agent", {"Token": ROOT})[0] == 200)
        assert eventually(lambda: "127.0.0.2" in str(agent.get("/v1/catalog/service/consul")))
        cls.plain = cls.enterClassContext(grpc.insecure_channel(f"127.0.0.1:{cls.ports['grpc']}"))

    def stream(self, method, message=b"", token=ROOT, channel=None):
        return (channel or self.plain).unary_stream("/hashicorp.consul." + method)(
            message, timeout=PATIENCE_S, wait_for_ready=True, metadata=[("x-consul-token", token)])

    def call(self, *arguments, **options):
        """The only message, or the name of the status."""
        try:
            return list(self.stream(*arguments, **options))[0]
        except grpc.RpcError as error:
            return error.code().name

    def test_the_ports_are_announced(self):
        for found in (self.agent.get("/v1/agent/members")[1][0]["Tags"],
                      self.agent.get("/v1/catalog/service/consul")[1][0]["ServiceMeta"]):
            for name in "grpc", "grpc_tls":
                self.assertEqual(found[name + "_port"], str(self.ports[name]))

    def test_dns_is_answered_on_every_listener(self):
        self.agent.dig_until(["127.0.0.1"], "node1.node.consul")
        trust = grpc.ssl_channel_credentials(self.run_in_folder("cat", "consul-agent-ca.pem"))
        with (grpc.insecure_channel(f"unix://{self.agent.folder}/grpc") as local,
              grpc.secure_channel(f"127.0.0.1:{self.ports['grpc_tls']}", trust) as secure):
            for channel, protocol in (self.plain, b"\x10\2"), (local, b"\x10\1"), (secure, b"\x10\1"):
                if channel is secure and self.program is Consul:
                    continue  # this client does not get through its handshake
                answer = self.call(DNS, texts((1, QUESTION)) + protocol, channel=channel)
                self.assertIn(b"\0\4\x7f\0\0\1", first(answer, 1))

    def test_the_limits_of_dns_hold_but_not_on_a_unix_socket(self):
        def reload(**dataplane):
            self.agent.write("agent.json", {**self.agent.config, "dataplane": dataplane})
            self.assertEqual(self.agent.request("PUT", "/v1/agent/reload")[0], 200)

        if self.program is Consul:
            self.skipTest("Consul has none")
        query = texts((1, QUESTION)) + b"\x10\2"
        self.addCleanup(reload)
        reload(allow=["10.0.0.0/8"])
        self.assertEqual(self.call(DNS, query), "PERMISSION_DENIED")
        with grpc.insecure_channel(f"unix://{self.agent.folder}/grpc") as local:
            self.assertIsInstance(self.call(DNS, query, channel=local), bytes)
        reload(limits={"client_rate": 1})
        self.assertIsInstance(self.call(DNS, query), bytes)
        self.assertTrue(eventually(lambda: self.call(DNS, query) == "RESOURCE_EXHAUSTED"))

    def test_bad_requests_get_their_status(self):
        for method, message, token, status in (
                (DNS, texts((1, QUESTION)), "", "INVALID_ARGUMENT"),
                (DNS, texts((1, b"x")) + b"\x10\1", "", "INTERNAL"),
                (FEATURES, b"\x0a\x7f", ROOT, "INTERNAL"),
                (FEATURES, b"", "", "UNAUTHENTICATED"),
                (SERVERS, b"", "unknown", "UNAUTHENTICATED"),
                ("connectca.ConnectCAService/Sign", texts((1, b"x")), ROOT, "INVALID_ARGUMENT"),
                ("acl.ACLService/Login", texts((1, b"none")), "", "INVALID_ARGUMENT"),
                ("acl.ACLService/Logout", texts((1, b"root")), "", "PERMISSION_DENIED"),
                ("internal.operator.OperatorService/TransferLeader", b"", ROOT, "UNIMPLEMENTED")):
            self.assertEqual(self.call(method, message, token), status, method)

    def test_servers_are_watched_while_the_token_lasts(self):
        token = self.agent.put("/v1/acl/token", {})
        self.assertEqual(first(self.call(FEATURES, token=token["SecretID"]), 1), b"\x08\1\x10\1")
        # Consul names a server's WAN address only some time after its start.
        self.assertTrue(eventually(lambda: first(next(self.stream(SERVERS, b"\x08\1")), 1, 2) == b"127.0.0.2"))
        stream = self.stream(SERVERS, token=token["SecretID"])
        server = fields(first(next(stream), 1))
        self.assertEqual((server[2], server[3]), ([b"127.0.0.1"], [b"1.16.4"]))
        self.agent.request("DELETE", "/v1/acl/token/" + token["AccessorID"])
        self.assertRaises(grpc.RpcError, list, stream)
        self.assertEqual(stream.code().name, "UNAUTHENTICATED")

    def test_roots_are_watched_and_leaves_signed(self):
        stream = self.stream("connectca.ConnectCAService/WatchRoots")
        name = f"spiffe://{first(next(stream), 2).decode()}/ns/default/dc/dc1/svc/web"
        request = texts((1, self.run_in_folder(
            "openssl", "req", "-new", "-key", "dc1-server-consul-0-key.pem", "-subj", "/",
            "-addext", "subjectAltName=URI:" + name)))
        self.assertEqual(self.call("connectca.ConnectCAService/Sign", request, ""), "PERMISSION_DENIED")
        self.assertIn(b"CERTIFICATE", first(self.call("connectca.ConnectCAService/Sign", request), 2))
        self.agent.put("/v1/connect/ca/configuration", {
            "Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
        # The active root has Go's zero time, which is negative.
        self.assertCountEqual([(bool(first(root, 7)), 0 < first(root, 8, 1) < 2**32)
                               for root in fields(next(stream))[3]], [(True, False), (False, True)])

    def test_a_login_gives_a_token_until_the_logout(self):
        def encode(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=")
        self.run_in_folder("openssl", "genrsa", "-out", "jwt.key", "2048")
        public = self.run_in_folder("openssl", "rsa", "-in", "jwt.key", "-pubout").decode()
        self.agent.put("/v1/acl/auth-method", {"Name": "jwt", "Type": "jwt",
                                               "Config": {"JWTValidationPubKeys": [public]}})
        self.agent.put("/v1/acl/binding-rule",
                       {"AuthMethod": "jwt", "BindType": "service", "BindName": "web"})
        claims = {"nbf": 1, "exp": int(time.time()) + 3600}
        signed = encode(b'{"alg":"RS256"}') + b"." + encode(json.dumps(claims).encode())
        bearer = signed + b"." + encode(
            self.run_in_folder("openssl", "dgst", "-sha256", "-sign", "jwt.key", given=signed))
        self.assertEqual(self.call("acl.ACLService/Login", texts((1, b"jwt"), (2, signed))),
                         "UNAUTHENTICATED")
        login = texts((1, b"jwt"), (2, bearer), (3, texts((1, b"pod"), (2, b"a"))))
        secret = first(self.call("acl.ACLService/Login", login), 1, 2)
        path = "/v1/acl/token/self?token=" + secret.decode()
        self.assertIn('{"pod":"a"}', self.agent.get(path)[1]["Description"])
        for _ in range(2):
            self.assertEqual(self.call("acl.ACLService/Logout", texts((1, secret))), b"")
        self.assertEqual(self.agent.get(path)[0], 403)

    def test_the_server_port_serves_operators_and_no_peerings(self):
        client = Client(self.ports["server"])
        self.addCleanup(client.close)
        listed = self.call("internal.peering.PeeringService/PeeringList", channel=client.channel)
        self.assertIsNone(first(listed, 1))
        for token, text in ("", "Permission denied"), (ROOT, "cannot find peer"):
            stream = self.stream("internal.operator.OperatorService/TransferLeader", b"", token,
                                 client.channel)
            self.assertRaises(grpc.RpcError, list, stream)
            self.assertIn(text, stream.details())


class WithoutLeader(TestCase):
    def test_a_transfer_of_leadership_is_unavailable(self):
        agent = self.enterContext(Member("alone", {"bootstrap": False, "bootstrap_expect": 3,
                                                   "performance": {"rpc_hold_timeout": "50ms"}}))
        client = Client(agent.config["ports"]["server"])
        self.addCleanup(client.close)
        with self.assertRaises(grpc.RpcError) as raised:
            client.channel.unary_unary("/hashicorp.consul.internal.operator.OperatorService/TransferLeader")(
                b"", timeout=PATIENCE_S, wait_for_ready=True)
        self.assertEqual((raised.exception.code().name, raised.exception.details()),
                         ("UNAVAILABLE", "No cluster leader"))


@needs_consul
class ServicesOfConsul(Services):
    """What is expected above is what Consul does."""
    program = Consul


if __name__ == "__main__":
    main()
