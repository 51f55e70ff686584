"""What the tests of recorded frames share: an agent of ours before the recording of Consul's server, and a server of ours
behind the recording of Consul's agent. With LICTOR_CONSUL and LICTOR_RECORD=1 the real one takes the recording's place."""
import base64
import socket
import ssl
import uuid

import consul_gossip
from certificates import CA, SERVER, context
from consul_peer import RECORDS, Consul, ServerPort, Tap
from consul_recording import Answers, Calls, each_text, openssl
from lictor_e2e import Agent, TestCase, eventually, free_port

ROOT, APP, CLUSTER = (f"{n:08}-6f0e-4b7e-8d55-6a1f6a0b0a01" for n in (1, 2, 3))
ACL = {"enabled": True, "default_policy": "deny", "enable_token_replication": True,
       "tokens": {"initial_management": ROOT, "default": ROOT, "agent": ROOT, "replication": ROOT,
                  "agent_recovery": "recovery"}}
# A recorded member answers no probes.
PATIENT = {"probe_interval": "10h"}
KEY = base64.b64encode(bytes(range(32))).decode()
# With a keyring, but in clear: the tests read the gossip.
KEYED = {"encrypt": KEY, "encrypt_verify_incoming": False, "encrypt_verify_outgoing": False}


def settings(name, secure=None, **more):
    return {"node_name": name, "node_id": str(uuid.uuid5(uuid.NAMESPACE_DNS, name)), "primary_datacenter": "dc1",
            "leave_on_terminate": False, "gossip_lan": PATIENT, "gossip_wan": PATIENT, "disable_coordinates": True,
            **({"acl": ACL, "tls": secure.strict()} if secure else {}), **more}


def client(secure=None, **more):
    return settings("edge", secure, server=False, bootstrap=False, **more)


def server_context(verify=ssl.CERT_REQUIRED):
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    made.load_cert_chain(SERVER.cert, SERVER.key)
    made.load_verify_locations(CA.cert)
    made.verify_mode = verify
    return half_closing(made)


def half_closing(made):
    made.options |= getattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", 0)
    return made


def new_key():
    return openssl("ecparam", "-genkey", "-noout", "-name", "prime256v1", given="")


def authority(key=None):
    return {"enabled": True, "ca_config": {"cluster_id": CLUSTER, "root_cert_ttl": "876000h",
                                           **({"private_key": key} if key else {})}}


def server_port(server):
    return ServerPort(server, half_closing(context(SERVER)), half_closing(context(None)))


class Replay(TestCase):
    """self.agent is the client or the secondary; step() separates what must not overtake."""

    def ask(self, method, path, body=None, status=200):
        self.step()
        found, value, _headers = self.agent.request(method, "/v1/" + path, body)
        self.assertEqual(found, status, (path, value))
        return value

    def comes_to(self, status, path):
        self.assertTrue(eventually(lambda: self.agent.get("/v1/" + path)[0] == status, pause_s=0.1), path)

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

    def open_tap(self, address, port, callee, root):
        """Agents may show a certificate under the root of the mesh, too."""
        self.tls = tls = server_context()
        tls.load_verify_locations(cadata=root)
        self.addCleanup(Tap(address, port, callee, tls, server_context(ssl.CERT_NONE)).close)

    def play(self, scenario):
        scenario()
        if RECORDS:
            self.recording.save()


