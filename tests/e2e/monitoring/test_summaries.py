#!/usr/bin/env python3
"""The summaries of /v1/lictor and the times of checks, on every kind of agent."""
import glob
import http.client
import time

from lictor_e2e import Agent, TestCase, eventually, main
from test_tokens import ROOT, TokenCase, ask, put
from test_why import lictor


def entry(node, service, status, output=""):
    return {"Node": node, "Address": "10.0.0.1", "Service": {"Service": service},
            "Check": {"CheckID": service, "ServiceID": service, "Status": status, "Output": output}}


def since(agent, service, status):
    """The time of the service's first check, once it has the status."""
    def check():
        instances = ask(agent, "GET", f"lictor/service/{service}")[1]["Instances"]
        return next((c for i in instances for c in i["Checks"] if c["Status"] == status and "OfNode" not in c), None)
    return eventually(check).get("Since")


class Page:
    """Follows a list."""

    def __init__(self, agent, kind="services", token=ROOT):
        self.agent, self.kind, self.token = agent, kind, token
        self.rows, self.answers = {}, [{"Cursor": ""}]

    def step(self):
        status, answer = ask(self.agent, "GET", f"lictor/{self.kind}?dc=dc1&wait=2s&cursor={self.answers[-1]['Cursor']}",
                             token=self.token)
        if status == 200:
            self.rows = {name: row for name, row in self.rows.items() if not answer["Full"] and name not in answer["Removed"]}
            self.rows.update((row["Name"].lower(), row) for row in answer["Rows"])
            self.answers.append(answer)
        return status == 200

    def until(self, condition):
        assert eventually(lambda: self.step() and condition(self.rows)), self.answers[-1]
        return self


