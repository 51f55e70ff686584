#!/usr/bin/env python3
"""No read walks a large table on the control loop; what threads write and callers share is right."""
import contextlib
import gzip
import http.client
import json
import os
import re
import socket
from pathlib import Path

import lictor_e2e as e2e
from consul_rpc import Plain, call, msgpack
from lictor_e2e import eventually

API = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "control", "api")
COUNT = 1200
ROWS_MAX = 1100  # READER_TRIAL_ROWS, and what is visited beside the read
ROOT = "11111111-1111-1111-1111-111111111111"
# They do not end by themselves.
ENDLESS = {"/v1/agent/monitor", "/v1/agent/metrics/stream", "/v1/lictor/capture", "/v1/lictor/top", "/debug/pprof/"}
# It judges each instance of one service by the DNS publisher's state, which only the loop may read, some in each turn.
ON_THE_LOOP = {"/v1/lictor/why/"}


def table(name, pattern):
    with open(os.path.join(API, name), encoding="utf-8") as file:
        return sorted(set(re.findall(pattern, file.read())))


def service(i, name, node):
    check = {"Node": node, "CheckID": f"c{i}", "Name": "c", "Status": "passing", "ServiceID": f"i{i}", "Output": "x" * 2500}
    return [{"Service": {"Verb": "set", "Node": node, "Service": {"ID": f"i{i}", "Service": name, "Meta": {"n": str(i)}}}},
            {"Check": {"Verb": "set", "Check": check}}]


