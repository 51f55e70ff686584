#!/usr/bin/env python3
"""Consul's frames, played back in both directions. Each scenario is what a user does at a client agent or a secondary.

OurAgents runs it on an agent of ours, whose server is the recording of Consul's. TheirAgents sends a server of ours the
calls that Consul's agent made for it. With LICTOR_CONSUL and LICTOR_RECORD=1 the recordings are made anew."""
import json
import socket
import ssl
import uuid

import consul_gossip
from certificates import CA, CLIENT, SERVER, context
from consul_peer import RECORDS, Consul, ServerPort, Tap
from consul_recording import Answers, Calls, openssl
from followed import exchange, put_instance
from lictor_e2e import Agent, TestCase, eventually, free_port, main
from test_config_entries import RECORDING, await_mesh, steady
from test_follow_consul import DNS, said

ROOT, APP, CLUSTER = (f"{n:08}-6f0e-4b7e-8d55-6a1f6a0b0a01" for n in (1, 2, 3))
ACL = {"enabled": True, "default_policy": "deny", "enable_token_replication": True,
       "tokens": {"initial_management": ROOT, "default": ROOT, "agent": ROOT, "replication": ROOT,
                  "agent_recovery": "recovery"}}
# A recorded member answers no probes.
PATIENT = {"probe_interval": "10h"}


def settings(name, secure=None, **more):
    return {"node_name": name, "node_id": str(uuid.uuid5(uuid.NAMESPACE_DNS, name)), "primary_datacenter": "dc1",
            "leave_on_terminate": False, "gossip_lan": PATIENT, "gossip_wan": PATIENT, "disable_coordinates": True,
            **({"acl": ACL, "tls": secure.strict()} if secure else {}), **more}


def client(secure=None, **more):
    return settings("edge", secure, server=False, bootstrap=False, **more)


def server_context():
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    made.load_cert_chain(SERVER.cert, SERVER.key)
    made.load_verify_locations(CA.cert)
    made.verify_mode = ssl.CERT_REQUIRED
    return half_closing(made)


def half_closing(made):
    made.options |= getattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", 0)
    return made


def authority(key=None):
    return {"enabled": True, "ca_config": {"cluster_id": CLUSTER, "root_cert_ttl": "876000h",
                                           **({"private_key": key} if key else {})}}


