#!/usr/bin/env python3
"""TLS at one agent: HTTPS, gRPC, the server port, bad certificates, half handshakes, reloads, its own requests."""
import contextlib
import http.server
import json
import os
import re
import resource
import shutil
import socket
import ssl
import struct
import subprocess
import threading
from pathlib import Path

from certificates import CA, CLIENT, PATIENT, SERVER, Certificate, SecureAgent, context
from consul_rpc import call, msgpack
from lictor_e2e import BINARY, PATIENCE_S, TestCase, eventually, free_port, main

V1_2, V1_3 = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
LEADER = b"GET /v1/status/leader HTTP/1.1\r\nHost: x\r\n\r\n"
PING = b"\0" + call("Status.Ping", 1, {})
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"
ALL, NONE = (True,) * 3, (False,) * 3
OTHER_CA = Certificate("another authority")


def connect(port, first=b""):
    connection = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
    connection.sendall(first)
    return connection


def secure(port, tls, first=b"", session=None):
    return tls.wrap_socket(connect(port, first), server_hostname="localhost", session=session)


def answer(open_connection, request):
    """The first bytes of it; none if the agent refuses."""
    with contextlib.suppress(ssl.SSLError, ConnectionError), open_connection() as connection:
        connection.sendall(request)
        return connection.recv(65536)
    return b""


def client_hello():
    out = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context().wrap_bio(ssl.MemoryBIO(), out, server_hostname="localhost").do_handshake()
    return out.read()