class TheirServer(Replay):
    """self.consul is there only while recording."""

    def begin(self, name, ours, secure=None, pool="lan", **more):
        self.serve(name, secure, **more)
        self.start_alone(Agent(ours))
        self.introduce(pool)

    def serve(self, name, secure=None, kind=Answers, **more):
        key = RECORDS and new_key()
        self.consul = RECORDS and Consul(settings("main", secure, connect=authority(key), **more))
        if RECORDS:
            self.consul.config["ports"]["grpc_tls"] = free_port()  # for peerings
            self.enterContext(self.consul)
        live = RECORDS and server_port(self.consul)
        self.recording = kind("to-" + name, live)
        if RECORDS:
            self.addCleanup(live.close)
            assert eventually(lambda: self.consul.get("/v1/agent/connect/ca/leaf/first")[0] == 200)
        self.root = self.recording.note("authority", lambda: {
            "CAkey": key, "CA": self.consul.get("/v1/connect/ca/roots")[1]["Roots"][0]["RootCert"]})["CA"]
        self.port, self.gossip_port = free_port(), self.held_port()
        self.leader = Leader(self.recording, self.port, self.gossip_port)
        self.open_tap("127.0.0.1", self.port, self.leader, self.root)
        self.addCleanup(self.recording.close)

    def introduce(self, pool="lan"):
        state = self.recording.note("gossip", lambda: consul_gossip.capture(self.consul, pool))
        consul_gossip.tell(self.agent, pool, state, self.gossip_port, self.port)

    def step(self):
        self.recording.advance()

    def same(self, path):
        self.step()
        self.assertEqual(list(self.agent.get("/v1/" + path)), self.recording.note(
            path, lambda: list(self.consul.get("/v1/" + path))), self.recording.strangers)

    def has_called(self, method, *texts):
        """For a call in the background, whose effect the recording would show without it."""
        self.assertTrue(eventually(lambda: self.recording.has_taken(method, texts)), (method, texts, self.recording.strangers))


class Leader:
    """Consul's server, which names the tap as the leader, and a port of the test's as the member to join."""

    def __init__(self, recording, port, gossip_port):
        self.recording, self.call = recording, recording.call
        self.port, self.member = port, f"127.0.0.1:{gossip_port}"
        self.others = {}  # by the recorded address of another server, the port of its tap

    def ask(self, method, args, via):
        error, body = self.recording.ask(method, args, via)
        if method.startswith("AutoConfig"):
            body = each_text(body, lambda text: self.member if text.startswith("127.0.0.1:") else text)
        return error, f"127.0.0.1:{self.others.get(body, self.port)}" if method == "Status.Leader" and body else body


class OurServer(Replay):
    """self.agent is there only while recording."""

    def run_both(self, name, scenario, theirs, secure=None, pool="lan", **more):
        self.prepare(name, secure, **more)
        self.addCleanup(Tap.before(self.server, pool, "127.0.0.2", self.recording, tls=server_context()).close)
        self.enterContext(self.server)
        if RECORDS:
            self.start_alone(Consul(theirs))
        state = self.recording.note("gossip", lambda: consul_gossip.capture(self.agent, pool))
        if RECORDS:
            consul_gossip.join(self.agent, pool, "127.0.0.2", self.server.config["ports"]["serf_" + pool])
        else:
            consul_gossip.tell(self.server, pool, state, self.held_port(), self.held_port())
        self.play(scenario)

    def prepare(self, name, secure=None, **more):
        self.server = Agent(settings("main", secure, connect=authority(), **more))
        port = server_port(self.server)
        self.addCleanup(port.close)
        self.recording = Calls("from-" + name, RECORDS, port, self.server.config["ports"])

    def serve_apart(self):
        """Consul's agent will know our server, but be no member of its pool: a recorded member answers no queries."""
        self.enterContext(self.server)
        self.assertTrue(eventually(lambda: "RootCert" in str(self.server.get("/v1/connect/ca/roots"))))
        self.port, self.gossip_port = free_port(), self.held_port()
        self.open_tap("127.0.0.1", self.port, Leader(self.recording, self.port, self.gossip_port),
                      self.server.get("/v1/connect/ca/roots")[1]["Roots"][0]["RootCert"])

    def introduce(self):
        consul_gossip.tell(self.agent, "lan", consul_gossip.capture(self.server, "lan"), self.gossip_port, self.port)

    def play(self, scenario):
        if RECORDS:
            super().play(scenario)
            return
        for where, now, recorded in self.recording.replay():
            self.assertEqual(now, recorded, where)

    def step(self):
        pass

    def same(self, path):
        self.assertEqual(self.agent.get("/v1/" + path)[0], self.server.get("/v1/" + path)[0], path)
