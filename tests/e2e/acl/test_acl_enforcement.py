#!/usr/bin/env python3
"""ACLs at every way in, on two servers and a client. A token without rights walks the tables of
routes, methods and relay kinds: it must learn nothing and change nothing."""
import base64
import contextlib
import glob
import http.client
import json
import os
import pathlib
import re
import socket
import struct
import subprocess
import urllib.parse
import uuid

import grpc_client
from consul_rpc import Connection, Plain, call, msgpack
from heartbeats import PASSING, Sender
from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, free_port, main
from test_edges import await_weights

CONTROL = pathlib.Path(__file__).resolve().parents[3] / "control"
ROOT, UNKNOWN = str(uuid.uuid4()), str(uuid.uuid4())
CANARY = "classified42"  # in every object named "hidden"; its base64 has no padding
FILTERED = "X-Consul-Results-Filtered-By-ACLs"
KINDS = {name: int(number) for name, number in re.findall(
    r"RELAY_(\w+) = (\d+),", (CONTROL / "wire/relay/relay_codec.h").read_text())}

# What may be declared ANYONE: public facts, and endpoints that authenticate by themselves.
OPEN = re.compile(r"/(ui/)?$|/v1/(status/|acl/|internal/acl/|agent/(version|token/)|\w+/datacenters)"
                  r"|.*/ca/roots|Status\.|ACL\.|Auto\w+\.|\w+\.ListDatacenters|ConnectCA\.Roots")
# Only PCRE2 understands it, and it uses up a request's budget on any text of 40 letters.
RUNAWAY, LONG, GAVE_UP = r"^(?=.)(\w+)+\W", "a" * 40, "too many steps"
CHECKED_BEFORE = re.compile("(AGENT|OPERATOR|KEYRING|MESH|PEERING|ACLS)_")


def rule(keyword, name, policy):
    return f'{keyword} "{name}" {{ policy = "{policy}" }}\n'