class Strict(TestCase):
    LIMITS = {"http_max_conns_per_client": 0, **PATIENT}

    @classmethod
    def setUpClass(cls):
        cls.agent = SecureAgent({"tls": SERVER.strict(), "enable_agent_tls_for_checks": True, "server_name": "web.example"})
        cls.grpc = cls.agent.ports["grpc_tls"] = free_port()
        cls.enterClassContext(cls.agent)
        cls.https, cls.rpc = cls.agent.ports["https"], cls.agent.ports["server"]

    def setUp(self):
        self.agent.reload(tls=SERVER.strict(), limits=self.LIMITS)

    def served(self, tls):
        """By HTTPS, the server port and gRPC."""
        return (b"200 OK" in answer(lambda: secure(self.https, tls), LEADER),
                b"Status.Ping" in answer(lambda: secure(self.rpc, tls, b"\3"), PING),
                answer(lambda: secure(self.grpc, tls), PREFACE) != b"")

    def test_only_a_good_certificate_gets_in(self):
        bad = {"none": None, "self-signed": OTHER_CA, "foreign": Certificate("c", OTHER_CA),
               "expired": Certificate("c", CA, days=-1), "weak": Certificate("c", CA, key=("rsa:1024",)),
               "for servers only": Certificate("c", CA, usage="serverAuth"),
               "of an authority with the same name": Certificate("c", Certificate("authority"))}
        for version in (V1_2, V1_3):
            self.assertEqual(self.served(context(CLIENT, version)), ALL)
            for name, certificate in bad.items():
                self.assertEqual(self.served(context(certificate, version)), NONE, name)

    def test_the_key_usage_of_a_certificate_is_ignored_as_in_go(self):
        odd = Certificate("server.dc1.consul", CA, key=("rsa:2048",), key_usage="keyEncipherment")
        self.agent.reload(tls=odd.strict())
        self.assertLogged("lacks digitalSignature", self.agent)
        for version in (V1_2, V1_3):
            self.assertEqual(self.served(context(odd, version)), ALL)
        foreign = Certificate("c", OTHER_CA, key_usage="keyEncipherment")
        self.assertEqual(self.served(context(foreign)), NONE)
        client = SecureAgent({"tls": odd.strict(), "server": False, "bootstrap": False, "node_name": "odd",
                              "retry_join": [f"127.0.0.1:{self.agent.ports['serf_lan']}"]})
        with client:
            self.assertTrue(eventually(lambda: client.request("PUT", "/v1/kv/odd", 1)[0] == 200))

    def test_a_folder_of_authorities_is_read_with_its_subfolders(self):
        self.agent.write("authorities/a.pem", Path(CA.cert).read_text())
        other = self.agent.write("authorities/more/b.pem", Path(OTHER_CA.cert).read_text())
        tls = {"defaults": SERVER.settings(ca_file="", ca_path=f"{self.agent.folder}/authorities", verify_incoming=True)}
        clients = [context(CLIENT), context(Certificate("c", OTHER_CA))]
        self.agent.reload(tls=tls)
        self.assertEqual([self.served(client) for client in clients], [ALL, ALL])
        os.unlink(other)
        self.agent.reload(tls=tls)
        self.assertEqual([self.served(client) for client in clients], [ALL, NONE])

    def test_commands_refuse_a_certificate_that_is_not_for_servers(self):
        def info(**environment):
            return subprocess.run([BINARY, "info", f"-http-addr=https://u:hunter2@localhost:{self.https}", f"-ca-file={CA.cert}"],
                                  env={**os.environ, **environment}, capture_output=True, text=True, timeout=PATIENCE_S)
        self.agent.reload(tls={"defaults": SERVER.settings()})
        self.assertEqual(info().returncode, 0)
        self.agent.reload(tls={"https": Certificate("c", CA, usage="clientAuth").settings()})
        said = info().stderr
        self.assertIn("incompatible key usage", said)
        self.assertNotIn("hunter2", said)
        self.assertEqual(info(CONSUL_HTTP_SSL_VERIFY="false").returncode, 0)

    def test_the_expiry_of_the_certificate_is_a_metric(self):
        gauges = self.agent.get("/v1/agent/metrics")[1]["Gauges"]
        self.assertEqual([round(row["Value"] / 86400) for row in gauges if row["Name"].endswith("tls.cert.expiry")], [2])

    def test_plain_text_and_nested_tls_are_refused(self):
        self.assertIn(b"HTTP request to an HTTPS server", answer(lambda: connect(self.https), LEADER))
        for first in b"\0\4\5\10LFR":
            self.assertEqual(answer(lambda: connect(self.rpc), bytes([first])), b"")
        self.assertEqual(answer(lambda: secure(self.rpc, context(), b"\3"), b"\3" + client_hello()), b"")

    def test_raft_and_forwarding_need_the_name_of_a_server(self):
        def accepted():
            text = self.agent.get("/v1/agent/metrics")[1]
            return [row for row in text["Counters"] if row["Name"] == "lictor.server_port.accepted"][0]["Sum"]
        before = accepted()
        for certificate in (CLIENT, Certificate("server.dc2.consul", CA),
                            Certificate("server.dc1.consul", CA, names="URI:only:common-name")):
            for first in (b"L", b"F"):
                self.assertEqual(answer(lambda: secure(self.rpc, context(certificate), b"\3"), first), b"")
        self.assertEqual(accepted(), before)
        with secure(self.rpc, context(SERVER), b"\3") as connection:
            connection.sendall(b"F")
            self.assertTrue(eventually(lambda: accepted() > before))

    def test_only_the_chosen_versions_and_suites_are_used(self):
        with secure(self.https, context()) as connection:
            self.assertEqual(connection.cipher()[0], "TLS_AES_128_GCM_SHA256")
        self.assertEqual(self.served(context(version=ssl.TLSVersion.TLSv1_1)), NONE)
        self.agent.reload(tls={"defaults": SERVER.settings(tls_min_version="TLSv1_1")})
        self.assertEqual(self.served(context(version=ssl.TLSVersion.TLSv1_1)), ALL)
        self.agent.reload(tls={"defaults": SERVER.settings(
            tls_cipher_suites="TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384")})
        with secure(self.https, context(version=V1_2)) as connection:
            self.assertEqual(connection.cipher()[0], "ECDHE-ECDSA-AES128-SHA")
        self.assertEqual(self.served(context(version=V1_2, ciphers="AESGCM")), NONE)
        self.assertEqual(self.served(context(version=V1_3)), ALL)

    def test_a_reload_ends_resumption_but_no_connection(self):
        for version in (V1_2, V1_3):
            self.setUp()
            tls = context(version=version)
            with secure(self.https, tls) as first:
                first.sendall(LEADER)
                first.recv(65536)
                with secure(self.https, tls, session=first.session) as second:
                    self.assertTrue(second.session_reused)
                    second.sendall(LEADER)
                    self.assertIn(b"200 OK", second.recv(65536))
                    self.agent.reload(tls={"defaults": SERVER.settings(ca_file=OTHER_CA.cert, verify_incoming=True)})
                    self.assertEqual(answer(lambda: secure(self.https, tls, session=second.session), LEADER), b"")
                self.assertIn(b"200 OK", answer(lambda: first, LEADER))

    def test_a_session_without_a_certificate_is_not_resumed_where_one_is_needed(self):
        tls = context(None, V1_2)
        with secure(self.rpc, tls, b"\7") as anonymous:
            self.assertEqual(answer(lambda: secure(self.rpc, tls, b"\3", anonymous.session), PING), b"")

    def test_turning_verification_on_ends_plain_connections(self):
        self.agent.reload(tls={"defaults": SERVER.settings()})
        with connect(self.rpc, PING) as connection:
            self.assertIn(b"Status.Ping", connection.recv(65536))
            self.setUp()
            self.assertEqual(connection.recv(1), b"")

    def test_turning_verification_on_ends_https_and_grpc_but_answers_the_reload(self):
        self.agent.reload(tls={"defaults": SERVER.settings()})
        grpc, idle, streaming, reloading = (self.enterContext(secure(port, context(None)))
                                            for port in (self.grpc, *[self.https] * 3))
        for connection, request in ((grpc, PREFACE), (idle, LEADER),
                                    (streaming, LEADER.replace(b"status/leader", b"agent/monitor"))):
            connection.sendall(request)
            self.assertTrue(connection.recv(65536))
        self.agent.write("agent.json", {**self.agent.config, "tls": SERVER.strict()})
        reloading.sendall(b"PUT /v1/agent/reload HTTP/1.1\r\nHost: x\r\n\r\n")
        self.assertIn(b"200 OK", reloading.recv(65536))
        for connection in (grpc, idle, streaming, reloading):
            while connection.recv(65536):
                pass

    def test_large_and_pipelined_messages_arrive_whole(self):
        value = os.urandom(500_000)
        with contextlib.closing(self.agent.https()) as connection:
            connection.request("PUT", "/v1/kv/large", value, {"Expect": "100-continue"})
            self.assertEqual(connection.getresponse().read(), b"true")
        with secure(self.https, context()) as connection:
            connection.sendall((b"GET /v1/kv/large?raw HTTP/1.1\r\nHost: x\r\n\r\n" + LEADER * 10) * 20 +
                               b"GET / HTTP/1.0\r\n\r\n")
            self.assertEqual(connection.makefile("rb").read().count(value), 20)
        with secure(self.rpc, context(), b"\3") as connection:
            connection.sendall(b"\5" + msgpack.packb({"Op": 0}))
            self.assertGreater(len(connection.makefile("rb").read()), len(value))

    def test_half_handshakes_hold_nobody_up(self):
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        hello = client_hello()
        ports = ((self.https, b""), (self.rpc, b"\3"), (self.grpc, b""))
        for port, first in ports:
            with contextlib.ExitStack() as stack:
                for i in range(min(10_000, most // 2)):
                    half = stack.enter_context(connect(port, (first + hello)[:i % len(hello) if i % 100 else None]))
                    # A reset, so that no local port stays taken.
                    half.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                for _ in range(150):
                    stack.enter_context(connect(port))
                self.assertTrue(eventually(lambda: self.served(context()) == ALL))
        # It keeps the longer limit; a fixed one would end it first.
        earlier = self.enterContext(connect(self.grpc, hello[:40]))
        self.assertEqual(self.served(context()), ALL)
        self.agent.reload(limits={"https_handshake_timeout": "50ms", "rpc_handshake_timeout": "50ms"})
        for port, first in ports:
            self.assertEqual(answer(lambda: connect(port), first + hello[:40]), b"")
        earlier.setblocking(False)
        self.assertRaises(BlockingIOError, earlier.recv, 1)

    def test_checks_show_the_agents_certificate(self):
        class Fine(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n")
        web = Certificate("web.example", CA, names="DNS:web.example")
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=CA.cert)
        tls.load_cert_chain(web.cert, web.key)
        tls.verify_mode, tls.maximum_version = ssl.CERT_REQUIRED, V1_2
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Fine))
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        address = f"127.0.0.1:{server.server_port}"
        checks = [{"HTTP": f"https://{address}/"}, {"TCP": address, "TCPUseTLS": True},
                  {"TCP": address, "TCPUseTLS": True, "TLSSkipVerify": True, "TLSServerName": "wrong"}]
        self.agent.register("web", Checks=[{"Interval": "1s", **check} for check in checks])
        self.addCleanup(self.agent.put, "/v1/agent/service/deregister/web")
        self.assertTrue(eventually(lambda: self.agent.get("/v1/agent/health/service/id/web")[0] == 200),
                        self.agent.get("/v1/agent/checks"))