class Scenarios(TestCase):
    """self.agent is the client or the secondary; step() separates what must not overtake."""

    def ask(self, method, path, body=None, status=200):
        self.step()
        found, value, _headers = self.agent.request(method, "/v1/" + path, body)
        self.assertEqual(found, status, (path, value))
        return value

    def comes_to(self, status, path):
        self.assertTrue(eventually(lambda: self.agent.get("/v1/" + path)[0] == status, pause_s=0.1), path)

    def catalog(self):
        self.comes_to(200, "acl/token/self")
        self.step()
        put_instance(self.agent, "web", "n1", "10.0.0.1", Tags=["v1"], Meta={"k": "v"})
        self.assertEqual(self.agent.dig_until(["10.0.0.1"], "v1.web.service.consul").data, ["10.0.0.1"])
        self.assertEqual(self.ask("GET", "health/service/web?index=1")[0]["Service"]["Meta"], {"k": "v"})
        self.ask("POST", "query", {"Name": "q", "Service": {"Service": "web"}})
        self.assertEqual(self.agent.dig_until(["10.0.0.1"], "q.query.consul").data, ["10.0.0.1"])
        for path in ("catalog/nodes", "catalog/services", "catalog/service/web", "catalog/node/n1", "health/service/web",
                     "health/state/any", "health/ingress/web", "query", "operator/raft/configuration"):
            self.same(path)
        self.assertEqual(self.ask("GET", "peerings"), [])
        self.ask("GET", "peering/none", status=404)
        self.assertIn("cannot find peer", self.ask("POST", "operator/raft/transfer-leader", status=500))
        self.ask("PUT", "event/fire/e?token=anonymous", status=403)
        self.ask("PUT", "event/fire/e", 1)
        self.ask("PUT", "session/renew/" + ROOT, status=404)
        self.assertIs(self.ask("PUT", "kv/k", 7), True)
        self.assertEqual(self.ask("GET", "kv/k?raw"), 7)
        self.assertIn("/svc/web", self.ask("GET", "agent/connect/ca/leaf/web")["ServiceURI"])
        self.assertEqual(self.ask("GET", "connect/ca/configuration")["Provider"], "consul")
        self.tokens()
        self.ask("PUT", "catalog/deregister", {"Node": "n1"})
        self.assertEqual(self.agent.dig_until([], "web.service.consul").status, "NXDOMAIN")
        self.ask("GET", "snapshot?token=anonymous", status=403)
        self.step()
        status, _headers, archive = exchange(self.agent, "GET", "/v1/snapshot")
        self.assertEqual((status, archive[:2]), (200, b"\x1f\x8b"))
        self.assertEqual(exchange(self.agent, "PUT", "/v1/snapshot", archive)[0], 200)

    def tokens(self):
        self.ask("PUT", "acl/policy", {"Name": "app", "Rules": 'agent_prefix "" { policy = "read" }'})
        self.ask("PUT", "acl/role", {"Name": "app", "Policies": [{"Name": "app"}]})
        token = self.ask("PUT", "acl/token", {"SecretID": APP, "Roles": [{"Name": "app"}]})
        self.comes_to(200, "agent/self?token=" + APP)
        self.ask("PUT", "acl/auth-method", {"Name": "aws", "Type": "aws-iam", "MaxTokenTTL": "5m", "Config": {
            "BoundIAMPrincipalARNs": ["arn:aws:iam::1:role/a"], "MaxRetries": 2}})
        self.ask("PUT", "acl/binding-rule", {"AuthMethod": "aws", "BindType": "role", "BindName": "a"})
        for path in ("tokens", "policies", "roles", "auth-methods", "auth-method/aws", "binding-rules", "replication",
                     "token/self", f"token/{token['AccessorID']}?expanded", "policy/name/none"):
            self.same("acl/" + path)
        self.ask("DELETE", "acl/token/" + token["AccessorID"])

    def mesh(self):
        """The steps of test_config_entries.py that Consul does not refuse."""
        self.comes_to(200, "config/mesh")
        self.step()
        await_mesh(self.agent)
        with open(RECORDING, encoding="utf-8") as file:
            for step in filter(lambda step: step["answer"][0] == 200, map(json.loads, file)):
                self.step()
                self.assertEqual(steady(list(self.agent.request(*step["ask"])[:2])), step["answer"], step["ask"])

    def secondary(self):
        self.comes_to(200, "acl/token/self")
        self.comes_to(200, "agent/connect/ca/leaf/web")
        self.step()
        root, = self.agent.get("/v1/connect/ca/roots")[1]["Roots"]
        chain = self.agent.write("chain.pem", self.agent.get("/v1/agent/connect/ca/leaf/web")[1]["CertPEM"])
        openssl("verify", "-CAfile", self.agent.write("root.pem", root["RootCert"]), "-untrusted", chain, chain, given="")
        self.ask("PUT", "config", {"Kind": "service-defaults", "Name": "db", "Protocol": "http"})
        self.comes_to(200, "config/service-defaults/db")
        self.ask("DELETE", "config/service-defaults/db")
        self.comes_to(404, "config/service-defaults/db")
        self.ask("PUT", "acl/policy", {"Name": "app", "Rules": 'agent_prefix "" { policy = "read" }'})
        self.comes_to(200, "acl/policy/name/app")
        self.ask("PUT", "acl/role", {"Name": "app", "Policies": [{"Name": "app"}]})
        self.comes_to(200, "acl/role/name/app")
        token = self.ask("PUT", "acl/token", {"SecretID": APP, "Roles": [{"Name": "app"}]})
        self.comes_to(200, "agent/self?token=" + APP)
        self.ask("DELETE", "acl/token/" + token["AccessorID"])
        self.comes_to(403, "acl/token/self?token=" + APP)

    def held_port(self):
        link = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        link.bind(("127.0.0.1", free_port()))
        return link.getsockname()[1]

    def start_alone(self, agent):
        agent.is_ready = lambda: self.listens(agent)
        self.agent = self.enterContext(agent)

    @staticmethod
    def listens(agent):
        assert agent.process.poll() is None, agent.log()
        try:
            return agent.get("/v1/agent/version")
        except OSError:
            return False

    def play(self, scenario):
        scenario()
        if RECORDS:
            self.recording.save()