def send(agent, token, method, path, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", agent.http_port, timeout=PATIENCE_S)
    connection.request(method, path, None if body is None else json.dumps(body),
                       {"X-Consul-Token": token} if token else {})
    return contextlib.closing(connection)


def ask(*request):
    with send(*request) as connection:
        response = connection.getresponse()
        return response.status, response.read().decode(errors="replace"), response.headers


def pack(value):
    return msgpack.packb(value, use_bin_type=True)


class Enforcement(TestCase):
    @classmethod
    def start(cls, name, tokens, **config):
        acl = {"enabled": True, "default_policy": "deny", "tokens": tokens}
        agent = Agent({"node_name": name, "acl": acl, "leave_on_terminate": False, "primary_datacenter": "dc1",
                       "connect": {"enabled": True}, "performance": {"raft_multiplier": 10}, **config})
        agent.config["ports"].update(health=free_port(), beat=free_port())
        cls.enterClassContext(agent)
        return agent

    @classmethod
    def setUpClass(cls):
        # The leader's default token must never serve those who come in by the server port.
        cls.leader = cls.start("leader", {"initial_management": ROOT, "default": ROOT})
        cls.port = cls.leader.config["ports"]["server"]
        cls.gossip = f"127.0.0.1:{cls.leader.config['ports']['serf_lan']}"
        assert eventually(lambda: ask(cls.leader, ROOT, "GET", "/v1/acl/token/self")[0] == 200)
        assert eventually(lambda: "lan_ipv4" in str(cls.root("GET", "/v1/catalog/node/leader")))
        cls.nobody = cls.token("")
        cls.dns = cls.token(rule("node_prefix", "", "read"))
        joining = {"bootstrap": False, "retry_join": [cls.gossip], "retry_interval": "200ms"}
        cls.follower = cls.start("follower", {"dns": cls.dns}, **joining)
        cls.client = cls.start("client", {"dns": cls.dns, "agent": cls.token(rule("node", "client", "write"))},
                               server=False, **joining)
        cls.agents = (cls.follower, cls.client)
        for agent in cls.agents:
            assert eventually(lambda: ask(agent, ROOT, "GET", "/v1/agent/self")[0] == 200)
        cls.hide()

    @classmethod
    def root(cls, method, path, body=None, agent=None):
        status, text, _ = ask(agent or cls.leader, ROOT, method, path, body)
        assert status == 200, (path, status, text)
        return json.loads(text or "null")

    @classmethod
    def token(cls, rules):
        """A secret, which is also the name of its policy."""
        secret = str(uuid.uuid4())
        cls.root("PUT", "/v1/acl/policy", {"Name": secret, "Rules": rules})
        cls.root("PUT", "/v1/acl/token", {"SecretID": secret, "Policies": [{"Name": secret}]})
        return secret

    def set_rules(self, secret, rules):
        policy = self.root("GET", f"/v1/acl/policy/name/{secret}")["ID"]
        self.root("PUT", f"/v1/acl/policy/{policy}", {"Name": secret, "Rules": rules})

    def register(self, node, service, address):
        self.root("PUT", "/v1/catalog/register",
                  {"Node": node, "Address": address, "Service": {"Service": service}})

    @classmethod
    def hide(cls):
        meta = {"note": CANARY}
        cls.root("PUT", "/v1/catalog/register", {
            "Node": "hidden", "Address": "10.9.9.9", "NodeMeta": meta,
            "Service": {"Service": "hidden", "Port": 1, "Tags": [CANARY], "Connect": {"Native": True}},
            "Check": {"Name": "hidden", "ServiceID": "hidden", "Notes": CANARY, "Status": "passing"}})
        # For lists that show nothing but names.
        cls.root("PUT", "/v1/catalog/register", {
            "Node": CANARY, "Address": "10.9.9.8", "Check": {"Name": CANARY},
            "Service": {"Service": CANARY, "Kind": "connect-proxy", "Port": 1,
                        "Proxy": {"DestinationServiceName": "hidden"}}})
        for node in ("hidden", CANARY):
            cls.root("PUT", "/v1/coordinate/update", {"Node": node, "Segment": CANARY, "Coord": {"Vec": [0] * 8}})
        cls.root("PUT", "/v1/acl/role", {"Name": "hidden", "Description": CANARY})
        cls.root("PUT", "/v1/kv/hidden", "xx" + CANARY)
        cls.root("PUT", f"/v1/kv/hidden/{CANARY}")
        cls.root("PUT", "/v1/event/fire/hidden", "xx" + CANARY)
        cls.root("PUT", "/v1/config", {"Kind": "service-defaults", "Name": "hidden", "Meta": meta})
        cls.root("PUT", "/v1/connect/intentions/exact?source=hidden&destination=hidden",
                 {"Action": "deny", "Description": CANARY})
        cls.root("PUT", "/v1/acl/policy", {"Name": "hidden", "Description": CANARY})
        cls.session = cls.root("PUT", "/v1/session/create", {"Name": CANARY, "Node": "hidden", "Checks": []})["ID"]
        cls.query = cls.root("POST", "/v1/query",
                             {"Name": "hidden", "Service": {"Service": "hidden", "Tags": [CANARY]}})["ID"]
        for agent in cls.agents:
            cls.root("PUT", "/v1/agent/service/register", {
                "Name": "hidden", "Meta": meta, "Check": {"CheckID": "hidden", "TTL": "1h", "Notes": CANARY}}, agent)

    def assertSilent(self, answer):
        for secret in (CANARY, base64.b64encode(CANARY.encode()).decode(), ROOT):
            self.assertNotIn(secret, str(answer))

    @contextlib.contextmanager
    def nothing_changes(self):
        def state():
            return [self.root("GET", "/v1/" + path) for path in (
                "catalog/node/hidden", "health/node/hidden", "kv/hidden?recurse", "session/list", "query",
                "config/service-defaults", "connect/intentions", "acl/policies")]
        before = state()
        yield
        self.assertEqual(state(), before)

    def paths_of(self, pattern):
        names = {"/v1/agent/join/": [self.gossip], "/v1/health/state/": ["any"], "/v1/agent/token/": ["default"],
                 "/v1/config/": ["service-defaults", "service-defaults/hidden"],
                 "/v1/query/": [self.query, "hidden/execute", "hidden/explain"],
                 "/v1/kv/": ["hidden", "hidden?recurse", "hidden?keys"]}.get(pattern, ["hidden"])
        if re.match("/v1/session/(info|renew|destroy)", pattern):
            names = [self.session]
        for name in names if pattern.endswith("/") else [""]:
            yield pattern + name + ("" if "?" in name else
                                    "?enable=true&by=source&name=hidden&source=hidden&destination=hidden&kind=")

    @staticmethod
    def body_of(pattern):
        bodies = {"catalog/": {"Node": "hidden", "Address": "10.0.0.1"},
                  "check/register": {"Name": "x", "TTL": "1h"}, "check/update": {"Status": "passing"},
                  "beat/host": {"Checks": ["hidden"]}, "txn": [{"KV": {"Verb": "delete", "Key": "hidden"}}],
                  "coordinate": {"Node": "hidden", "Coord": {"Vec": [0] * 8}},
                  "v1/config": {"Kind": "service-defaults", "Name": "hidden"}, "authorize": {"Target": "hidden"},
                  "intentions/exact": {"Action": "allow"},
                  "intentions": {"SourceName": "x", "DestinationName": "hidden", "Action": "allow"},
                  "query": {"Name": "x", "Service": {"Service": "x"}}}
        return next((body for part, body in bodies.items() if part in pattern), {"Name": "x"})

    def test_no_route_serves_a_token_without_rights(self):
        table = (CONTROL / "api/routes.c").read_text()
        routes = re.findall(r'\{(HTTP_[\w |]+),\s*"?([^",]+)"?,\s*\w+,\s*(\w+)', table)
        self.assertEqual(len(routes), table.count("{HTTP_"))
        with self.nothing_changes():
            for methods, pattern, permission in routes:
                pattern = {"QUERY_FAILOVER_PATH": "/v1/internal/query",
                           "API_KEYRING_REMOTE_PATH": "/v1/internal/keyring"}.get(pattern, pattern)
                for method in re.findall(r"HTTP_(\w+)", methods.replace("ANY", "GET")):
                    for path in self.paths_of(pattern):
                        with self.subTest(method=method, path=path):
                            self.assertTrue(permission != "ANYONE" or OPEN.match(pattern))
                            self.check_route(method, path, permission)

    def check_route(self, method, path, permission):
        body = None if method == "GET" else self.body_of(path)
        for agent in self.agents:
            status, text, _ = ask(agent, self.nobody, method, path, body)
            self.assertSilent(text)
            self.assertTrue("/agent/members" not in path or text == "[]", text)
            if CHECKED_BEFORE.match(permission):
                self.assertEqual(status, 403, text)
            if method != "GET":
                self.assertGreaterEqual(status, 400, text)
            if permission != "ANYONE":
                self.assertEqual(ask(agent, UNKNOWN, method, path, body)[:2], (403, "ACL not found"))

    def test_no_method_serves_a_token_without_rights(self):
        methods = re.findall(r'\b(?!REFUSE)[A-Z_]+\("(\w+\.\w+)",[^()]*?(\w+)\)',
                             (CONTROL / "api/consul_rpc/methods.c").read_text())
        self.assertGreater(len(methods), 60)
        names = dict.fromkeys(("Node", "ServiceName", "Key", "Prefix", "Name", "QueryIDOrName"), "hidden")
        common = {**names, "Datacenter": "dc1", "State": "any", "SessionID": self.session, "QueryID": self.query,
                  "Address": "10.0.0.1", "Op": "delete", "DirEnt": {"Key": "hidden"}, "Operation": "list",
                  "Kind": "service-defaults", "Query": {"ID": self.query, "Service": {"Service": "hidden"}}}
        special = {"Internal.ExportedServicesForPeer": {"PeerName": "hidden"},
                   "Session.Apply": {"Op": "destroy", "Session": {"ID": self.session}},
                   "Txn.Read": {"Ops": [{"KV": {"Verb": "get", "DirEnt": {"Key": "hidden"}}}]},
                   "Txn.Apply": {"Ops": [{"KV": {"Verb": "get-tree", "DirEnt": {"Key": "hidden"}}}]}}
        node_reader = self.token(rule("node", "hidden", "read"))
        with self.nothing_changes(), Plain(self.port) as rpc:
            rpc.unpacker = msgpack.Unpacker(unicode_errors="replace")  # times are raw bytes
            for method, permission in methods:
                with self.subTest(method=method):
                    args = {**common, **special.get(method, {})}
                    for token in (self.nobody, ""):
                        head, body = rpc.ask(method, {**args, "Token": token})
                        self.assertSilent((head, body))
                        if CHECKED_BEFORE.match(permission):
                            self.assertIn("Permission denied", head["Error"])
                        self.assertTrue(head["Error"] or not permission.endswith("_WRITE"))
                    if not OPEN.match(method):
                        self.assertEqual(rpc.ask(method, {**args, "Token": UNKNOWN})[0]["Error"], "ACL not found")
            self.assertIn(CANARY, str(rpc.ask("Internal.NodeDump", {**common, "Token": ROOT})))
            answer = rpc.ask("Internal.NodeInfo", {**common, "Token": node_reader})[1]
            self.assertTrue(answer["ResultsFilteredByACLs"])
            self.assertFalse(answer["Dump"][0]["Services"] or answer["Dump"][0]["Checks"])

    def runaway_filters(self):
        """Adds rows on which RUNAWAY gives up, and returns a filter for each shape of row."""
        meta = {"long": LONG}
        self.root("PUT", "/v1/catalog/register", {
            "Node": "hidden", "Address": "10.9.9.9", "NodeMeta": {"note": CANARY, **meta},
            "Service": {"ID": LONG, "Service": "hidden", "Meta": meta, "Connect": {"Native": True}},
            "Check": {"Name": LONG, "ServiceID": LONG, "Status": "passing"}})
        self.addCleanup(self.root, "PUT", "/v1/catalog/deregister", {"Node": "hidden", "ServiceID": LONG})
        self.root("PUT", "/v1/agent/service/register",
                  {"Name": LONG, "Meta": meta, "Check": {"Name": LONG, "TTL": "1h"}}, self.follower)
        self.addCleanup(self.root, "PUT", f"/v1/agent/service/deregister/{LONG}", None, self.follower)
        self.root("PUT", "/v1/connect/intentions/exact?source=x&destination=hidden", {"Action": "deny", "Description": LONG})
        self.addCleanup(self.root, "DELETE", "/v1/connect/intentions/exact?source=x&destination=hidden")
        return [f'"long" in {field} and {field}.long matches `{RUNAWAY}`'
                for field in ("Meta", "NodeMeta", "Node.Meta")] + [
                    f"{field} matches `{RUNAWAY}`" for field in ("Name", "Description")]

    def half_blind_tokens(self):
        """None may see the node or the instances that runaway_filters() puts into the catalog."""
        return "", self.nobody, self.token(rule("node", "other", "read") + rule("service", "other", "read"))

    def test_no_route_filters_hidden_rows(self):
        filters, tokens, gave_up = self.runaway_filters(), self.half_blind_tokens(), set()
        for pattern in re.findall(r'\{HTTP_GET,\s*"([^"]+)",\s*\w+,\s*(?:NODE_READ|SERVICE_READ|BY_HANDLER)',
                                  (CONTROL / "api/routes.c").read_text()):
            for text in filters:
                path = next(self.paths_of(pattern)) + "&filter=" + urllib.parse.quote(text)
                status, body, _ = ask(self.follower, ROOT, "GET", path)
                if GAVE_UP in body:
                    self.assertEqual(status, 500, path)
                    gave_up.add(pattern)
                    for token in tokens:
                        self.assertIn(ask(self.follower, token, "GET", path)[0], (200, 403), path)
        self.assertLessEqual({"/v1/" + path for path in (
            "agent/services", "agent/checks", "catalog/nodes", "catalog/services", "catalog/service/", "catalog/connect/",
            "catalog/node/", "catalog/node-services/", "health/node/", "health/checks/", "health/service/",
            "health/connect/", "health/state/", "connect/intentions", "internal/ui/nodes", "internal/ui/services")}, gave_up)
        services = self.token(rule("service_prefix", "", "read"))
        path = "/v1/catalog/services?cached&filter=" + urllib.parse.quote(filters[1])
        self.assertEqual(ask(self.follower, services, "GET", path)[:2], (200, "{}"))
        self.assertEqual([ask(self.client, ROOT, "GET", path)[0] for _ in range(2)], [500, 500])

    def test_no_method_filters_hidden_rows(self):
        filters, tokens, gave_up = self.runaway_filters(), self.half_blind_tokens(), set()
        methods = re.findall(r'\b(?:READ|MESH)\("((?:Catalog|Health|Internal|Intention)\.\w+)"',
                             (CONTROL / "api/consul_rpc/methods.c").read_text())
        with Plain(self.port) as rpc:
            rpc.unpacker = msgpack.Unpacker(unicode_errors="replace")
            for method in methods:
                for text in filters:
                    args = {"Datacenter": "dc1", "Node": "hidden", "ServiceName": "hidden", "State": "any", "Filter": text}
                    if GAVE_UP in rpc.ask(method, {**args, "Token": ROOT})[0]["Error"]:
                        gave_up.add(method)
                        for token in tokens:
                            self.assertEqual(rpc.ask(method, {**args, "Token": token})[0]["Error"], "", method)
        self.assertLessEqual({"Catalog.ListNodes", "Catalog.ListServices", "Catalog.ServiceNodes", "Catalog.NodeServices",
                              "Health.ServiceNodes", "Health.ChecksInState", "Internal.NodeDump", "Intention.List"}, gave_up)

    def test_the_filtered_header_tells_nothing_of_hidden_rows(self):
        paths = ["catalog/nodes?node-meta=note:{}", "catalog/service/hidden?tag={}", "catalog/connect/hidden?node-meta=note:{}",
                 "catalog/services?filter=NodeMeta.note=={}", "health/service/hidden?tag={}", "coordinate/nodes?segment={}",
                 "health/service/hidden?node-meta=note:{}", "health/checks/hidden?node-meta=note:{}",
                 "health/node/hidden?node-meta=note:{}", "health/state/critical?node-meta=note:{}"]
        token = self.token(rule("node", "other", "read") + rule("service", "hidden", "read"))
        with Plain(self.port) as rpc:
            rpc.unpacker = msgpack.Unpacker(unicode_errors="replace")
            for guess in (CANARY, "wrong"):
                for path in paths:
                    status, text, headers = ask(self.follower, token, "GET", "/v1/" + path.format(guess))
                    self.assertEqual((status, json.loads(text) or None, headers[FILTERED]), (200, None, "true"), path)
                args = {"Datacenter": "dc1", "Token": token, "ServiceName": "hidden", "State": "any",
                        "NodeMetaFilters": {"note": guess}, "Query": {"Service": {"Service": "hidden", "Tags": [guess]}}}
                for method in ("Catalog.ListNodes", "Catalog.ServiceNodes", "Health.ServiceNodes", "Health.ChecksInState",
                               "Health.ServiceChecks", "PreparedQuery.ExecuteRemote"):
                    self.assertTrue(rpc.ask(method, args)[1]["ResultsFilteredByACLs"], (method, guess))

    def test_lists_that_stop_early_keep_the_filtered_header(self):
        for path in ("agent/services", "agent/checks", "agent/members", "query", "session/node/hidden", "internal/ui/services",
                     "lictor/services", "lictor/service/hidden", "query/hidden/execute"):
            self.assertEqual(ask(self.follower, self.nobody, "GET", "/v1/" + path)[2][FILTERED], "true", path)
            self.assertIsNone(ask(self.follower, "", "GET", "/v1/" + path)[2][FILTERED], path)
        for prefix, header in (("hidden", "true"), ("absent", None)):
            ops = [{"KV": {"Verb": "get-tree", "Key": prefix}}]
            status, text, headers = ask(self.follower, self.nobody, "PUT", "/v1/txn", ops)
            self.assertEqual((status, json.loads(text)["Results"], headers[FILTERED]), (200, [], header))

    def test_selecting_service_names_needs_no_right_to_nodes(self):
        token = self.token(rule("service", "hidden", "read"))
        for query, args in ((f"node-meta=note:{CANARY}", {"NodeMetaFilters": {"note": CANARY}}),
                            ("filter=ServicePort==1", {"Filter": "ServicePort==1"})):
            text = ask(self.follower, token, "GET", "/v1/catalog/services?" + query)[1]
            self.assertEqual(json.loads(text), {"hidden": [CANARY]})
            with Plain(self.port) as rpc:
                answer = rpc.ask("Catalog.ListServices", {"Datacenter": "dc1", "Token": token, **args})[1]
            self.assertEqual(answer["Services"], {"hidden": [CANARY]})

    def test_nothing_is_compiled_or_searched_for_a_token_without_rights(self):
        """A pattern that cannot be compiled shows who has tried, and an unknown ID who has searched."""
        text = "Meta.x matches `(`"
        template = {"Name": "x", "Service": {"Service": "x"}, "Template": {"Type": "name_prefix_match", "Regexp": "("}}
        requests = [("GET", f"/v1/{path}?filter={urllib.parse.quote(text)}", None, 500, 200) for path in (
            "catalog/nodes", "agent/services", "connect/intentions", "config/service-defaults")] + [
            ("POST", "/v1/query", template, 500, 403), ("PUT", "/v1/event/fire/x?node=(", None, 500, 403),
            ("GET", f"/v1/connect/intentions/{UNKNOWN}", None, 404, 403),
            ("DELETE", f"/v1/connect/intentions/{UNKNOWN}", None, 500, 403)]
        for method, path, body, with_rights, without in requests:
            self.assertEqual([ask(self.follower, token, method, path, body)[0] for token in (ROOT, self.nobody, "")],
                             [with_rights, without, without], path)
        with Plain(self.port) as rpc:
            def error(method, token, **args):
                return rpc.ask(method, {"Datacenter": "dc1", "Token": token, **args})[0]["Error"]
            self.assertIn("Failed to compile", error("Catalog.ListNodes", ROOT, Filter=text))
            self.assertEqual(error("Catalog.ListNodes", "", Filter=text), "")
            self.assertIn("Permission denied", error("PreparedQuery.Apply", "", Op="create", Query=template))

    def test_a_waiting_filter_works_once_its_token_has_rights(self):
        token, path = self.token(""), "/v1/catalog/nodes?filter=Node+matches+late"
        index = ask(self.leader, token, "GET", path)[2]["X-Consul-Index"]
        with send(self.leader, token, "GET", f"{path}&index={index}") as waiting:
            self.set_rules(token, rule("node", "late", "read"))
            self.register("late", "late", "10.9.9.7")
            self.addCleanup(self.root, "PUT", "/v1/catalog/deregister", {"Node": "late"})
            self.assertEqual([node["Node"] for node in json.load(waiting.getresponse())], ["late"])

    def test_a_template_that_gives_up_is_an_error(self):
        query = self.root("POST", "/v1/query", {"Name": "aaaa", "Service": {"Service": "${match(1)}"},
                                                "Template": {"Type": "name_prefix_match", "Regexp": RUNAWAY}})["ID"]
        self.addCleanup(self.root, "DELETE", f"/v1/query/{query}")
        status, text, _ = ask(self.leader, ROOT, "GET", f"/v1/query/{LONG}/execute")
        self.assertEqual(status, 500)
        self.assertIn(GAVE_UP, text)
        self.assertEqual(self.leader.dig(f"{LONG}.query.consul").status, "SERVFAIL")
        self.assertEqual(self.leader.dig("aaaa.query.consul").status, "NXDOMAIN")

    def relay(self, kind, token, message):
        """The first message that comes back, beats of the feed aside."""
        if token:
            kind, message = "ENVELOPE", bytes([KINDS[kind]]) + token.encode() + b"\0" + message
        with Connection(self.port, b"R") as connection:
            connection.send(struct.pack(">IBBBxQ", len(message), 1, KINDS[kind], 1, 1) + message)
            while True:
                answer = connection.receive(struct.unpack_from(">I", connection.receive(16))[0])
                if not (len(answer) == 18 and answer[0] == 3):
                    return answer

    def test_no_relay_kind_serves_a_token_without_rights(self):
        def reads(token):
            question = b"\0\1\0\0\0\1" + bytes(6) + b"\6hidden\4node\6consul\0\0\x10\0\1"
            return {"REQUEST": pack([1, 0, 0, b"/v1/kv/hidden?raw", b"", [b"X-Consul-Token", token.encode()]]),
                    "FOLLOW": bytes(16), "DNS": b"\0\2\0" + question,
                    "CALL": pack({"method": "KVS.Get", "args": pack({"Key": "hidden", "Token": token}),
                                  "origin": "dc2"}),
                    "SUBSCRIBE": grpc_client.request("hidden") + grpc_client.texts((3, token.encode()))}
        self.assertEqual(set(KINDS) - set(reads("")),
                         {"PROPOSE", "LOADS", "ENVELOPE", "INDEX", "CANCEL", "PING", "MORE", "NOTE"})
        for kind, message in reads(ROOT).items():
            self.assertIn(CANARY.encode(), self.relay(kind, ROOT, message), kind)
        self.assertIn(b"hidden", self.relay("LOADS", ROOT, b"".join(map(pack, (0, 0, "hidden", "hidden", 1, 7)))))
        with self.nothing_changes():
            for token in ("", self.nobody, UNKNOWN):
                for kind, message in reads(token).items():
                    self.assertSilent((kind, self.relay(kind, token, message)))
                for command in (b"\1\2" + pack({"Node": "hidden", "Service": "", "Check": ""}),
                                b"\2\x0d" + pack({"Ops": [[0, 0, ["kind", "name", "{}"]]]})):
                    self.assertRegex(self.relay("PROPOSE", token, command), b"Permission denied|ACL not found")
                load = b"".join(map(pack, (0, 0, "leader", "consul", 1, 7)))
                self.assertNotIn(b"hidden", self.relay("LOADS", token, load))
        self.assertNotIn(b"leader", self.relay("LOADS", ROOT, b"\0\0"))
        for malformed in (b"", b"\4", b"\4no end", b"\x0c\0\4\0"):
            self.assertEqual(self.relay("ENVELOPE", "", malformed), b"")

    def test_a_snapshot_on_the_server_port_needs_acl_write(self):
        for token in ("", self.nobody, ROOT):
            with Connection(self.port, b"\5") as connection:
                connection.send(pack({"Datacenter": "dc1", "Token": token, "Op": 0}))
                answer = b"".join(iter(lambda: connection.socket.recv(65536), b""))
            self.assertEqual(b"lacks permission 'acl:write'" in answer, token != ROOT)

    def test_a_restore_is_refused_before_its_archive(self):
        head = "PUT /v1/snapshot HTTP/1.1\r\nHost: localhost\r\nX-Consul-Token: %s\r\nContent-Length: %d\r\n%s\r\n"
        expect = "Expect: 100-continue\r\n"
        for agent in self.agents:
            for *fields, status in (("", 1 << 30, "", 403), (UNKNOWN, 9, expect, 403), (self.nobody, 9, expect, 403),
                                    (ROOT, 9, expect, 100), (self.token('acl = "write"'), 9, expect, 100)):
                with Connection(agent.http_port, (head % tuple(fields)).encode()) as connection:
                    self.assertEqual(int(connection.receive(12)[9:]), status, fields)
            self.assertIn("'acl:write'", ask(agent, self.nobody, "PUT", "/v1/snapshot", "x" * 300_000)[1])
        for token, text in (("", b"'acl:write'"), (UNKNOWN, b"ACL not found"), (ROOT, b"gzip")):
            with Connection(self.port, b"\5" + pack({"Token": token, "Op": 1}) + bytes(100)) as connection:
                if token == ROOT:
                    connection.socket.shutdown(socket.SHUT_WR)
                self.assertIn(text, b"".join(iter(lambda: connection.socket.recv(65536), b"")))

    def test_loads_need_the_right_to_read_their_node(self):
        self.register("busy", "loaded", "10.6.0.1")
        service = rule("service", "loaded", "read")
        reporter, reader = self.token(rule("node", "busy", "write")), self.token(service + rule("node", "busy", "read"))
        report = b"".join(map(pack, (0, 0, "busy", "loaded", 1, 7)))
        self.assertNotIn(b"busy", self.relay("LOADS", f"{self.nobody}\n{ROOT}", report))
        self.assertNotIn(b"busy", self.relay("LOADS", f"{reporter}\n{UNKNOWN}", report))
        self.assertIn(b"busy", self.relay("LOADS", f"{self.nobody}\n{reader}", b"\0\0"))
        self.assertNotIn(b"busy", self.relay("LOADS", self.token(service), b"\0\0"))

    def test_a_client_reports_loads_as_agent_and_learns_them_as_dns(self):
        nodes = rule("node_prefix", "", "read")
        self.set_rules(self.dns, nodes + rule("service", "web", "read"))
        self.addCleanup(self.set_rules, self.dns, nodes)
        for port, agent in enumerate(self.agents, 80):
            self.root("PUT", "/v1/agent/service/register", {
                "Name": "web", "Port": port, "Weights": {"Passing": 8, "Warning": 1},
                "Check": {"TTL": "1h", "Status": "passing"}}, agent)
        await_weights(self.client, [8, 8])
        for agent in self.agents:
            grant = self.root("PUT", "/v1/agent/beat/host/all", {"Checks": ["service:web"]}, agent)
            Sender(grant).beat([PASSING], load=150)
        for agent in self.agents:
            await_weights(agent, [4, 4])

    def test_another_spelling_of_a_service_does_not_show_its_mesh_settings(self):
        token = self.token(rule("service_prefix", "", "read") + rule("service", "hidden", "deny"))
        for path in ("discovery-chain/", "connect/intentions/match?by=destination&name=",
                     "connect/intentions/check?source=a&destination="):
            self.assertEqual([ask(self.client, token, "GET", f"/v1/{path}{name}")[0] for name in ("HIDDEN", "OTHER")],
                             [403, 200], path)
        with Plain(self.port) as rpc:
            for method in ("ConfigEntry.ResolveServiceConfig", "Catalog.VirtualIPForService"):
                head, _ = rpc.ask(method, {"Name": "HIDDEN", "ServiceName": "HIDDEN", "Token": token})
                self.assertIn("Permission denied", head["Error"], method)

    def test_cached_and_malformed_reads_are_answered_as_by_consul(self):
        for agent in self.agents:
            for path, *expected in (("health/connect/hidden?cached", 200, "[]"),
                                    ("health/service/hidden?cached", 200, "[]"),
                                    ("health/connect/hidden?cached&near=leader", 403, "Permission denied"),
                                    ("operator/usage?index=x", 400, "Invalid index")):
                *answer, headers = ask(agent, self.nobody, "GET", "/v1/" + path)
                self.assertEqual((answer, headers[FILTERED]), (expected, None), path)

    def assertResolves(self, name, addresses):
        for agent in self.agents:
            self.assertEqual(agent.dig_until(addresses, name).data, addresses, agent.config["node_name"])

    def assertHealth(self, service, status):
        def probe():
            with Connection(agent.config["ports"]["health"], b"GET /health/%s HTTP/1.0\r\n\r\n" % service) as link:
                return int(link.receive(12)[9:])
        for agent in self.agents:
            self.assertTrue(eventually(lambda: probe() == status), agent.config["node_name"])

    def test_another_datacenter_judges_by_the_token_of_the_first_agent(self):
        token = self.token(rule("node", "near", "read") + rule("service", "afar", "read"))
        for node, address in (("near", "10.4.0.1"), ("private", "10.4.0.2")):
            self.register(node, "afar", address)
        other = self.start("other", {"dns": token, "replication": ROOT}, datacenter="dc2", retry_interval_wan="200ms",
                           retry_join_wan=[f"127.0.0.1:{self.leader.config['ports']['serf_wan']}"])
        self.assertEqual(other.dig_until(["10.4.0.1"], "afar.service.dc1.consul").data, ["10.4.0.1"])
        self.assertEqual(other.dig("private.node.dc1.consul").data, [])
        self.assertEqual(ask(other, "", "GET", "/v1/kv/hidden?dc=dc1")[0], 403)
        local = self.root("PUT", "/v1/acl/token", {"Local": True, "Policies": [{"Name": "global-management"}]})
        restore = pack({"Datacenter": "dc1", "Token": local["SecretID"], "Op": 1})
        with Connection(other.config["ports"]["server"], b"\5" + restore + bytes(100)) as connection:
            connection.socket.shutdown(socket.SHUT_WR)
            self.assertIn(b"gzip", b"".join(iter(lambda: connection.socket.recv(65536), b"")))
        query = {"Name": "away", "Token": token, "Service": {"Service": "afar", "Failover": {"Datacenters": ["dc1"]}}}
        self.assertTrue(eventually(lambda: ask(other, ROOT, "POST", "/v1/query", query)[0] == 200))
        self.assertEqual(other.dig_until(["10.4.0.1"], "away.query.consul").data, ["10.4.0.1"])
        self.assertEqual([n["Node"]["Node"] for n in other.get("/v1/query/away/execute")[1]["Nodes"]], ["near"])

    def test_dns_follows_the_rights_of_its_token(self):
        nodes, shop = rule("node_prefix", "", "read"), rule("service", "shop", "read")
        self.register("s1", "shop", "10.1.0.1")
        self.assertResolves("s1.node.consul", ["10.1.0.1"])
        self.assertResolves("shop.service.consul", [])
        own = self.token(nodes + shop)
        self.root("POST", "/v1/query", {"Name": "lent", "Token": own, "Service": {"Service": "shop"}})
        self.root("POST", "/v1/query", {"Name": "plain", "Service": {"Service": "shop"}})
        self.assertResolves("lent.query.consul", ["10.1.0.1"])
        self.assertResolves("plain.query.consul", [])
        self.assertNotIn(own.encode(), self.relay("FOLLOW", self.token(rule("query_prefix", "", "read")), bytes(16)))
        self.set_rules(own, "")
        self.set_rules(self.dns, nodes + shop + rule("node_prefix", "many", "deny"))
        # Enough instances for the service to be published as a large one.
        self.root("PUT", "/v1/txn", [{"Node": {"Verb": "set", "Node": {"Node": "many", "Address": "10.1.0.9"}}}] + [
            {"Service": {"Verb": "set", "Node": "many", "Service": {"ID": f"i{i}", "Service": "shop"}}}
            for i in range(70)])
        self.register("s2", "shop", "10.1.0.2")
        self.assertResolves("shop.service.consul", ["10.1.0.1", "10.1.0.2"])
        self.assertResolves("plain.query.consul", ["10.1.0.1", "10.1.0.2"])
        self.assertResolves("lent.query.consul", [])
        self.assertHealth(b"shop", 200)
        for token, status in ((UNKNOWN, "SERVFAIL"), (ROOT, "NOERROR"), (self.dns, "NXDOMAIN")):
            for agent in self.agents:
                self.root("PUT", "/v1/agent/token/dns", {"Token": token}, agent)
                self.assertTrue(eventually(lambda: agent.dig("many.node.consul").status == status), status)
        self.set_rules(self.dns, nodes)
        self.assertResolves("shop.service.consul", [])
        self.assertHealth(b"shop", 503)

    def test_dns_fails_for_what_a_token_is_refused(self):
        own = self.token(rule("node_prefix", "", "read") + rule("service", "fleeting", "read"))
        self.register("f1", "fleeting", "10.7.0.1")
        self.root("POST", "/v1/query", {"Name": "fleeting", "Token": own, "Service": {"Service": "fleeting"}})
        self.assertResolves("fleeting.query.consul", ["10.7.0.1"])
        self.root("DELETE", "/v1/acl/token/" + json.loads(ask(self.leader, own, "GET", "/v1/acl/token/self")[1])["AccessorID"])
        for agent in self.agents:
            self.assertTrue(eventually(lambda: agent.dig("fleeting.query.consul").status == "SERVFAIL"))
            self.assertEqual([agent.dig(f"{name}.consul").status for name in ("hidden.connect", "none.query")],
                             ["SERVFAIL", "NXDOMAIN"])

    def test_the_intentions_of_a_gateway_need_the_right_to_read_it(self):
        token = self.token(rule("service", "gate", "read"))
        with Plain(self.port) as rpc:
            for name, error in ("gate", "^$"), ("hidden", "^Permission denied"):
                args = {"Token": token, "Match": {"Type": "destination", "Entries": [{"Name": name}]}}
                self.assertRegex(rpc.ask("Internal.GatewayIntentions", args)[0]["Error"], error)

    def test_a_configured_check_does_not_borrow_the_token_of_its_service(self):
        token = self.token(rule("service", "lender", "write"))
        checks = [{"id": name, "name": name, "ttl": "1h", "service_id": "lender", "token": secret}
                  for name, secret in (("borrower", ""), ("owner", ROOT))]
        agent = self.start("lender", {"agent": ROOT}, server=False, bootstrap=False, retry_join=[self.gossip],
                           services=[{"name": "lender", "token": token}], checks=checks)
        self.assertLogged("Syncing check failed", agent)
        self.assertTrue(eventually(lambda: [c["CheckID"] for c in self.root("GET", "/v1/health/checks/lender")] == ["owner"]))

    def test_a_registration_is_synced_with_its_own_token(self):
        token = self.token(rule("service", "own", "write"))
        for agent in self.agents:
            def put(path, body=None):
                return ask(agent, token, "PUT", "/v1/agent/" + path, body)[0]

            def checks():
                return {c["CheckID"]: c["Status"] for c in self.root("GET", "/v1/health/checks/own")
                        if c["Node"] == agent.config["node_name"]}
            self.assertTrue(eventually(lambda: put("service/register", {"Name": "own", "Check": {"TTL": "1h"}}) == 200))
            self.assertEqual(put("service/register", {"Name": "own", "ID": "hidden"}), 403)
            self.assertEqual(put("service/register", {"Name": "own", "Check": {"CheckID": "hidden", "TTL": "1h"}}), 403)
            self.assertEqual(put("service/register", {
                "Name": "own", "Port": 80, "Connect": {"SidecarService": {"Name": "hidden"}}}), 403)
            self.assertEqual(put("check/pass/service:own"), 200)
            self.assertEqual(put("service/maintenance/own?enable=true"), 200)
            self.assertEqual(put("check/beat/service:own"), 200)
            self.assertEqual(ask(agent, token, "DELETE", "/v1/agent/check/beat/service:own")[0], 200)
            self.assertTrue(eventually(
                lambda: checks() == {"service:own": "passing", "_service_maintenance:own": "critical"}), agent.log())
            self.assertEqual(put("check/register", {
                "Name": "alias", "ServiceID": "own", "AliasNode": "hidden", "AliasService": "hidden"}), 200)
            self.assertTrue(eventually(
                lambda: "could not be found" in self.root("GET", "/v1/agent/checks", agent=agent)["alias"]["Output"]))
            saved = glob.glob(agent.config["data_dir"] + "/services/*")
            self.assertEqual({os.stat(path).st_mode & 0o777 for path in saved}, {0o600})
            self.assertNotIn(token, agent.log())

    def test_a_service_cannot_take_the_ids_of_others(self):
        token = self.token(rule("service", "taker", "write"))
        checks = ("HIDDEN", "serfHealth", "_node_maintenance", "_service_maintenance:hidden")
        for body in [{"ID": "HIDDEN"}, {"ID": "consul"}] + [{"Check": {"CheckID": c, "TTL": "1h"}} for c in checks]:
            text = ask(self.client, token, "PUT", "/v1/agent/service/register", {"Name": "taker", **body})[1]
            self.assertIn("lacks permission", text, body)

    def test_another_spelling_of_a_service_does_not_show_its_tags(self):
        token = self.token(rule("service", "Hidden", "read"))
        self.register("a", "Hidden", "10.5.0.1")
        self.addCleanup(self.root, "PUT", "/v1/catalog/deregister", {"Node": "a"})
        self.assertEqual(json.loads(ask(self.client, token, "GET", "/v1/catalog/services")[1]), {"Hidden": []})
        with Plain(self.port) as rpc:
            self.assertSilent(rpc.ask("Catalog.ListServices", {"Token": token}))

    def test_waiting_requests_and_streams_lose_their_rights(self):
        token = self.token(rule("key", "w", "read") + rule("agent_prefix", "", "read") +
                           rule("service", "live", "read") + rule("node", "shown", "read"))
        self.root("PUT", "/v1/kv/w")
        index = ask(self.client, token, "GET", "/v1/kv/w")[2]["X-Consul-Index"]
        blocked = self.enterContext(send(self.client, token, "GET", f"/v1/kv/w?index={index}"))
        monitor = self.enterContext(send(self.client, token, "GET", "/v1/agent/monitor")).getresponse()
        self.assertEqual(monitor.status, 200)
        rpc = self.enterContext(Plain(self.port))
        rpc.send(call("KVS.Get", 1, {"Key": "w", "Token": token, "MinQueryIndex": int(index)}))
        grpc = self.enterContext(contextlib.closing(grpc_client.Client(self.port)))
        self.register("unshown", "live", "10.2.0.1")
        stream = grpc_client.Stream(grpc.call(grpc_client.request("live") + grpc_client.texts((3, token.encode()))))
        stream.snapshot()
        self.register("unshown", "live", "10.2.0.2")
        self.register("shown", "live", "10.2.0.3")
        stream.next()
        self.assertEqual(list(stream.view), [("shown", "live")])
        self.assertEqual(ask(self.client, token, "GET", "/v1/health/service/live")[2][FILTERED], "true")
        self.assertIsNone(ask(self.client, "", "GET", "/v1/health/service/live")[2][FILTERED])
        self.set_rules(token, "")
        self.root("PUT", "/v1/kv/w", 1)
        self.assertEqual(blocked.getresponse().status, 403)
        self.assertIn("Permission denied", rpc.answer()[0]["Error"])
        self.assertRaisesRegex(grpc_client.grpc.RpcError, "ABORTED", stream.next)
        monitor.read()

    def test_a_kept_answer_is_not_given_under_other_rights(self):
        for token, status in ((ROOT, 200), (self.nobody, 403), (ROOT, 200)):
            self.root("PUT", "/v1/agent/token/default", {"Token": token})
            self.assertEqual([self.leader.get("/v1/kv/hidden")[0] for _ in range(4)], [status] * 4)

    def test_a_topology_shows_the_neighbours_that_may_be_read(self):
        for service in ({"Service": "front"}, {"Service": "back"}, {"Service": "job", "Connect": {"Native": True}},
                        {"Service": "front-proxy", "Kind": "connect-proxy", "Port": 1, "Proxy": {
                            "DestinationServiceName": "front",
                            "Upstreams": [{"DestinationName": "back", "LocalBindPort": 2}]}}):
            self.root("PUT", "/v1/catalog/register", {"Node": "mesh", "Address": "10.3.0.1", "Service": service})
        self.root("PUT", "/v1/connect/intentions/exact?source=job&destination=front", {"Action": "allow"})
        back, job = ("back", "proxy-registration", False), ("job", "specific-intention", True)
        limited = self.token(rule("node", "mesh", "read") + rule("service_prefix", "", "read") +
                             rule("service", "job", "deny"))
        for token, sides in ((ROOT, [[back], [job]]), (limited, [[back], []])):
            body = json.loads(ask(self.client, token, "GET", "/v1/internal/ui/service-topology/front?kind=")[1])
            self.assertEqual([[(s["Name"], s["Source"], s["Intention"]["Allowed"]) for s in body[side]]
                              for side in ("Upstreams", "Downstreams")], sides)
            self.assertEqual((body["Protocol"], body["FilteredByACLs"]), ("tcp", token != ROOT))

    def test_a_stored_policy_that_does_not_parse_is_named(self):
        token = self.token("")
        policy = self.root("GET", f"/v1/acl/policy/name/{token}")
        # Consul takes a repeated key, so its snapshots may hold one.
        stored = json.dumps({**policy, "Rules": '{"acl": "read", "acl": "read"}'})
        self.relay("PROPOSE", ROOT, b"\2\x0d" + pack({"Ops": [[0, 0, ["acl-policy", policy["ID"], stored]]]}))
        answer = json.loads(ask(self.leader, token, "GET", "/v1/acl/why?operation=acl:read")[1])
        self.assertEqual((answer["Allowed"], answer["Source"]), (False, f'policy "{token}"'))
        self.assertRegex(answer["Reason"], "cannot be parsed.*duplicate")
        self.assertLogged(f'tokens with policy "{token}" have no rights', self.leader)

    def test_why_names_the_rule_and_the_remedy(self):
        token = self.token(rule("key_prefix", "a/", "read") + rule("key", "a/x", "deny") +
                           rule("key_prefix", "b/", "write") + rule("key", "b/x", "read"))
        accessor = json.loads(ask(self.leader, token, "GET", "/v1/acl/token/self")[1])["AccessorID"]
        for caller, words, status, text in (
                (token, "self key:read a/b", 0, 'key_prefix "a/" { policy = "read" }'),
                (token, "self key:write a/b", 2, 'add key "a/b" { policy = "write" }'),
                (token, "self key:write-prefix a/", 2, 'add key_prefix "a/" { policy = "write" }'),
                (token, "self key:write-prefix b/", 2, 'add key "b/x" { policy = "write" }'),
                (token, "self key:write-prefix b/y", 0, 'key_prefix "b/"'),
                (ROOT, f"-format=json {accessor[:13]} key:read a/x", 2, f'"AccessorID": "{accessor}"'),
                (ROOT, f"-token-file={self.leader.write('root', ROOT)} {token} key:read a/x", 2, accessor),
                (ROOT, "nonsense operator:read", 1, "No such token ID with prefix"),
                (token, "self key:read a/x", 2, "replace every such deny rule"),
                (ROOT, f"{accessor} key:read a/x", 2, f'policy "{token}"'),
                (ROOT, "anonymous operator:read", 2, "the default policy is deny"),
                (token, "anonymous operator:read", 1, "lacks permission 'acl:read'"),
                (ROOT, f"{UNKNOWN} operator:read", 1, "no valid token"),
                (ROOT, "self node:list a", 1, "Expected a token and an operation")):
            result = subprocess.run(
                [BINARY, "acl", "why", f"-http-addr=127.0.0.1:{self.client.http_port}", f"-token={caller}",
                 *words.split()], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            self.assertIn(text, result.stdout + result.stderr)
            self.assertEqual(result.returncode, status, words)


if __name__ == "__main__":
    main()