class ShortTurns(e2e.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = e2e.Agent({"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT}},
                               "connect": {"enabled": True}, "limits": {"http_max_conns_per_client": 1000}},
                              args=("-dev", "-hcl", 'telemetry { prometheus_retention_time = "1m" }'))
        cls.agent.__enter__()
        cls.addClassCleanup(cls.agent.__exit__, None, None, None)
        cls.link = http.client.HTTPConnection("127.0.0.1", cls.agent.http_port, timeout=e2e.PATIENCE_S)
        cls.addClassCleanup(cls.link.close)
        assert eventually(lambda: cls.ask("GET", "/v1/acl/token/self")[0].status == 200)
        operations = [{"Node": {"Verb": "set", "Node": {"Node": "big", "Address": "10.0.0.1"}}}]
        for i in range(COUNT):
            operations += [{"Node": {"Verb": "set", "Node": {"Node": f"n{i}", "Address": "10.0.0.2"}}},
                           *service(i, "big", f"n{i}"), *service(i, f"s{i}", "big"), {"KV": {"Verb": "set", "Key": f"big/{i}"}}]
        for at in range(0, len(operations), 100):
            cls.put("/v1/txn", operations[at:at + 100])
        for i in range(COUNT):
            cls.put("/v1/acl/policy", {"Name": f"p{i}"})
            cls.put("/v1/acl/token", {"Policies": [{"Name": "p0"}]})
            cls.put("/v1/config", {"Kind": "service-intentions", "Name": f"s{i}",
                                   "Sources": [{"Name": "big", "Action": "allow"}]})
            cls.put("/v1/session/create", {"Node": "big", "NodeChecks": []})
            cls.put("/v1/query", {"Name": f"q{i}" if i else "big", "Service": {"Service": "big" if i == 0 else "none"}}, "POST")
        assert eventually(lambda: cls.rows() == cls.rows())

    @classmethod
    def ask(cls, method, path, body=None, token=ROOT, **headers):
        cls.link.request(method, path, body and json.dumps(body), {"X-Consul-Token": token, **headers})
        response = cls.link.getresponse()
        return response, response.read()

    @classmethod
    def put(cls, path, body, method="PUT"):
        response, text = cls.ask(method, path, body)
        assert response.status == 200, text
        return json.loads(text)

    @classmethod
    def count(cls, name):
        text = cls.ask("GET", "/v1/agent/metrics?format=prometheus")[1].decode()
        return int(float(re.search(rf"^lictor_{name}\w* (\S+)", text, re.MULTILINE).group(1)))

    @classmethod
    def rows(cls):
        return cls.count("loop_rows")

    def assertShort(self, what, read, *arguments):
        """Work of the agent's own may fall between two counts, but hardly twice. No answer is kept before the second read."""
        for _ in range(2):
            before = self.rows()
            answer = read(*arguments)
            if (visited := self.rows() - before) < ROWS_MAX:
                break
        with self.subTest(what):
            self.assertLess(visited, ROWS_MAX)
        return answer

    def token(self, name, rules):
        self.put("/v1/acl/policy", {"Name": name, "Rules": rules})
        return self.put("/v1/acl/token", {"Policies": [{"Name": name}]})["SecretID"]

    def test_every_route_leaves_long_walks_to_threads(self):
        routes = set(table("routes.c", r'\{HTTP_(?:GET|ANY)[^"{]*"([^"]+)"')) - ENDLESS - ON_THE_LOOP
        self.assertGreater(len(routes), 80)
        names = {"/v1/kv/": ("big?recurse", "big?keys"), "/v1/health/state/": ("any",), "/v1/query/": ("big/execute",),
                 "/v1/config/": ("service-intentions",), "/v1/internal/ui/service-topology/": ("big?kind=",),
                 "/v1/connect/intentions/match": ("?by=source&name=big",)}
        asked = [("GET", route + name, None) for route in sorted(routes)
                 for name in names.get(route, ("big" if route.endswith("/") else "",))]
        jobs = self.count("reads_in_threads")
        for method, path, body in [*asked, ("PUT", "/v1/txn", [{"KV": {"Verb": "get-tree", "Key": "big"}}])]:
            self.assertShort(path, self.ask, method, path, body)
        self.assertGreater(self.count("reads_in_threads") - jobs, 25)

    def test_every_method_leaves_long_walks_to_threads(self):
        methods = [name for name in table("consul_rpc/methods.c", r'\n +[A-Z]+\("(\w+\.\w+)"')
                   if not re.search("Apply|Set|Delete|egister|Remove|Fire|Logout|Clone|Assign|Keyring|Update", name)]
        self.assertGreater(len(methods), 60)
        arguments = {"Datacenter": "dc1", "Token": ROOT, "ServiceName": "big", "Node": "big", "State": "any", "Key": "big",
                     "Prefix": "big", "QueryIDOrName": "big", "Kind": "service-intentions", "Name": "big",
                     "Ops": [{"KV": {"Verb": "get-tree", "DirEnt": {"Key": "big"}}}], "MaxQueryTime": 1}
        with Plain(self.agent.config["ports"]["server"]) as link:
            link.unpacker = msgpack.Unpacker(raw=True)  # hashes are no UTF-8
            unfiltered = {**arguments, "ServiceName": ""}
            lengths = {method: len(str(self.assertShort(method, link.ask, method, unfiltered if "ACL." in method else arguments)))
                       for method in methods}
        for method in ("Health.ServiceNodes", "Txn.Read", "ACL.TokenList", "Intention.List", "PreparedQuery.Execute"):
            self.assertGreater(lengths[method], 50 * COUNT, method)

    def test_a_change_that_is_checked_against_all_entries_is_checked_in_a_thread(self):
        def defaults(protocol):
            return self.ask("PUT", "/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": protocol}})

        self.assertEqual(self.assertShort("proxy-defaults", defaults, "http")[0].status, 200)
        self.addCleanup(self.put, "/v1/config/proxy-defaults/global", None, "DELETE")
        self.put("/v1/config", {"Kind": "service-intentions", "Name": "zz", "Sources": [
            {"Name": "other", "Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}]})
        self.addCleanup(self.put, "/v1/config/service-intentions/zz", None, "DELETE")
        self.assertIn(b"incompatible with L7", self.assertShort("refused", defaults, "tcp")[1])

    def test_a_streamed_answer_is_whole_and_says_what_acls_hid(self):
        token = self.token("most", 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } '
                                   'node "n999" { policy = "deny" }')
        for path, count in (("/v1/health/service/big", COUNT - 1), ("/v1/internal/ui/nodes?filter=Address!=`127.0.0.1`", COUNT)):
            response, plain = self.ask("GET", path, token=token)
            self.assertEqual(response.getheader("Transfer-Encoding"), "chunked")
            self.assertEqual(response.getheader("X-Consul-Results-Filtered-By-ACLs"), "true")
            self.assertEqual(len(json.loads(plain)), count)
            self.assertEqual(gzip.decompress(self.ask("GET", path, token=token, **{"Accept-Encoding": "gzip"})[1]), plain)

    def test_watchers_share_an_answer_only_with_the_same_rights(self):
        rules = 'service "big" {{ policy = "read" }} node_prefix "{}" {{ policy = "read" }}'
        tokens = {self.token(f"w{i}", rules.format(prefix)): count
                  for i, (prefix, count) in enumerate((("n1", 311), ("n1", 311), ("n2", 111)))}
        path = "/v1/catalog/service/big"
        index, links = self.ask("GET", path)[0].getheader("X-Consul-Index"), []
        for token in list(tokens) * 20:
            links.append((self.watch(f"{path}?index={index}", token, **{"Accept-Encoding": "gzip"}), tokens[token]))
        jobs = self.count("reads_in_threads")
        self.put("/v1/txn", [{"Node": {"Verb": "set", "Node": {"Node": "n1", "Address": "10.0.0.3"}}}])
        for link, count in links:
            rows = json.loads(gzip.decompress(link.getresponse().read()))
            self.assertEqual(len(rows), count)
            self.assertEqual(rows[0]["Address"], "10.0.0.3" if count == 311 else "10.0.0.2")
        self.assertLessEqual(self.count("reads_in_threads") - jobs, 4)

    def watch(self, path, token, **headers):
        link = http.client.HTTPConnection("127.0.0.1", self.agent.http_port, timeout=e2e.PATIENCE_S)
        self.addCleanup(link.close)
        link.request("GET", path, headers={"X-Consul-Token": token, **headers})
        return link

    def test_watchers_by_rpc_share_an_answer_only_with_the_same_rights(self):
        rules = 'service "big" {{ policy = "read" }} node_prefix "{}" {{ policy = "read" }}'
        tokens = {self.token(f"r{i}", rules.format(prefix)): count
                  for i, (prefix, count) in enumerate((("n1", 311), ("n1", 311), ("n2", 111)))}
        index, links = int(self.ask("GET", "/v1/health/service/big")[0].getheader("X-Consul-Index")), []
        for token in list(tokens) * 4:
            link = Plain(self.agent.config["ports"]["server"])
            self.addCleanup(link.close)
            link.send(call("Health.ServiceNodes", 1, {"Datacenter": "dc1", "Token": token, "ServiceName": "big",
                                                      "MinQueryIndex": index}))
            links.append((link, tokens[token]))
        jobs = self.count("reads_in_threads")
        self.put("/v1/txn", [{"Node": {"Verb": "set", "Node": {"Node": "n10", "Address": "10.0.0.4"}}}])
        for link, count in links:
            answer = link.answer()[1]
            self.assertGreater(answer["Index"], index)
            self.assertEqual(len(answer["Nodes"]), count)
            self.assertEqual(any(row["Node"]["Address"] == "10.0.0.4" for row in answer["Nodes"]), count == 311)
        self.assertLessEqual(self.count("reads_in_threads") - jobs, 4)

    def test_watchers_of_config_entries_get_the_change_within_their_rights(self):
        tokens = {self.token(f"m{i}", f'service_prefix "{prefix}" {{ policy = "read" }}'): count
                  for i, (prefix, count) in enumerate((("s1", 311), ("s1", 311), ("s11", 111)))}
        path = "/v1/config/service-intentions"
        index = self.ask("GET", path + "/s11")[0].getheader("X-Consul-Index")
        links = [(self.watch(f"{path}?index={index}", token), tokens[token]) for token in list(tokens) * 2]
        self.put("/v1/config", {"Kind": "service-intentions", "Name": "s11", "Sources": [{"Name": "big", "Action": "deny"}]})
        for link, count in links:
            entries = {entry["Name"]: entry for entry in json.loads(link.getresponse().read())}
            self.assertEqual(len(entries), count)
            self.assertEqual(entries["s11"]["Sources"][0]["Action"], "deny")

    def test_a_batch_of_policies_is_read_in_a_thread(self):
        ids = [policy["ID"] for policy in json.loads(self.ask("GET", "/v1/acl/policies")[1])]
        with Plain(self.agent.config["ports"]["server"]) as link:
            link.unpacker = msgpack.Unpacker(raw=True)
            answer = self.assertShort("batch", link.ask, "ACL.PolicyBatchRead",
                                      {"Datacenter": "dc1", "Token": ROOT, "PolicyIDs": ids})
        self.assertEqual([policy[b"ID"].decode() for policy in answer[1][b"Policies"]], ids)

    def test_a_transaction_that_writes_gets_a_long_tree(self):
        results = self.put("/v1/txn", [{"KV": {"Verb": "set", "Key": "small"}}, {"KV": {"Verb": "get-tree", "Key": "big"}}])
        self.assertEqual([row["KV"]["Key"] for row in results["Results"]], ["small", *sorted(f"big/{i}" for i in range(COUNT))])

    def test_why_judges_every_instance_of_a_large_service(self):
        self.assertEqual(json.loads(self.ask("GET", "/v1/lictor/why/big")[1])["InstanceCount"], COUNT)

    def test_a_client_agent_passes_a_long_answer_on_in_gzip(self):
        path = "/v1/health/state/any?consistent&filter=Node==big"
        config = {"server": False, "bootstrap": False, "node_name": "client", "leave_on_terminate": False,
                  "retry_join": [f"127.0.0.1:{self.agent.config['ports']['serf_lan']}"],
                  "acl": {"enabled": True, "default_policy": "deny", "tokens": {"agent": ROOT}}}
        with e2e.Agent(config) as client:
            def get(path):
                link = http.client.HTTPConnection("127.0.0.1", client.http_port, timeout=e2e.PATIENCE_S)
                with contextlib.closing(link):
                    link.request("GET", path, headers={"X-Consul-Token": ROOT, "Accept-Encoding": "gzip"})
                    return (response := link.getresponse()), response.read()
            self.assertTrue(eventually(lambda: get("/v1/kv/big/0")[0].status == 200))
            response, body = get(path)
        self.assertEqual((response.getheader("Transfer-Encoding"), response.getheader("Content-Encoding")), ("chunked", "gzip"))
        self.assertEqual(len(json.loads(gzip.decompress(body))), COUNT)

    def test_clients_that_go_away_leave_no_thread(self):
        for _ in range(10):
            with socket.create_connection(("127.0.0.1", self.agent.http_port)) as link:
                link.sendall(f"GET /v1/health/state/any HTTP/1.1\r\nHost: localhost\r\nX-Consul-Token: {ROOT}\r\n\r\n".encode())
                link.recv(1)

        def has_none():
            try:
                return all(name.read_bytes() != b"lictor-read\n"
                           for name in Path(f"/proc/{self.agent.process.pid}/task").glob("*/comm"))
            except OSError:
                return False
        self.assertTrue(eventually(has_none))


if __name__ == "__main__":
    e2e.main()