class OurAgents(Scenarios):
    def begin(self, name, ours, secure=None, pool="lan", **more):
        key = RECORDS and openssl("ecparam", "-genkey", "-noout", "-name", "prime256v1", given="")
        self.consul = RECORDS and self.enterContext(Consul(settings("main", secure, connect=authority(key), **more)))
        live = RECORDS and ServerPort(self.consul, half_closing(context(SERVER)))
        self.recording = Answers("to-" + name, live)
        if RECORDS:
            self.addCleanup(live.close)
            assert eventually(lambda: self.consul.get("/v1/agent/connect/ca/leaf/first")[0] == 200)
            self.recording.note("authority", lambda: {
                "CAkey": key, "CA": self.consul.get("/v1/connect/ca/roots")[1]["Roots"][0]["RootCert"]})
        self.port = free_port()
        self.addCleanup(Tap("127.0.0.1", self.port, Leader(self.recording, self.port), server_context()).close)
        self.addCleanup(self.recording.close)
        self.start_alone(Agent(ours))
        state = self.recording.note("gossip", lambda: consul_gossip.capture(self.consul, pool))
        consul_gossip.tell(self.agent, pool, state, self.held_port(), self.port)

    def step(self):
        self.recording.advance()

    def same(self, path):
        self.step()
        self.assertEqual(list(self.agent.get("/v1/" + path)), self.recording.note(
            path, lambda: list(self.consul.get("/v1/" + path))), self.recording.strangers)

    def names(self):
        """The agent's answers are those that Consul's DNS gave after each change."""
        questions = [(name + ".consul", kind) for name, kind in (
            ("web.service", "A"), ("web.service", "SRV"), ("v1.web.service", "A"), ("db.service", "AAAA"), ("n1.node", "TXT"),
            ("ext.service", "SRV"), ("web.connect", "SRV"), ("db.connect", "SRV"), ("web.virtual", "A"))]
        for number, changes in enumerate((
                [("web", "n1", "10.0.0.1", "passing", {"Tags": ["v1"], "Weights": {"Passing": 5, "Warning": 2}}),
                 ("web", "n2", "10.0.0.2", "warning", {"Address": "10.0.1.2"}), ("ext", "n4", "host.example", "passing", {}),
                 ("db", "n2", "10.0.0.2", "passing", {"Address": "fd00::7", "Connect": {"Native": True}}),
                 ("proxy", "n1", "10.0.0.1", "passing", {"Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "web"}})],
                [("web", "n1", "10.0.0.11", "critical", {})], [("web", "n9", "10.0.0.9", "passing", {})])):
            self.step()
            for *instance, fields in changes if RECORDS else ():
                put_instance(self.consul, *instance, **fields)
            for question in questions:
                expected = self.recording.note(f"{number} {question}", lambda q=question: json.dumps(said(self.consul, *q)))
                eventually(lambda q=question, e=expected: json.dumps(said(self.agent, *q)) == e)
                self.assertEqual(json.dumps(said(self.agent, *question)), expected, self.recording.strangers)

    def test_a_client_with_acls_and_tls(self):
        self.begin("client", client(CLIENT), SERVER)
        self.play(self.catalog)

    def test_config_entries(self):
        self.begin("mesh", client())
        self.play(self.mesh)

    def test_a_secondary(self):
        self.begin("secondary", settings("second", datacenter="dc2", acl=ACL), pool="wan", acl=ACL)
        self.play(self.secondary)

    def test_names_by_streams(self):
        self.begin("streams", client(**DNS), **DNS)
        self.play(self.names)

    def test_names_by_blocking_calls(self):
        self.begin("blocking", client(**DNS), **DNS, rpc={"enable_streaming": False}, use_streaming_backend=False)
        self.play(self.names)


class Leader:
    """Consul's server, which names the tap as the leader: agents open their streams there."""

    def __init__(self, recording, port):
        self.recording, self.call, self.address = recording, recording.call, f"127.0.0.1:{port}"

    def ask(self, method, args, via):
        error, body = self.recording.ask(method, args, via)
        return error, self.address if method == "Status.Leader" and body else body


class TheirAgents(Scenarios):
    def run_both(self, name, scenario, theirs, secure=None, pool="lan", **more):
        self.server = Agent(settings("main", secure, connect=authority(), **more))
        port = ServerPort(self.server, half_closing(context(SERVER)))
        self.addCleanup(port.close)
        self.recording = Calls("from-" + name, RECORDS, port, self.server.config["ports"])
        self.addCleanup(Tap.before(self.server, pool, "127.0.0.2", self.recording, tls=server_context()).close)
        self.enterContext(self.server)
        if RECORDS:
            self.start_alone(Consul(theirs))
        state = self.recording.note("gossip", lambda: consul_gossip.capture(self.agent, pool))
        if RECORDS:
            consul_gossip.join(self.agent, pool, "127.0.0.2", self.server.config["ports"]["serf_" + pool])
            self.play(scenario)
            return
        consul_gossip.tell(self.server, pool, state, self.held_port(), self.held_port())
        for where, now, recorded in self.recording.replay():
            self.assertEqual(now, recorded, where)

    def step(self):
        pass

    def same(self, path):
        self.assertEqual(self.agent.get("/v1/" + path)[0], self.server.get("/v1/" + path)[0], path)

    def test_a_client_with_acls_and_tls(self):
        self.run_both("client", self.catalog, client(CLIENT), SERVER)

    def test_config_entries(self):
        self.run_both("mesh", self.mesh, client())

    def test_a_secondary(self):
        self.run_both("secondary", self.secondary, settings("second", datacenter="dc2", acl=ACL), pool="wan", acl=ACL)


if __name__ == "__main__":
    main()