class Cluster(TokenCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.start("s1")
        cls.follower = cls.start("s2", cls.server)
        cls.client = cls.start("c1", cls.server, server=False, acl={"tokens": {"agent": ROOT, "dns": ROOT}})
        cls.by_rpc = cls.start("c2", cls.server, server=False, consul_rpc=True)
        cls.far = cls.start("f1", wan=cls.server, datacenter="dc2")

    def test_every_agent_follows_changes_and_knows_the_same_time(self):
        put(self.server, "catalog/register", entry("n1", "steady", "passing"))
        put(self.server, "catalog/register", entry("n1", "Web", "passing"))
        agents = self.server, self.follower, self.client, self.far, self.by_rpc
        pages = [Page(agent).until(lambda rows: "web" in rows) for agent in agents]
        before_ms = int(time.time() * 1000)
        put(self.follower, "catalog/register", entry("n1", "Web", "critical", "\nx" + "é" * 99 + "\nmore"))
        worst = [page.until(lambda rows: "Worst" in rows["web"]).rows["web"]["Worst"] for page in pages]
        self.assertGreaterEqual(worst[0]["Since"], before_ms)
        self.assertEqual([check.get("Since") for check in worst], [worst[0]["Since"]] * 4 + [None])
        self.assertEqual({check["Output"] for check in worst}, {"x" + "é" * 79})
        self.assertNotIn("steady", str(pages[0].answers[-1]))
        self.assertTrue(eventually(lambda: "is critical for " in lictor(self.client, "why", "web", "-token", ROOT).stdout))
        for agent in agents:
            node = ask(agent, "GET", "lictor/node/n1?dc=dc1")[1]
            self.assertEqual([i["Status"] for i in node["Instances"]], ["passing", "critical"])
            self.assertEqual(ask(agent, "GET", "lictor/service/web?dc=dc1")[1]["Instances"], node["Instances"][1:])
            Page(agent, "nodes").until(lambda rows: rows["n1"]["Critical"] == 1)
        put(self.server, "catalog/deregister", {"Node": "n1"})
        pages[0].until(lambda rows: "web" not in rows)

    def test_checks_of_agents_gossip_and_transactions_have_a_time(self):
        put(self.client, "agent/service/register", {"Name": "ttl", "Check": {"TTL": "100ms", "Status": "passing"}})
        put(self.by_rpc, "agent/service/register", {"Name": "rpc", "Check": {"TTL": "1h"}})
        put(self.server, "catalog/register", entry("n2", "txn", "passing"))
        put(self.server, "txn", [{"Check": {"Verb": "set", "Check": {"Node": "n2", **entry("n2", "txn", "critical")["Check"]}}}])
        for service in "ttl", "rpc", "txn":
            self.assertIsNotNone(since(self.server, service, "critical"), service)
        self.assertIn("Since", eventually(lambda: ask(self.server, "GET", "lictor/node/c1")[1]["Checks"])[0])

    def test_a_token_sees_its_part_and_all_anew_when_its_rights_change(self):
        rules = 'service "open" { policy = "read" } node "n3" { policy = "read" }'
        policy = put(self.server, "acl/policy", {"Name": "open", "Rules": rules})
        token = put(self.server, "acl/token", {"Policies": [{"Name": "open"}]})["SecretID"]
        pages = [Page(self.server, kind, token).until(lambda rows: not rows) for kind in ("services", "nodes")]
        for node, service, status in ("secret", "open", "passing"), ("n3", "secret", "critical"), ("n3", "open", "passing"):
            put(self.server, "catalog/register", entry(node, service, status))
        put(self.server, "catalog/deregister", {"Node": "n3", "ServiceID": "secret"})
        pages.append(Page(self.by_rpc, token=token))
        for page in pages:
            self.assertNotIn("secret", str(page.until(bool).answers))
        self.assertTrue(eventually(lambda: ask(self.client, "GET", "lictor/why/open")[1]["AnsweredCount"] == 2))
        for path in "service/open", "node/n3", "why/open?type=SRV":
            status, answer = ask(self.client, "GET", f"lictor/{path}", token=token)
            self.assertEqual((status, "secret" in str(answer)), (200, False), answer)
        for path in "why/secret", "why/open?client=10.0.0.1", "why/open.service.dc2.consul", "doctor", "workers":
            self.assertEqual(ask(self.server, "GET", f"lictor/{path}", token=token)[0], 403, path)
        self.assertIn("token of DNS", ask(self.server, "GET", "lictor/why/open")[1]["Instances"][0]["Reason"])
        put(self.server, f"acl/policy/{policy['ID']}", {"Name": "open", "Rules": ""})
        pages[0].until(lambda rows: not rows)

    def total(self, name, **labels):
        readings = [ask(server, "GET", "agent/metrics")[1] for server in (self.server, self.follower)]
        return sum(m.get("Value", m.get("Count")) for reading in readings for kind in ("Gauges", "Counters", "Samples")
                   for m in reading[kind] if m["Name"] == "consul." + name and labels.items() <= m["Labels"].items())

    def test_servers_count_reads_by_service_in_a_limited_number_of_series(self):
        put(self.server, "catalog/register", {"Node": "n6", "Address": "10.0.0.1", "Service": {"Service": "asked"}})
        for kind in "catalog", "health":
            for agent in self.server, self.by_rpc:
                for path in "service/asked", "service/asked?tag=b&tag=a&pretty", "connect/asked":
                    self.assertEqual(ask(agent, "GET", f"{kind}/{path}")[0], 200)
            names = "service.query", "service.not-found", "connect.query"
            self.assertEqual([self.total(f"{kind}.{name}", service="asked") for name in names], [4, 2, 2])
            self.assertEqual(self.total(f"{kind}.service.query-tags", service="asked", tag="b"), 2)
        put(self.server, "catalog/register", {"Node": "n6", "Address": "10.0.0.1", "Service": {"Service": "late"}})
        for end in "", "1", "2":
            ask(self.server, "GET", f"health/service/{'l' * 47}{end}")
        self.assertEqual(self.total("health.service.query", service="l" * 47), 1)
        connection = http.client.HTTPConnection("127.0.0.1", self.server.http_port)
        self.addCleanup(connection.close)
        # Without a token, so that the repeated answer is kept.
        for name in ["kept"] * 20 + ["a%FF", "a%FE"] + [f"x{i}?stale" for i in range(150)] + [f"late?token={ROOT}"]:
            connection.request("GET", f"/v1/health/service/{name}")
            connection.getresponse().read()
        self.assertEqual([self.total("health.service.query", service=name) for name in ("kept", "a_", "x149", "late")],
                         [20, 2, 0, 1])
        self.assertGreater(self.total("health.service.not-found", service="(other)"), 0)

    def test_the_leader_reports_reconciliation_and_the_expiry_of_the_ca(self):
        self.assertTrue(eventually(lambda: ask(self.server, "GET", "connect/ca/roots")[0] == 200))
        for name in "root", "signing":
            self.assertTrue(eventually(lambda: round(self.total(f"mesh.active-{name}-ca.expiry") / 86400) == 3650), name)
        self.assertGreater(self.total("leader.reconcile"), 0)

    def test_servers_count_reads_instances_and_replication(self):
        total = self.total
        reads, instances = total("rpc.query"), total("state.billable_service_instances")
        index = put(self.server, "txn", [{"KV": {"Verb": "set", "Key": "awaited"}}])["Results"][0]["KV"]["ModifyIndex"]
        # The agents' own blocking reads are fewer than 20.
        for agent in [self.client, self.by_rpc] * 20:
            connection = http.client.HTTPConnection("127.0.0.1", agent.http_port)
            self.addCleanup(connection.close)
            connection.request("GET", f"/v1/kv/awaited?index={index}&token={ROOT}")
        self.assertTrue(eventually(lambda: total("rpc.queries_blocking") >= 40))
        self.assertGreaterEqual(total("rpc.query"), reads + 40)
        put(self.server, "kv/awaited", 1)
        self.assertTrue(eventually(lambda: total("rpc.queries_blocking") < 20))
        put(self.server, "catalog/register", entry("n4", "counted", "passing"))
        put(self.server, "catalog/register", entry("n5", "counted", "passing"))
        self.assertTrue(eventually(lambda: total("state.billable_service_instances") > instances))
        for name in "heartbeat", "appendEntries.rpc", "appendEntries.logs":
            self.assertTrue(eventually(lambda: put(self.server, "kv/a") and total("raft.replication." + name)), name)

    def test_bad_requests_are_refused_and_readers_may_leave(self):
        for path in "services?cursor=1.2", "nodes?consistent", "service/", "workers?seconds=121", "why/a..b", "why/a?type=x":
            self.assertEqual(ask(self.server, "GET", f"lictor/{path}")[0], 400, path)
        self.assertEqual(ask(self.server, "GET", "lictor/services?dc=none"), (500, "No path to datacenter"))
        for agent in self.server, self.by_rpc:
            cursor = Page(agent).until(bool).answers[-1]["Cursor"]
            connection = http.client.HTTPConnection("127.0.0.1", agent.http_port)
            connection.request("GET", f"/v1/lictor/services?cursor={cursor}&token={ROOT}")
            Page(agent).until(bool)
            connection.close()


class Restarts(TestCase):
    def test_times_outlast_a_restart_and_an_archive(self):
        with Agent({"raft_snapshot_threshold": 40, "raft_snapshot_interval": "100ms", "raft_trailing_logs": 1,
                    "performance": {"raft_multiplier": 1}, "leave_on_terminate": False}) as agent:
            agent.put("/v1/catalog/register", entry("n", "early", "critical"))
            snapshots = f"{agent.config['data_dir']}/raft/snapshots/*.snapshot"
            self.assertTrue(eventually(lambda: agent.put("/v1/kv/filler") and glob.glob(snapshots)))
            agent.put("/v1/catalog/register", entry("n", "late", "critical"))
            page = Page(agent).until(lambda rows: "consul" in rows)
            saved = dict(page.rows)
            self.assertIn("Since", saved["early"]["Worst"])
            lictor(agent, "snapshot", "save", "saved").check_returncode()
            agent.kill()
            agent.start()
            page.until(lambda rows: rows == saved)
            agent.put("/v1/catalog/deregister", {"Node": "n"})
            page.until(lambda rows: "late" not in rows)
            lictor(agent, "snapshot", "restore", "saved").check_returncode()
            page.until(lambda rows: rows == saved)

    def test_a_server_without_a_leader_answers(self):
        agent = Agent({"bootstrap": False, "leave_on_terminate": False})
        agent.is_ready = lambda: lictor(agent, "members").returncode == 0
        with agent:
            self.assertIs(agent.get("/v1/lictor/services")[1]["Leader"], False)
            self.assertIn("has no leader", lictor(agent, "why", "web").stdout)
            self.assertRegex(lictor(agent, "doctor").stdout, "failure +cluster")


if __name__ == "__main__":
    main()
