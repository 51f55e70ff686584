"""Reads that a client agent answers from its copies of the catalog: the same as a server's, and never too old."""
import concurrent.futures
import http.client
import json
import random
import signal
import subprocess
import sys

import lictor_e2e as e2e
import releases
from lictor_e2e import eventually
from test_client_agent import is_up

ROOT = "00000000-0000-4000-8000-000000000001"
READ_ALL = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
OF_SERVICES = [f"/v1/{route}/{name}" for route in ("health/service", "health/checks", "catalog/service")
               for name in ("web", "db", "none")] + ["/v1/health/service/WEB?passing&tag=v1&filter=Service.Port==80"]
OF_CATALOG = ["/v1/catalog/nodes", "/v1/catalog/services", "/v1/catalog/node/a", "/v1/catalog/node-services/b",
              "/v1/health/node/c", "/v1/health/state/critical", "/v1/health/connect/web", "/v1/health/service/web?index=x"]


def ask(agent, path, token=""):
    """Status, body and the headers that Consul defines."""
    connection = http.client.HTTPConnection("127.0.0.1", agent.http_port, timeout=e2e.PATIENCE_S)
    try:
        connection.request("GET", path, headers={"X-Consul-Token": token} if token else {})
        response = connection.getresponse()
        text = response.read()
        return (response.status, json.loads(text) if response.status == 200 else text.decode(),
                {name: value for name, value in response.getheaders() if name.startswith(("X-", "Age"))})
    finally:
        connection.close()


def metric(agent, name):
    report = ask(agent, "/v1/agent/metrics", ROOT if "acl" in agent.config else "")[1]
    return sum(row.get("Value", row.get("Sum")) for row in report["Gauges"] + report["Counters"] if row["Name"].endswith(name))


def start(agent, binary):
    own, e2e.BINARY = e2e.BINARY, binary or e2e.BINARY
    try:
        return agent.__enter__()
    finally:
        e2e.BINARY = own


class Case(e2e.TestCase):
    def begin(self, config=None, binary=None):
        self.server = start(e2e.Agent({"node_name": "server", "leave_on_terminate": False, **(config or {})}), binary)
        self.addCleanup(self.end, self.server)
        self.pool = concurrent.futures.ThreadPoolExecutor(8)
        self.addCleanup(self.pool.shutdown, wait=False)

    def end(self, agent):
        if agent.process.poll() == -signal.SIGKILL:
            agent.clean()
        else:
            agent.__exit__(None, None, None)

    def add_client(self, name, config=None, binary=None):
        client = e2e.Agent({"server": False, "bootstrap": False, "node_name": name, "retry_interval": "100ms",
                            "leave_on_terminate": False,
                            "retry_join": [f"127.0.0.1:{self.server.config['ports']['serf_lan']}"], **(config or {})})
        client.is_ready = lambda: "acl" in client.config and "following the catalog" in client.log() or is_up(client)
        self.addCleanup(self.end, start(client, binary))
        self.assertLogged("following the catalog", client)
        # Its own registration would move indexes between two reads that are compared.
        self.assertTrue(eventually(lambda: self.write(None, f"/v1/health/node/{name}", "GET")))
        return client

    def write(self, body, path="/v1/catalog/register", method="PUT"):
        status, answer, _ = self.server.request(method, f"{path}?token={ROOT}", body)
        self.assertEqual(status, 200, answer)
        return answer

    def register(self, node, service, status="passing"):
        self.write({"Node": node, "Address": "10.0.0.1", "Service": {"Service": service, "Port": 80, "Tags": ["v1"]},
                    "Check": {"CheckID": service, "Name": "c", "ServiceID": service, "Status": status}})

    def change_at_random(self, dice):
        node, service = dice.choice("abc"), dice.choice(("web", "db"))
        if dice.random() < 0.7:
            self.register(node, service, dice.choice(("passing", "critical")))
        else:
            self.write({"Node": node, "ServiceID": dice.choice((service, ""))}, "/v1/catalog/deregister")

    def assertSame(self, client, path, token=""):
        """At the first attempt, unless the agents themselves have changed the catalog meanwhile."""
        while True:
            before, got, after = (ask(agent, path, token) for agent in (self.server, client, self.server))
            if before == after:
                return self.assertEqual(got, before, path)

    def watch(self, client, path, token=""):
        """A blocking query that has begun to sleep."""
        index, asleep = ask(client, path, token)[2]["X-Consul-Index"], metric(client, "lictor.follower.blocking_reads")
        future = self.pool.submit(ask, client, f"{path}{'&' if '?' in path else '?'}index={index}", token)
        self.assertTrue(eventually(lambda: metric(client, "lictor.follower.blocking_reads") > asleep))
        return future


