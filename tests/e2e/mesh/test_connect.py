"""The certificate authority, sidecars, the built-in proxy, and certificates for agents."""

import base64
import concurrent.futures
import contextlib
import json
import os
import signal
import socket
import socketserver
import ssl
import subprocess
import tempfile
import threading
import time

from consul_peer import Consul, needs_consul
from lictor_e2e import BINARY, DIES_WITH_TEST, PATIENCE_S, Agent, TestCase, eventually, free_port, main
from upgrading import installed, roll_back

LEAF = "/v1/agent/connect/ca/leaf/"
CONFIGURATION = "/v1/connect/ca/configuration"
COMMON = {"leave_on_terminate": False, "disable_update_check": True,
          "connect": {"test_ca_leaf_root_change_spread": "1ms"}}


def address(agent, port):
    return f"127.0.0.1:{agent.config['ports'][port]}"


def client_of(server, name="client", kind=Agent, **config):
    client = kind({**COMMON, "server": False, "bootstrap": False, "node_name": name,
                   "retry_join": [address(server, "serf_lan")], "retry_interval": "200ms", **config})
    client.is_ready = lambda: Agent.is_ready(client) and client.get("/v1/status/leader")[0] == 200
    return client


def secondary_of(server):
    return {**COMMON, "datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": [address(server, "serf_wan")]}


def run(*argv, stdin=None, cwd=None):
    return subprocess.run(argv, input=stdin, cwd=cwd, capture_output=True, timeout=PATIENCE_S, check=True).stdout


def rotate(agent, query=""):
    key = run("openssl", "ecparam", "-genkey", "-noout", "-name", "prime256v1").decode()
    agent.put(CONFIGURATION + query, {"Provider": "consul", "Config": {"PrivateKey": key}})


def active_root(agent):
    return next(root for root in agent.get("/v1/connect/ca/roots")[1]["Roots"] if root["Active"])


def verifies(agent, leaf, root):
    chain = agent.write("chain.pem", leaf["CertPEM"])
    argv = ["openssl", "verify", "-x509_strict", "-CAfile", agent.write("root.pem", root["RootCert"]), "-untrusted", chain, chain]
    return subprocess.run(argv, capture_output=True, timeout=PATIENCE_S).returncode == 0


class Reverser(socketserver.StreamRequestHandler):
    """Answers after the end of its input, which shows that half-closed connections are carried."""

    def handle(self):
        self.wfile.write(self.rfile.read()[::-1])


def exchange(port, data=b"ab"):
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), PATIENCE_S) as connection:
        connection.sendall(data)
        connection.shutdown(socket.SHUT_WR)
        with connection.makefile("rb") as answer:
            return answer.read()
    return b""