class WithoutHTTP(SecureAgent):
    def request(self, method, path, body=None, host=None):
        with contextlib.closing(self.https()) as connection:
            connection.request(method, path, body)
            response = connection.getresponse()
            return response.status, json.loads(response.read()), response.headers


class Ports(TestCase):
    def test_watches_and_exec_work_with_https_alone(self):
        agent = WithoutHTTP({"tls": SERVER.strict(), "disable_remote_exec": False,
                             "watches": [{"type": "key", "key": "k", "args": ["sh", "-c", "grep eA== && touch seen"]}]})
        agent.ports["http"] = -1
        command = [BINARY, "exec", f"-http-addr=https://localhost:{agent.ports['https']}", f"-ca-file={CA.cert}",
                   f"-client-cert={CLIENT.cert}", f"-client-key={CLIENT.key}", "-wait=1s", "echo ran"]
        with agent:
            agent.put("/v1/kv/k", "x")
            self.assertTrue(eventually(lambda: os.path.exists(f"{agent.folder}/seen")))
            self.assertTrue(eventually(lambda: b"node1: ran" in subprocess.run(command, capture_output=True).stdout))
            listeners = subprocess.check_output(["ss", "-Hxlp"], text=True)
            inner = re.findall(rf"@(\w+) .*pid={agent.process.pid},", listeners)
            for name in inner:
                stranger = socket.socket(socket.AF_UNIX)
                stranger.connect(f"\0{name}")
                self.assertEqual(answer(lambda: stranger, LEADER), b"", "the inner socket is the agent's alone")

    def test_an_older_key_overrides_the_newer_one_of_an_earlier_source(self):
        agent = SecureAgent({"tls": {"defaults": SERVER.settings(verify_incoming=False)}})
        agent.args = ["-config-file", agent.write("later.json", {"verify_incoming": True})]
        with agent:
            self.assertEqual(answer(lambda: connect(agent.ports["server"]), PING), b"")

    def test_a_port_without_a_certificate_serves_nothing_until_a_reload_brings_one(self):
        with SecureAgent({}) as agent:
            port = agent.ports["https"]
            self.assertLogged("ports.https is set without a certificate", agent)
            self.assertEqual(answer(lambda: connect(port), LEADER), b"")
            agent.reload(**SERVER.settings(verify_incoming_https=True))
            self.assertTrue(eventually(lambda: b"200 OK" in answer(lambda: secure(port, context()), LEADER)))
            self.assertEqual(answer(lambda: secure(port, context(None)), LEADER), b"")