class WithoutAcls(Case):
    def test_answers_are_the_servers_after_each_write_and_go_on_without_it(self):
        self.begin()
        whole, part = self.add_client("whole"), self.add_client("part", {"catalog_copy": "on_demand"})
        dice = random.Random(1)
        for _ in range(40):
            self.change_at_random(dice)
            for path in dice.sample(OF_SERVICES, 2) + dice.sample(OF_CATALOG, 1):
                self.assertSame(whole, path)
                self.assertSame(part, path)
        self.register("a", "web")
        calls = metric(whole, "consul.client.rpc")
        for path in OF_SERVICES + OF_CATALOG:
            self.assertSame(whole, path)
            self.assertSame(whole, path + ("&stale" if "?" in path else "?stale"))
        self.assertLess(metric(whole, "consul.client.rpc") - calls, 5)

        # Consul has no cache for nodes, so this is a default read while there is a server.
        questions = metric(self.server, "lictor.feed.questions")
        self.assertSame(whole, "/v1/catalog/nodes?cached")
        self.assertGreater(metric(self.server, "lictor.feed.questions"), questions)

        known = ask(part, "/v1/health/service/web")[1]
        orphan = self.watch(whole, "/v1/health/service/web")
        self.server.kill()
        for client in (whole, part):
            self.assertTrue(eventually(lambda c=client: ask(c, "/v1/health/service/web?cached")[2].get("Age", "0") != "0"))
            status, body, headers = ask(client, "/v1/health/service/web?stale")
            self.assertEqual((status, body, headers["X-Consul-KnownLeader"]), (200, known, "false"))
            self.assertGreaterEqual(int(headers["X-Consul-LastContact"]), 1000)
            for strict in ("", "?consistent", "?max_stale=500ms"):
                self.assertEqual(ask(client, "/v1/health/service/web" + strict)[0], 500, strict)
        self.assertEqual(ask(whole, "/v1/catalog/nodes?cached")[0], 200)
        self.assertEqual(ask(part, "/v1/health/service/unasked?stale")[0], 500)
        self.assertEqual(part.dig("web.service.consul").status, "NOERROR")
        self.assertEqual(part.dig("unasked.service.consul").status, "SERVFAIL")
        self.assertEqual(orphan.result(e2e.PATIENCE_S)[0], 500)

    def test_blocking_queries_never_sleep_on_changed_data(self):
        self.begin()
        clients = [self.add_client("whole"), self.add_client("part", {"catalog_copy": "on_demand"})]
        path = "/v1/health/service/web"

        def follow(client, mode, wanted):
            index = 0
            while True:
                status, body, headers = ask(client, f"{path}?index={index}{mode}")
                if status == 200 and wanted in [row["Node"]["Node"] for row in body]:
                    return
                index = headers.get("X-Consul-Index", 0)

        def change(action, node):
            followers = [self.pool.submit(follow, client, mode, node) for client in clients for mode in ("", "&stale", "&cached")]
            action()
            for follower in followers:
                follower.result(e2e.PATIENCE_S)

        dice = random.Random(2)
        for number in range(10):
            change(lambda n=number: ([self.change_at_random(dice) for _ in range(5)], self.register(f"n{n}", "web")),
                   f"n{number}")
        # A restore takes the service's index back.
        archive = [f"-http-addr=127.0.0.1:{self.server.http_port}", self.server.folder + "/archive"]
        subprocess.run([e2e.BINARY, "snapshot", "save", *archive], capture_output=True, check=True)
        self.write({"Node": "n0"}, "/v1/catalog/deregister")
        sleepers = [self.watch(client, path) for client in clients]
        subprocess.run([e2e.BINARY, "snapshot", "restore", *archive], capture_output=True, check=True)
        for sleeper in sleepers:
            self.assertIn("n0", [row["Node"]["Node"] for row in sleeper.result(e2e.PATIENCE_S)[1]])
        change(lambda: (self.server.kill(), self.server.start(), self.register("later", "web")), "later")

    def test_a_client_on_demand_holds_what_it_was_asked_for_and_answers_all_of_dns(self):
        self.begin()
        for number in range(20):
            self.register(f"n{number}", f"s{number}")
        self.write({"Node": "far", "Address": "10.9.9.9", "Service": {"Service": "web", "Tags": ["v1"]}})
        self.write({"Name": "q", "Service": {"Service": "s7"}}, "/v1/query", "POST")
        client = self.add_client("part", {"catalog_copy": "on_demand"})
        client.register("web", Port=80, Address="10.9.9.1")
        self.assertTrue(eventually(lambda: len(self.server.get("/v1/catalog/service/web")[1]) == 2))
        self.assertEqual(client.dig("9.9.9.10.in-addr.arpa", "PTR").data, ["far.node.dc1.consul."])
        self.assertEqual(sorted(client.dig("web.service.consul").data), ["10.9.9.1", "10.9.9.9"])
        for name, kind in (("v1.web.service", "SRV"), ("v2.web.service", "A"), ("n3.node", "A"), ("none.node", "A"),
                           ("q.query", "A"), ("none.query", "A"), ("none.service", "A"), ("s1.connect", "A")):
            got, wanted = (agent.dig(name + ".consul", kind) for agent in (client, self.server))
            self.assertEqual((got.status, got.data), (wanted.status, wanted.data), name)
        self.assertEqual(metric(client, "lictor.state.service_instances"), 3)
        self.register("far", "none")
        self.assertEqual(client.dig_until(["10.0.0.1"], "none.service.consul").data, ["10.0.0.1"])
        # It sees its own rows change, though nobody has asked for them.
        client.register("own")
        self.assertTrue(eventually(lambda: self.server.get("/v1/catalog/service/own")[1]))
        self.write({"Node": "part", "ServiceID": "own"}, "/v1/catalog/deregister")
        self.assertTrue(eventually(lambda: self.server.get("/v1/catalog/service/own")[1], within_s=20))

    def test_validate_refuses_what_needs_the_whole_catalog(self):
        for config, complaint in (
                ({}, ""), ({"catalog_copy": "some"}, "Must be"), ({"server": True}, "a server"),
                ({"ports": {"health": 8400}}, "ports.health"), ({"dataplane": {"panic_share": 0.5}}, "panic_share"),
                ({"dataplane": {"bfd": {"sessions": [{"router": "127.0.0.2", "service": "web"}]}}}, "bfd"),
                ({"dns_config": {"zones": [{"name": "example", "services": ["*"]}]}}, "dns_config.zones")):
            agent = e2e.Agent({"server": False, "bootstrap": False, "catalog_copy": "on_demand", **config})
            self.addCleanup(agent.clean)
            result = subprocess.run([e2e.BINARY, "validate", agent.write("agent.json", agent.config)],
                                    capture_output=True, text=True, check=False)
            self.assertEqual(result.returncode != 0, complaint != "", result.stdout + result.stderr)
            self.assertIn(complaint, result.stdout + result.stderr)

    @releases.needs_release("0.2.0")
    def test_clients_and_servers_of_the_last_release_go_on_with_these(self):
        old = releases.program_of("0.2.0")
        for server, clients in ((old, [(None, {}), (None, {"catalog_copy": "on_demand"})]), (None, [(old, {})])):
            self.begin(binary=server)
            for number, (binary, config) in enumerate(clients):
                client = self.add_client(f"client{number}", config, binary)
                self.register("a", f"s{number}")
                self.assertSame(client, f"/v1/health/service/s{number}")
                self.assertEqual(client.dig_until(["10.0.0.1"], f"s{number}.service.consul").data, ["10.0.0.1"])
                # A miss is SERVFAIL until the copy is known to be current.
                self.assertEqual(client.dig_until([], "none.service.consul").status, "NXDOMAIN")