class Mesh(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Agent(COMMON))
        cls.client = cls.enterClassContext(client_of(cls.server))

    def wait_for(self, condition):
        self.assertTrue(eventually(condition))

    @contextlib.contextmanager
    def proxy(self, *flags):
        argv = [BINARY, "connect", "proxy", "-log-level=error", f"-http-addr={address(self.client, 'http')}", *flags]
        with subprocess.Popen(DIES_WITH_TEST + argv) as process:
            try:
                yield
            finally:
                process.terminate()
        self.assertEqual(process.returncode, 0)

    def test_a_rotation_reaches_waiting_queries_here_and_in_a_secondary(self):
        with Agent(secondary_of(self.server)) as secondary, concurrent.futures.ThreadPoolExecutor() as pool:
            self.wait_for(lambda: secondary.get(LEAF + "rotated")[0] == 200)
            agents, old = (self.client, secondary), active_root(self.client)
            first = [agent.get(LEAF + "rotated")[1] for agent in agents]
            self.assertEqual(first[1]["ServiceURI"], first[0]["ServiceURI"].replace("/dc1/", "/dc2/"))
            self.assertEqual(self.client.get(LEAF + "rotated")[1], first[0])
            waits = [pool.submit(agent.get, f"{LEAF}rotated?index={leaf['ModifyIndex']}") for agent, leaf in zip(agents, first)]
            rotate(self.client)
            new = active_root(self.client)
            for before, wait in zip(first, waits):
                self.assertEqual([verifies(self.server, leaf, root) for leaf in (before, wait.result()[1]) for root in (old, new)],
                                 [True, False, True, True])

    def test_a_leaf_is_renewed_without_being_asked_for(self):
        before = self.server.get(CONFIGURATION)[1]
        self.addCleanup(self.server.put, CONFIGURATION, before)
        # A minute of the lifetime lies in the past.
        self.server.put(CONFIGURATION, {**before, "Config": {**before["Config"], "LeafCertTTL": "62s", "SkipValidate": True}})
        first = json.loads(run(BINARY, "watch", f"-http-addr={address(self.client, 'http')}", "-type=connect_leaf", "-service=brief"))
        second = self.client.get(f"{LEAF}brief?index={first['ModifyIndex']}")[1]
        self.assertNotEqual(second["PrivateKeyPEM"], first["PrivateKeyPEM"])

    def test_bad_configurations_change_nothing(self):
        before = self.client.get(CONFIGURATION)
        for body, status in (({"Provider": "vault"}, 500), ({"Config": []}, 400), ({"State": {"a": "b"}}, 400),
                             ({"Config": {"PrivateKey": "x"}}, 500), ({"Config": {"LeafCertTTL": {}}}, 500)):
            self.assertEqual(self.client.request("PUT", CONFIGURATION, {"Provider": "consul", **body})[0], status, body)
        self.assertEqual(self.client.get(CONFIGURATION), before)

    def test_bad_sidecars_register_nothing(self):
        for sidecar in ({"ID": "x"}, {"Colour": 1}, {"Connect": {"SidecarService": {}}}, {"Check": {"Notes": "x"}},
                        {"Proxy": {"Upstreams": [{"DestinationName": "db"}]}}, 7):
            body = {"Name": "bad", "Connect": {"SidecarService": sidecar}}
            self.assertEqual(self.client.request("PUT", "/v1/agent/service/register", body)[0], 400, sidecar)
            self.assertEqual(self.client.get("/v1/agent/service/bad")[0], 404)

    def test_proxies_carry_what_intentions_allow(self):
        backend = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Reverser))
        threading.Thread(target=backend.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(backend.shutdown)
        public, db, impostor, large = free_port(), free_port(), free_port(), os.urandom(8 << 20)
        self.client.register("db", Port=backend.server_address[1], Connect={"SidecarService": {
            "Address": "127.0.0.1", "Port": public, "Check": {"TTL": "1h", "Status": "passing"}}})
        self.client.register("bank", Port=public, Connect={"Native": True})
        with self.proxy("-sidecar-for=db"), self.proxy(
                "-service=web", f"-upstream=db:{db}", f"-upstream=bank:{impostor}", "-register",
                f"-listen=127.0.0.1:{free_port()}", f"-service-addr=127.0.0.1:{backend.server_address[1]}"):
            self.wait_for(lambda: exchange(db) == b"ba")
            self.assertTrue(exchange(db, large) == large[::-1])
            self.wait_for(lambda: self.client.get("/v1/health/connect/bank?stale")[1])
            self.assertEqual(exchange(impostor), b"", "db's certificate is not the bank's")
            self.assertNotEqual(exchange(public), b"ba", "without TLS")
            self.assertEqual(self.client.dig_until(["127.0.0.1"], "web.connect.consul").data, ["127.0.0.1"])
            self.assertIn(f" {public} ", self.server.dig("db.connect.consul", "SRV", "+tcp").data[0])
            self.server.request("POST", "/v1/query", {"Name": "meshed", "Service": {"Service": "db", "Connect": True}})
            self.assertIn(f" {public} ", self.server.dig("meshed.query.consul", "SRV").data[0])
            self.assertEqual(self.server.dig("none.connect.consul").status, "NXDOMAIN")
            index = self.client.get(LEAF + "db")[1]["ModifyIndex"]
            rotate(self.server)
            self.assertEqual(exchange(db), b"ba")
            self.client.get(f"{LEAF}db?index={index}")
            for action, answer in (("deny", b""), ("allow", b"ba")):
                self.client.put("/v1/connect/intentions/exact?source=web&destination=db", {"Action": action})
                self.wait_for(lambda: exchange(db) == answer)
        self.assertEqual(self.client.get("/v1/agent/service/web-proxy")[0], 404)


class Sidecars(TestCase):
    def test_they_get_ports_outlast_a_restart_and_go_with_their_parents(self):
        hcl = '''service { name = "web" port = 80 tags = ["a"] connect { sidecar_service { proxy {
                     upstreams { destination_name = "db" local_bind_port = 9191 } } } } }'''
        agent, first = Agent(COMMON, ["-config-file", "web.hcl"], {"web.hcl": hcl}), free_port()
        agent.config["ports"].update(sidecar_min_port=first, sidecar_max_port=first)
        with agent:
            sidecar = agent.get("/v1/agent/service/web-sidecar-proxy")[1]
            self.assertEqual((sidecar["Port"], sidecar["Tags"], sidecar["Proxy"]["LocalServicePort"]), (first, ["a"], 80))
            self.assertEqual(sidecar["Proxy"]["Upstreams"][0]["DestinationName"], "db")
            self.assertEqual([check["Type"] for check in agent.get("/v1/agent/checks")[1].values()], ["tcp", "alias"])
            self.assertIn("none left", agent.request("PUT", "/v1/agent/service/register", {"Name": "db", "Connect": {"SidecarService": {}}})[1])
            agent.put("/v1/agent/reload")
            agent.write("web.hcl", hcl.replace("local_bind_port = 9191", ""))
            agent.put("/v1/agent/reload")
            self.assertEqual(list(agent.get("/v1/agent/services")[1]), ["web"])
            self.assertLogged("Failed to validate sidecar", agent)
            agent.write("web.hcl", "")
            agent.put("/v1/agent/reload")
            agent.register("db", Connect={"SidecarService": {}})
            agent.signal(signal.SIGTERM)
            agent.wait()
            agent.start()
            self.assertEqual([row["ServicePort"] for row in eventually(lambda: agent.get("/v1/catalog/connect/db")[1])], [first])
            agent.put("/v1/agent/service/deregister/db")
            self.assertTrue(eventually(lambda: list(agent.get("/v1/catalog/services")[1]) == ["consul"]))
            self.assertNotIn("certificate authority", agent.log(), "nobody has asked for it")


class Enrollment(TestCase):
    SERVER = CLIENT = Agent
    SECRET = "0f1e2d3c-4b5a-4968-8776-a5b4c3d2e1f0"

    @classmethod
    def setUpClass(cls):
        cls.folder = folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        run(BINARY, "tls", "ca", "create", cwd=folder)
        run(BINARY, "tls", "cert", "create", "-server", cwd=folder)
        run("openssl", "genrsa", "-out", "jwt.key", "2048", cwd=folder)
        cls.trust = {"ca_file": f"{folder}/consul-agent-ca.pem", "verify_outgoing": True, "verify_server_hostname": True}
        cls.gossip_key = base64.b64encode(os.urandom(32)).decode()
        cls.server = cls.enterClassContext(cls.SERVER({
            **COMMON, **cls.trust, "verify_incoming": True, "encrypt": cls.gossip_key, "auto_encrypt": {"allow_tls": True},
            "cert_file": f"{folder}/dc1-server-consul-0.pem", "key_file": f"{folder}/dc1-server-consul-0-key.pem",
            "acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": cls.SECRET}},
            "auto_config": {"authorization": {"enabled": True, "static": {
                "jwt_validation_pub_keys": [run("openssl", "rsa", "-in", "jwt.key", "-pubout", cwd=folder).decode()],
                "bound_audiences": ["agents"], "claim_mappings": {"sub": "node"}, "claim_assertions": ['value.node == "${node}"']}}}}))

    def setUp(self):
        # Consul hangs up when it is asked for the configuration before it has roots.
        self.assertTrue(eventually(lambda: "RootCert" in str(self.server.get("/v1/connect/ca/roots"))))
        self.assertTrue(eventually(lambda: self.server.get(f"{CONFIGURATION}?token={self.SECRET}")[0] == 200))

    def jwt(self, node, audience="agents"):
        def encode(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=")
        claims = {"sub": node, "aud": audience, "nbf": int(time.time()) - 60, "exp": int(time.time()) + 3600}
        signed = b".".join(encode(json.dumps(part).encode()) for part in ({"alg": "RS256"}, claims))
        return (signed + b"." + encode(run("openssl", "dgst", "-sha256", "-sign", f"{self.folder}/jwt.key", stdin=signed))).decode()

    def introduced(self, name, jwt):
        return client_of(self.server, name, self.CLIENT, **self.trust, retry_join=[], auto_config={
            "enabled": True, "intro_token": jwt, "server_addresses": [address(self.server, "server")]})

    def assert_renews(self, client):
        port = client.config["ports"]["https"]
        before = ssl.get_server_certificate(("127.0.0.1", port))
        rotate(self.server, f"?token={self.SECRET}")
        self.assertTrue(eventually(lambda: ssl.get_server_certificate(("127.0.0.1", port)) != before, pause_s=0.1))

    def test_auto_config_brings_key_token_and_certificate_and_keeps_them(self):
        client = self.introduced("configured", self.jwt("configured"))
        client.config["ports"]["https"] = free_port()
        with client:
            self.assertEqual(client.get("/v1/agent/self")[0], 403)
            if self.CLIENT is Agent:
                self.assertEqual(os.stat(f"{client.folder}/data/auto-config.json").st_mode & 0o777, 0o600)
            self.assert_renews(client)
            client.put(f"/v1/agent/reload?token={self.SECRET}")
            client.signal(signal.SIGTERM)
            client.wait()
            client.config["auto_config"]["intro_token"] = "expired"
            client.start()

    def test_settings_of_auto_config_are_in_the_banner_and_in_a_rollback(self):
        if self.CLIENT is not Agent:
            self.skipTest("Consul has no upgrade")
        with installed(self.introduced("upgraded", self.jwt("upgraded"))) as client:
            self.assertLogged("ACL Enabled: true", client)
            self.assertLogged("Gossip: true", client)
            client.write("agent.json", {"no_such_key": 1})
            roll_back(client)
            self.assertEqual(client.get("/v1/agent/self")[0], 403)

    def token_for(self, *services):
        rules = "".join(f'service "{name}" {{ policy = "write" }}\n' for name in services)
        policy = self.server.put(f"/v1/acl/policy?token={self.SECRET}", {"Name": "_".join(services), "Rules": rules})
        return self.server.put(f"/v1/acl/token?token={self.SECRET}", {"Policies": [{"ID": policy["ID"]}]})["SecretID"]

    def test_leaves_and_sidecars_need_the_right_for_their_service(self):
        alone, both = self.token_for("api"), self.token_for("api", "api-sidecar-proxy")
        self.assertEqual([self.server.get(f"{LEAF}{name}?token={alone}")[0] for name in ("api", "db")], [200, 403])
        for token, of_sidecar, status in ((alone, "", 403), ("", both, 403), (both, alone, 403), (alone, both, 200)):
            body = {"Name": "api", "Connect": {"SidecarService": {"Token": of_sidecar, "Check": {"TTL": "1h"}}}}
            self.assertEqual(self.server.request("PUT", f"/v1/agent/service/register?token={token}", body)[0], status)

    def test_auto_config_refuses_the_introductions_of_others(self):
        for jwt, why in ((self.jwt("other"), "Failed JWT claim assertion"), (self.jwt("stranger", "people"), "Failed JWT authorization")):
            client = self.introduced("stranger", jwt)
            self.addCleanup(client.clean)
            self.addCleanup(client.kill)
            client.is_ready = lambda: why in client.log()
            client.start().kill()

    def test_auto_encrypt_brings_a_certificate_before_the_start(self):
        client = client_of(self.server, "prompt", self.CLIENT, **self.trust, encrypt=self.gossip_key, auto_encrypt={"tls": True},
                           acl={"enabled": True, "tokens": {"default": self.SECRET}})
        client.config["ports"].update(https=free_port(), server=self.server.config["ports"]["server"])
        with client:
            self.assertTrue(verifies(client, client.get(LEAF + "web")[1], active_root(client)))
            self.assertEqual(client.get(CONFIGURATION)[1]["Provider"], "consul")

    def set_leaf_ttl(self, ttl):
        """A minute of it lies in the past."""
        if (self.SERVER, self.CLIENT) != (Agent, Agent):
            self.skipTest("Consul's leaves live an hour or more")
        path = f"{CONFIGURATION}?token={self.SECRET}"
        before = self.server.get(path)[1]
        self.addCleanup(self.server.put, path, before)
        self.server.put(path, {**before, "Config": {**before["Config"], "LeafCertTTL": ttl, "SkipValidate": True}})

    def encrypted(self, name, **auto_encrypt):
        client = client_of(self.server, name, **self.trust, encrypt=self.gossip_key, auto_encrypt={"tls": True, **auto_encrypt},
                           acl={"enabled": True, "tokens": {"agent": self.SECRET}})
        client.config["ports"]["server"] = self.server.config["ports"]["server"]
        return client

    def tokens_of(self, node):
        return sum(f'"{node}"' in token["Description"] for token in self.server.get(f"/v1/acl/tokens?token={self.SECRET}")[1])

    def test_certificates_have_the_configured_names_and_are_renewed_in_time(self):
        self.set_leaf_ttl("65s")
        encrypted = self.encrypted("timely", dns_san=["a.example"], ip_san=["192.0.2.7"])
        encrypted.config["tls"] = {"grpc": {"use_auto_cert": True}}
        configured = self.introduced("punctual", "")
        configured.config["auto_config"].update(intro_token_file=configured.write("jwt", self.jwt("punctual") + "\n"),
                                                dns_sans=["a.example"], ip_sans=["192.0.2.7"])
        for client in (encrypted, configured):
            client.config["ports"].update(https=free_port(), grpc_tls=free_port())

        def shown(client, port):
            return ssl.get_server_certificate(("127.0.0.1", client.config["ports"][port]), timeout=PATIENCE_S)
        with encrypted, configured:
            self.assertRaises(OSError, shown, configured, "grpc_tls")
            ports = ((encrypted, "grpc_tls"), (configured, "https"))
            for port, first in [(port, shown(*port)) for port in ports]:
                for pem in (first, eventually(lambda: (now := shown(*port)) != first and now, pause_s=0.1)):
                    self.assertTrue(pem, "not renewed")
                    names = run("openssl", "x509", "-noout", "-ext", "subjectAltName", stdin=pem.encode())
                    self.assertRegex(names, rb"DNS:a\.example.*IP Address:192\.0\.2\.7")

    def test_a_certificate_that_is_due_on_arrival_is_not_replaced_at_once(self):
        for name, ttl in (("late", "20s"), ("due", "62s")):
            self.set_leaf_ttl(ttl)
            client = self.introduced(name, self.jwt(name))
            client.is_ready = lambda: "retry_in=2s" in client.log()
            with client:
                pass
            self.assertIn(self.tokens_of(name), range(1, 10))

    def test_auto_encrypt_waits_for_a_token_that_may_write_the_node(self):
        client = client_of(self.server, "encrypted", **self.trust, encrypt=self.gossip_key, auto_encrypt={"tls": True},
                           acl={"enabled": True, "tokens": {"agent_recovery": "recovery"}})
        client.config["ports"]["https"] = free_port()
        client.is_ready = lambda: "lacks permission 'node:write'" in client.log()
        with client:
            client.put("/v1/agent/token/agent?token=recovery", {"Token": self.SECRET})
            self.assertTrue(eventually(lambda: client.get("/v1/status/leader")[0] == 200))
            self.assert_renews(client)


@needs_consul
class EnrollmentOfConsulsClients(Enrollment):
    CLIENT = Consul


@needs_consul
class EnrollmentAtConsulsServer(Enrollment):
    SERVER = Consul


@needs_consul
class BesideConsul(TestCase):
    def test_either_is_the_primary_of_the_other(self):
        for first, second in ((Agent, Consul), (Consul, Agent)):
            with first(COMMON) as primary, second(secondary_of(primary)) as secondary:
                self.assertTrue(eventually(lambda: secondary.get(LEAF + "web")[0] == 200, pause_s=0.2))
                self.assertTrue(verifies(primary, secondary.get(LEAF + "web")[1], active_root(primary)))


if __name__ == "__main__":
    main()
