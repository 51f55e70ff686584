"""What operators ask of Consul 1.16: usage, overview, peerings, Raft's indexes, metrics, and the chores on files."""
import http.client
import json
import os
import signal
import time

from lictor_e2e import PATIENCE_S, Agent, TestCase, eventually, free_port, main
from test_cli import run
from test_cluster import Cluster
from test_members import Agent as Member, GossipCase, client


def cli(agent, *args):
    host = agent.config.get("client_addr", "127.0.0.1")
    done = run(*args, env={"CONSUL_HTTP_ADDR": f"{host}:{agent.http_port}"})
    return done.returncode, done.stdout + done.stderr


def gauges(agent):
    return {gauge["Name"]: gauge["Value"] for gauge in agent.get("/v1/agent/metrics")[1]["Gauges"]}


class OneServer(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = Agent({"auto_reload_config": True, "telemetry": {"enable_host_metrics": True}},
                          ["-config-dir", "parts"], {"parts/notes.txt": ""})
        cls.enterClassContext(cls.agent)

    def test_there_are_no_peerings_and_none_is_made(self):
        for args, status, text in [
                (["list"], 0, "There are no peering connections."),
                (["list", "-format=json"], 0, "[]"),
                (["list", "-format=xml"], 1, "Invalid format"),
                (["read"], 1, "Missing the required -name flag"),
                (["read", "-name=east"], 1, "No peering with name east found."),
                (["delete", "-name=east"], 0, "for deletion"),
                (["generate-token", "-name=east", "-meta=a=b"], 1, "501 (Cluster peering is not supported"),
                (["establish", "-name=east"], 1, "Missing the required -peering-token flag"),
                (["establish", "-name=east", "-peering-token=x"], 1, "501"),
                (["list", "-partition=team"], 1, "Partitions are a Consul Enterprise feature")]:
            result = cli(self.agent, "peering", *args)
            self.assertEqual(result[0], status, result)
            self.assertIn(text, result[1])
        for body in ({}, {"Colour": "red"}):
            self.assertEqual(self.agent.request("POST", "/v1/peering/token", body)[0], 400)

    def test_exports_add_up_in_one_entry(self):
        for peers, status in (("east", 0), ("west,east", 0), ("north,", 1)):
            result = cli(self.agent, "services", "export", "-name=web", f"-consumer-peers={peers}")
            self.assertEqual(result[0], status, result)
        [service] = self.agent.get("/v1/config/exported-services/default")[1]["Services"]
        self.assertEqual([consumer["Peer"] for consumer in service["Consumers"]], ["east", "west"])

    def test_a_query_for_a_peer_finds_nothing_local(self):
        self.agent.register("db", Address="10.0.0.5")
        for name, peer in (("theirs", "east"), ("ours", "")):
            query = {"Name": name, "Service": {"Service": "db", "Peer": peer}}
            self.assertEqual(self.agent.request("POST", "/v1/query", query)[0], 200)
        self.assertEqual(self.agent.dig_until(["10.0.0.5"], "ours.query.consul").data, ["10.0.0.5"])
        self.assertEqual(self.agent.dig("theirs.query.consul").data, [])

    def test_names_may_be_escaped_once_or_twice(self):
        for name in ("a/b", "a%2Fb"):
            self.agent.register("escaped", ID=name)
            self.assertEqual(self.agent.get("/v1/agent/service/a%252Fb")[1]["ID"], name)

    def test_the_stream_of_metrics_has_whole_documents(self):
        self.assertTrue(eventually(lambda: gauges(self.agent).get("consul.host.memory.total")))
        connection = http.client.HTTPConnection("127.0.0.1", self.agent.http_port, timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        connection.request("GET", "/v1/agent/metrics/stream")
        response, lines = connection.getresponse(), [b" "]
        while lines[-1] not in (b"}\n", b""):
            lines.append(response.readline())
        self.assertIn("consul.host.cpu.idle", [g["Name"] for g in json.loads(b"".join(lines))["Gauges"]])

    def test_a_file_that_comes_or_goes_is_reloaded(self):
        path = self.agent.write("parts/debug.json", {"enable_debug": True})
        self.assertTrue(eventually(lambda: self.agent.get("/debug/pprof/cmdline")[0] == 200))
        os.remove(path)
        self.assertTrue(eventually(lambda: self.agent.get("/debug/pprof/cmdline")[0] == 404))

    def test_open_ports_are_told_from_closed_ones(self):
        text = cli(self.agent, "troubleshoot", "ports", f"-ports={self.agent.http_port},{free_port()}")[1]
        self.assertRegex(text, r"on 127.0.0.1 is open\.\n.* is closed")

    def test_a_saved_snapshot_is_named_and_private(self):
        path = os.path.join(self.agent.folder, "a%s.snap")
        self.assertEqual(cli(self.agent, "snapshot", "save", "-append-filename=dc,version", path % "")[0], 0)
        self.assertEqual(os.stat(path % "-1.16.4-dc1").st_mode & 0o777, 0o600)


class Rejoin(TestCase):
    FILES = {"data/server_metadata.json": {"last_seen_unix": int(time.time()) - 200 * 3600}}

    def test_a_limit_below_six_hours_is_refused(self):
        with self.assertRaisesRegex(AssertionError, "'1h' cannot be less than: 6h0m0s"):
            self.enterContext(Agent({"server_rejoin_age_max": "1h"}))

    def test_a_server_that_was_away_too_long_is_refused(self):
        agent = Agent({"server_rejoin_age_max": "199h"}, files=self.FILES)
        with self.assertRaisesRegex(AssertionError, r"refusing to rejoin .*\(199h0m0s\)"), agent:
            pass

    def test_without_the_setting_it_warns_and_notes_the_time(self):
        def last_seen():
            with open(os.path.join(agent.folder, "data/server_metadata.json"), encoding="ascii") as file:
                return json.load(file)["last_seen_unix"]
        with Agent(files=self.FILES) as agent:
            self.assertLogged("offline for more than 168h", agent)
            self.assertTrue(eventually(lambda: last_seen() > time.time() - 3600))


class Several(GossipCase):
    def test_usage_is_gathered_from_all_datacenters(self):
        far = self.start(Member("far", {"datacenter": "dc2"}))
        near = self.start(Member("near", {"retry_join_wan": [far.wan]}))
        agent = self.start(client("client", {"start_join": [near.lan]}))
        far.register("web")

        def billable(query):
            status, body = agent.get("/v1/operator/usage" + query)
            return status == 200 and {dc: u["BillableServiceInstances"] for dc, u in body["Usage"].items()}
        for query, wanted in [("?global", {"dc1": 0, "dc2": 1}), ("", {"dc1": 0}), ("?dc=dc2", {"dc2": 1}),
                              ("?global&index=99999&wait=10ms", {"dc1": 0, "dc2": 1})]:
            self.until(lambda q=query, w=wanted: billable(q) == w)
        samples = far.get("/v1/agent/metrics")[1]["Samples"]
        self.assertIn({"method": "Operator.Usage", "errored": "false"}, [s["Labels"] for s in samples])

    def test_followers_report_with_and_without_a_leader(self):
        with Cluster() as cluster:
            follower = cluster.others(cluster.wait_for_leader())[0]
            self.until(lambda: cli(follower, "operator", "raft", "list-peers")[1].count(" 0 commits") == 2)
            self.until(lambda: gauges(follower)["consul.autopilot.failure_tolerance"] == 1)
            for server in cluster.others(follower):
                server.signal(signal.SIGSTOP)
            try:
                self.until(lambda: follower.get("/v1/status/leader")[1] == "")
                status, health = follower.get("/v1/operator/autopilot/health?stale")
            finally:
                for server in cluster.others(follower):
                    server.signal(signal.SIGCONT)
            self.assertEqual((status, health["Healthy"], len(health["Servers"])), (429, False, 3))


if __name__ == "__main__":
    main()