class WithAcls(Case):
    def token(self, rules):
        self.policies += 1
        policy = self.write({"Name": f"p{self.policies}", "Rules": rules}, "/v1/acl/policy")
        return self.write({"Policies": [{"ID": policy["ID"]}]}, "/v1/acl/token")

    def setUp(self):
        self.policies = 0
        self.acl = {"enabled": True, "default_policy": "deny"}
        self.begin({"acl": {**self.acl, "tokens": {"initial_management": ROOT, "agent": ROOT}}})
        self.clients = [self.add_client(name, {"acl": {**self.acl, "tokens": {
            "agent": ROOT, "dns": self.token(rules)["SecretID"]}}})
                        for name, rules in (("all", READ_ALL), ("few", 'node "a" { policy = "read" }'))]

    def test_a_client_repairs_rows_that_its_copy_lacks(self):
        def checks():
            return {row["CheckID"]: row["Status"] for row in self.write(None, "/v1/health/node/few", "GET") if row["ServiceID"]}

        few, right = self.clients[1], {"service:web": "critical"}
        self.assertEqual(few.request("PUT", f"/v1/agent/service/register?token={ROOT}",
                                     {"Name": "web", "Check": {"TTL": "1h"}})[0], 200)
        # Periodic anti-entropy would mend one of these in time, but not all.
        check = {"Name": "c", "ServiceID": "web", "Status": "passing"}
        for path, body in (("register", {"SkipNodeUpdate": True, "Check": {**check, "CheckID": "service:web"}}),
                           ("register", {"SkipNodeUpdate": True, "Check": {**check, "CheckID": "foreign"}}),
                           ("deregister", {"ServiceID": "web"})):
            self.write({"Node": "few", **body}, "/v1/catalog/" + path)
            self.assertTrue(eventually(lambda: checks() == right), body)

    def test_each_caller_gets_what_a_server_gives_it(self):
        careless = self.add_client("careless", {"acl": {"enabled": True, "default_policy": "allow", "tokens": {
            "agent": ROOT, "dns": ROOT}}})
        tokens = ["", ROOT, "00000000-0000-4000-8000-000000000009",
                  self.token(READ_ALL + 'node "b" { policy = "deny" }')["SecretID"],
                  self.token('node_prefix "" { policy = "read" } service "db" { policy = "read" }')["SecretID"]]
        dice = random.Random(3)
        for _ in range(25):
            self.change_at_random(dice)
            for path in dice.sample(OF_SERVICES, 2) + dice.sample(OF_CATALOG, 1):
                token = dice.choice(tokens)
                for client in self.clients:
                    self.assertSame(client, path, token)
        self.assertEqual(ask(careless, "/v1/catalog/nodes")[1], [])
        self.register("b", "web")
        known = [ask(client, "/v1/health/service/web", tokens[3]) for client in self.clients]
        self.assertEqual(known[1][2]["X-Consul-Results-Filtered-By-ACLs"], "true")
        self.server.kill()
        for client, before in zip(self.clients, known, strict=True):
            status, body, headers = ask(client, "/v1/health/service/web?stale", tokens[3])
            self.assertEqual((status, body, headers["X-Consul-Results-Filtered-By-ACLs"]), (200, before[1], "true"))

    def test_a_revoked_token_ends_at_once_and_others_with_its_rights_go_on(self):
        path = "/v1/health/service/web"
        for number in range(6):
            client = self.clients[number % 2]
            first, second = (self.token(READ_ALL + f'key "k{number}" {{ policy = "read" }}') for _ in range(2))
            followers = metric(self.server, "lictor.feed.followers")
            ended, kept = (self.watch(client, path, token["SecretID"]) for token in (first, second))
            self.assertLessEqual(metric(self.server, "lictor.feed.followers") - followers, number % 2)
            self.write(None, "/v1/acl/token/" + first["AccessorID"], "DELETE")
            if number >= 4:
                self.assertEqual(ask(client, path, first["SecretID"])[:2], (403, "ACL not found"))
            self.register(f"n{number}", "web")
            self.assertEqual(ended.result(e2e.PATIENCE_S)[:2], (403, "ACL not found"))
            self.assertEqual(len(kept.result(e2e.PATIENCE_S)[1]), number + 1)
            policy = second["Policies"][0]
            self.write({**policy, "Rules": 'node_prefix "" { policy = "read" }'}, "/v1/acl/policy/" + policy["ID"])
            self.assertEqual(ask(client, path, second["SecretID"])[:2], (200, []))


if __name__ == "__main__":
    sys.exit(e2e.main())
