"""What operators ask of Consul 1.16: usage, overview, peerings, Raft's indexes, metrics, and periodic jobs on files."""
import http.client
import json
import os
import signal
import time
import zlib

from consul_rpc import Plain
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

    def test_the_stream_of_metrics_is_compressed_on_request(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.agent.http_port, timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        connection.request("GET", "/v1/agent/metrics/stream", headers={"Accept-Encoding": "gzip"})
        response, inflater, text = connection.getresponse(), zlib.decompressobj(31), b""
        self.assertEqual(response.headers["Content-Encoding"], "gzip")
        while not text.endswith(b"\n}\n") and (part := response.read1()):
            text += inflater.decompress(part)
        self.assertIn("Gauges", json.loads(text))

    def test_cached_reads_and_calls_are_counted(self):
        for _ in range(3):
            self.agent.get("/v1/catalog/datacenters?cached")
        with Plain(self.agent.config["ports"]["server"]) as plain:
            plain.ask("KVS.Get", {"Datacenter": "dc1", "Key": "k", "AllowStale": True})
        metrics = self.agent.get("/v1/agent/metrics")[1]
        counts = {counter["Name"]: counter["Count"] for counter in metrics["Counters"]}
        self.assertEqual([counts[f"consul.cache.catalog-datacenters.{end}"] for end in ("miss_new", "hit")], [1, 2])
        self.assertIn({"method": "KVS.Get", "errored": "false", "request_type": "read", "rpc_type": "net/rpc",
                       "leader": "true", "allow_stale": "true", "blocking": "false", "target_datacenter": "dc1",
                       "locality": "local"}, [sample["Labels"] for sample in metrics["Samples"]])

    def test_the_settings_of_tls_are_shown(self):
        https = self.agent.get("/v1/agent/self")[1]["DebugConfig"]["TLS"]["HTTPS"]
        self.assertEqual((https["KeyFile"], https["TLSMinVersion"]), ("hidden", "TLSv1_2"))

    def test_a_large_body_is_refused_with_a_link(self):
        for path, key in (("/v1/kv/large", "kv_max_value_size"), ("/v1/txn", "txn_max_req_len")):
            self.assertIn(f"/config-files#{key}.", self.agent.request("PUT", path, "x" * 600000)[1])

    def test_a_node_gets_the_version_of_the_member_at_its_address(self):
        for name, address, meta in (("twin", "127.0.0.1", {"consul-version": "1.16.4"}), ("far", "10.0.0.9", None)):
            self.agent.put("/v1/catalog/register", {"Node": name, "Address": address})
            node = self.agent.get(f"/v1/internal/ui/node/{name}")[1]
            self.assertEqual(node["Meta"], meta)
            self.assertIn(node, self.agent.get("/v1/internal/ui/nodes")[1])

    def test_a_sidecar_weighs_at_least_one(self):
        self.agent.register("light", Port=80, Connect={"SidecarService": {
            "Weights": {"Passing": 0}, "Check": {"TTL": "1h"}}})
        self.assertEqual(self.agent.get("/v1/agent/service/light-sidecar-proxy")[1]["Weights"]["Passing"], 1)

    def test_validate_refuses_only_what_cannot_start(self):
        check, connect = {"name": "c", "tcp": "127.0.0.1:1"}, {"sidecar_service": {"weights": {"passing": 0}}}
        for config, status, text in [
                ({"check": check}, 1, 'failed: check "c": Interval must be > 0'),
                ({"service": {"name": "s", "check": check}}, 1, 'service "s": check "c": Interval must be > 0'),
                ({"check": {**check, "interval": "1s"}, "ports": {"server": 0}}, 0, "is valid"),
                ({"service": {"name": "s", "connect": connect}}, 0, "using 1")]:
            path = self.agent.write("other.json", {"data_dir": "data", "bind_addr": "127.0.0.1", **config})
            result = cli(self.agent, "validate", path)
            self.assertEqual(result[0], status, result)
            self.assertIn(text, result[1])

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


class QueryTimes(TestCase):
    def test_the_settings_end_reads_that_would_wait_for_minutes(self):
        for key, wait_s in (("default_query_time", 0), ("max_query_time", 500)):
            with Agent({key: "20ms"}) as agent, Plain(agent.config["ports"]["server"]) as plain:
                for path in ("catalog/nodes", "config/service-defaults"):
                    self.assertEqual(agent.get(f"/v1/{path}?index=999999&wait={wait_s}s")[0], 200)
                args = {"Key": "k", "MinQueryIndex": 999999, "MaxQueryTime": wait_s * 10**9}
                self.assertEqual(plain.ask("KVS.Get", args)[0]["Error"], "")

    def test_the_settings_of_a_client_hold_for_reads_that_its_servers_block(self):
        acl = {"enabled": True, "tokens": {"initial_management": "root", "default": "root"}}
        server = self.enterContext(Member("server", {"acl": acl}))
        asking = self.enterContext(client("client", {"acl": acl, "retry_join": [server.lan],
                                                     "default_query_time": "20ms"}))
        for path in ("acl/policies", "connect/ca/roots"):
            self.assertTrue(eventually(lambda path=path: asking.get(f"/v1/{path}")[0] == 200))
            self.assertEqual(asking.get(f"/v1/{path}?index=999999")[0], 200)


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
        self.assertTrue(eventually(lambda: all(gauges(agent)[f"consul.memberlist.size.{side}"]
                                               for side in ("local", "remote"))))
        self.assertIn("consul.memberlist.queue.broadcasts", gauges(agent))
        far.register("web")

        def billable(query):
            status, body = agent.get("/v1/operator/usage" + query)
            return status == 200 and {dc: u["BillableServiceInstances"] for dc, u in body["Usage"].items()}
        for query, wanted in [("?global", {"dc1": 0, "dc2": 1}), ("", {"dc1": 0}), ("?dc=dc2", {"dc2": 1}),
                              ("?global&index=99999&wait=10ms", {"dc1": 0, "dc2": 1})]:
            self.until(lambda q=query, w=wanted: billable(q) == w)
        samples = far.get("/v1/agent/metrics")[1]["Samples"]
        self.assertIn(("Operator.Usage", "false"),
                      [(s["Labels"].get("method"), s["Labels"].get("errored")) for s in samples])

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