class Settings(TestCase):
    def test_an_own_certificate_that_peers_will_refuse_draws_a_warning(self):
        with SecureAgent({"tls": CLIENT.strict()}) as agent:
            self.assertLogged("it lacks the name", agent)
            agent.reload(tls=SERVER.strict())
            faults = (({"days": -1}, "it has expired"), ({"key": ("rsa:1024",)}, "fewer than 2048"),
                      ({"digest": "sha1"}, "SHA-1"), ({"usage": "serverAuth"}, "lacks clientAuth"),
                      ({"usage": "clientAuth"}, "lacks serverAuth"), ({"issuer": OTHER_CA}, "do not vouch"))
            # HTTPS often has a certificate of another authority than its clients'.
            public = Certificate("web", OTHER_CA, usage="serverAuth")
            agent.reload(tls={"https": public.settings(ca_file=CA.cert, verify_incoming=True)})
            for fault, text in faults:
                tls = Certificate("server.dc1.consul", **{"issuer": CA, **fault}).strict()
                tls["defaults"]["ca_file"] = CA.cert
                agent.reload(tls=tls)
                self.assertLogged(text, agent)
            agent.reload(tls={"defaults": SERVER.settings(tls_cipher_suites="TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256")})
            agent.reload(tls={"defaults": CLIENT.settings(tls_cipher_suites="TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")})
            self.assertLogged(f'{CLIENT.cert} reason="none of tls_cipher_suites fits', agent)
            self.assertEqual(agent.log().count("will refuse"), len(faults) + 2)

    def test_validate_warns_of_what_stops_the_start(self):
        agent = SecureAgent({"verify_incoming": True})
        self.addCleanup(agent.clean)
        said = subprocess.check_output([BINARY, "validate", agent.write("agent.json", agent.config)], stderr=subprocess.STDOUT)
        self.assertIn(b"no CA certificates", said)

    def test_a_reload_names_the_keys_that_it_does_not_apply(self):
        with SecureAgent({"enable_script_checks": True}) as agent:
            del agent.config["enable_script_checks"]
            agent.reload(acl={"enabled": True, "tokens": {"agent": "a"}}, encrypt="A" * 32, tls=SERVER.strict(),
                         limits={"rpc_rate": 9, "kv_max_value_size": 9})
            self.assertLogged("key=enable_script_checks", agent)
            self.assertCountEqual(re.findall(r"needs a restart.* key=(.*)", agent.log()),
                                  ["acl.enabled", "encrypt", "limits.kv_max_value_size", "enable_script_checks"])

    def test_the_paths_of_a_reload_are_shown_and_polled(self):
        moved = Certificate("server.dc1.consul", CA)
        with SecureAgent({"tls": {"defaults": CLIENT.settings()}, "auto_reload_config": True}) as agent:
            agent.reload(tls={"defaults": moved.settings()})
            self.assertIn(moved.cert, str(agent.get("/v1/agent/self")[1]["DebugConfig"]["TLS"]))
            self.assertTrue(eventually(lambda: agent.log().count("Reloading configuration") > 1))
            shutil.copy(SERVER.cert, moved.cert)
            shutil.copy(SERVER.key, moved.key)
            self.assertTrue(eventually(lambda: ssl.get_server_certificate(("127.0.0.1", agent.ports["https"])) ==
                                       Path(SERVER.cert).read_text(), pause_s=0.1))


if __name__ == "__main__":
    main()
