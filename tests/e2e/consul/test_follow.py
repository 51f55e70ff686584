#!/usr/bin/env python3
"""An agent with -follow. Servers of ours stand in for Consul; test_follow_consul.py has the real one."""
import contextlib
import http.client
import itertools
import json
import os
import ssl
import subprocess
import threading

from certificates import CA, Certificate
from followed import Front, Proxy, exchange, put_instance, url_of
from lictor_e2e import BINARY, Agent, TestCase, eventually, main


class Follow(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Agent({"datacenter": "east"}))
        put_instance(cls.server, "web", "w1", "10.0.0.1", Tags=["v1"])

    def setUp(self):
        self.proxy = self.enterContext(Proxy(self.server))

    def front(self, *arguments, **follow):
        return self.enterContext(Front(self.proxy.url, *arguments, **follow))

    def expect(self, agent, name, *data, kind="A"):
        answer = agent.dig_until(data, name, kind)
        self.assertIn(answer.status, ("NOERROR", "NXDOMAIN"), agent.log())
        self.assertEqual(answer.data, sorted(data), agent.log())

    def expect_error(self, front, text):
        self.assertTrue(eventually(lambda: text in front.state()["Error"]), (text, front.state()))

    def test_changes_are_followed_with_watches_and_without(self):
        fronts = [self.front().await_copy(), self.front(watches=0).await_copy()]
        put = self.server.put
        down = {"Node": "d1", "SkipNodeUpdate": True, "Check": {"Name": "power", "Status": "critical"}}
        for change, name, data in [
                (lambda: put_instance(self.server, "Db", "d1", "10.0.1.1"), "db.service", ["10.0.1.1"]),
                (lambda: put_instance(self.server, "Db", "d2", "10.0.1.2"), "db.service", ["10.0.1.1", "10.0.1.2"]),
                (lambda: put("/v1/catalog/register", down), "db.service", ["10.0.1.2"]),
                (lambda: put_instance(self.server, "Db", "d2", "10.0.1.3"), "db.service.east.dc", ["10.0.1.3"]),
                (lambda: put_instance(self.server, "Db", "d2", "10.0.1.3", "critical"), "db.service", []),
                (lambda: put("/v1/catalog/deregister", {"Node": "d2"}), "d2.node", []),
                (lambda: put("/v1/catalog/register", {"Node": "d2", "Address": "10.0.1.4"}), "d2.node", ["10.0.1.4"])]:
            change()
            for front in fronts:
                self.expect(front, f"{name}.consul", *data)
        self.assertEqual(fronts[1].state()["WatchedServices"], 0)
        self.assertEqual(len(self.server.get("/v1/agent/members")[1]), 1)
        self.assertEqual(fronts[0].get("/v1/catalog/nodes")[0], 501)
        for path in ("self", "host", "version", "metrics"):
            self.assertEqual(fronts[0].get(f"/v1/agent/{path}")[0], 200)
        fronts[0].put("/v1/agent/leave")
        self.assertEqual(fronts[0].wait(), 0)

    def test_peers_beyond_loopback_need_the_token_to_inspect_or_stop_it(self):
        own = [a for a in subprocess.check_output(["hostname", "-I"], text=True).split() if ":" not in a]
        if not own:
            self.skipTest("this host has loopback addresses only")

        def status(front, path, token=""):
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", front.http_port,
                                                               source_address=(own[0], 0))) as link:
                link.request("PUT" if path in ("agent/reload", "agent/leave") else "GET", f"/v1/{path}?token={token}")
                return link.getresponse().status
        with_token = self.front(token="secret").await_copy()
        for front, token in (with_token, "secreT"), (self.front().await_copy(), ""):
            for path in ("lictor/why/web", "lictor/capture", "lictor/top", "lictor/doctor", "agent/monitor",
                         "agent/reload", "agent/leave"):
                self.assertEqual(status(front, path, token), 403, path)
            self.assertEqual(status(front, "agent/follow"), 200)
        self.assertEqual(status(with_token, "lictor/why/web", "secret"), 200)

    def test_without_allow_stale_an_answer_shows_every_change_before_it(self):
        front = self.front({"dns_config": {"allow_stale": False}}, watches=0).await_copy()
        for i in range(1, 4):
            put_instance(self.server, "exact", "e1", "10.0.5.1", Address=f"10.0.6.{i}")
            self.assertEqual(eventually(lambda: front.dig("exact.service.consul").data), [f"10.0.6.{i}"])

    def test_consul_s_settings_apply_where_the_agent_has_none(self):
        self.proxy.settings = {"DNSDomain": "Corp.", "DNSNodeTTL": "7s", "DNSServiceTTL": {"*": "9s"}}
        front = self.front({"dns_config": {"node_ttl": "3s"}}, token="first").await_copy()

        def ttls():
            return [front.dig(name).sections["ANSWER"][0][1] for name in ("w1.node.corp", "v1.web.service.corp")]
        self.assertEqual(ttls(), [3, 9])
        self.assertEqual({token for _, token in self.proxy.requests[:]}, {"first"})
        self.assertNotIn("first", json.dumps(front.get("/v1/agent/self")))
        self.proxy.settings["DNSServiceTTL"] = {"*": "soon"}
        front.write("agent.json", {**front.config, "dns_config": {},
                                   "follow": {"token_file": front.write("token", "second\n")}})
        front.put("/v1/agent/reload")
        self.assertLogged("invalid duration", front)
        self.assertEqual(ttls(), [7, 9])
        self.assertTrue(eventually(lambda: ("/v1/health/service/web?dc=east&leader", "second") in self.proxy.requests))

    def test_a_token_may_lack_the_rights_to_settings_and_queries(self):
        self.server.request("POST", "/v1/query", {"Name": "hidden", "Service": {"Service": "web"}})
        self.proxy.fault = ("/v1/agent/self", "/v1/query?"), lambda _, headers, body: (
            (200, headers, b"[]") if body.startswith(b"[") else (403, {}, b"Permission denied"))
        front = self.front().await_copy()
        self.expect(front, "hidden.query.east.consul", "10.0.0.1")
        self.expect(front, "unknown.query.consul")
        self.assertLogged("403 (Permission denied)", front)

    def test_bad_answers_change_nothing(self):
        def second_is_broken(status, headers, body):
            return status, headers, json.dumps(json.loads(body) + [{"Node": 7}]).encode()
        faults = {
            "500 (No cluster leader)": lambda *_: (500, {}, b"No cluster leader"),
            "429": lambda *_: (429, {"Connection": "close"}, b"too many connections"),
            "302": lambda *_: (302, {"Location": f"{self.proxy.url}/v1/health/service/web"}, b""),
            "not JSON": lambda status, headers, body: (status, headers, body[:-5]),
            "97 bytes": lambda status, headers, _: (
                status, {**headers, "Content-Length": 99, "Connection": "close"}, b"[]"),
            "no X-Consul-Index": lambda *_: (200, {}, b"[]"),
            "another form": second_is_broken}
        front = self.front()
        put_instance(self.server, "api", "a1", "10.0.2.1", Address="10.0.3.0")
        for i, (text, fault) in enumerate(faults.items()):
            self.expect(front, "api.service.consul", f"10.0.3.{i}")
            self.proxy.fault = "/v1/health/service/api", fault
            put_instance(self.server, "api", "a1", "10.0.2.1", Address=f"10.0.3.{i + 1}")
            self.expect_error(front, text)
            self.assertEqual(front.dig("api.service.consul").data, [f"10.0.3.{i}"], text)
            self.proxy.fault = "", None

    def test_a_slow_service_holds_up_no_other_and_is_not_denied(self):
        release = threading.Event()
        self.addCleanup(release.set)
        put_instance(self.server, "slow", "s1", "10.0.4.1")
        self.proxy.fault = "/v1/health/service/slow", lambda *answer: release.wait() and answer
        front = self.front()
        self.expect(front, "web.service.consul", "10.0.0.1")
        self.assertEqual(front.dig("slow.service.consul").status, "SERVFAIL")
        self.assertEqual(front.get("/v1/agent/follow")[0], 503)
        release.set()
        self.expect(front, "slow.service.consul", "10.0.4.1")
        self.expect(front, "unknown.service.consul")

    def test_answers_go_on_without_consul_until_max_stale(self):
        patient, strict = self.front().await_copy(), self.front({}, ["-follow-max-stale=2s"]).await_copy()
        self.proxy.fault = "/", lambda *_: (502, {}, b"")
        self.assertTrue(eventually(lambda: not strict.state()["Following"] and not strict.state()["Answering"]))
        self.assertTrue(eventually(lambda: strict.dig("web.service.consul").status == "SERVFAIL"))
        self.assertTrue(eventually(lambda: patient.state()["AgeMilliseconds"] > 2000))
        self.assertEqual(patient.dig("web.service.consul").data, ["10.0.0.1"])
        self.assertEqual([front.get("/v1/agent/follow")[0] for front in (patient, strict)], [200, 503])
        self.proxy.fault = "", None
        self.expect(strict, "web.service.consul", "10.0.0.1")

    def test_the_age_includes_the_pause_after_a_long_list(self):
        nodes = json.dumps([{"Node": "w1", "Address": "10.0.0.1"}] * 35000).encode()
        self.proxy.fault = "/v1/catalog/nodes", lambda status, headers, _: (status, headers, nodes)
        front = self.front().await_copy()
        self.assertTrue(eventually(lambda: front.state()["AgeMilliseconds"] > 2000))

    def test_nodes_are_watched_from_the_newest_index(self):
        indexes = itertools.count(1000000)
        self.proxy.fault = "/v1/catalog/nodes", lambda status, headers, body: (
            status, {**headers, "X-Consul-Index": next(indexes)}, body)
        self.front()
        watches = eventually(lambda: [path for path, _ in self.proxy.requests[:] if "/nodes" in path and "index=" in path])
        self.assertNotIn("index=1000000&", watches[0])

    def test_a_restore_and_another_cluster_replace_the_catalog(self):
        with Agent() as first, Agent() as second:
            self.proxy.agent = first
            fronts = [self.front(), self.front(watches=0)]
            for port in range(1, 20):  # so that the second cluster's indexes are lower
                put_instance(first, "kept", "k1", "10.0.7.1", Port=port)
            put_instance(second, "kept", "k2", "10.0.7.2")
            archive = exchange(first, "GET", "/v1/snapshot")[2]
            put_instance(first, "kept", "k1", "10.0.7.3")
            put_instance(first, "later", "k3", "10.0.7.4")
            for front in fronts:
                self.expect(front, "later.service.consul", "10.0.7.4")
            self.assertEqual(exchange(first, "PUT", "/v1/snapshot", archive)[0], 200)
            for front in fronts:
                self.expect(front, "kept.service.consul", "10.0.7.1")
                self.expect(front, "k3.node.consul")
            self.proxy.agent = second
            first.process.terminate()
            first.wait()
            for front in fronts:
                self.expect(front, "kept.service.consul", "10.0.7.2")
                self.expect(front, "k1.node.consul")

    def test_other_datacenters_and_queries_that_fail_over(self):
        wan = f"127.0.0.1:{self.server.config['ports']['serf_wan']}"
        with Agent({"datacenter": "west", "retry_join_wan": [wan], "retry_interval_wan": "100ms"}) as west:
            put_instance(west, "far", "f1", "10.0.8.1")
            template = {"Name": "any-", "Template": {"Type": "name_prefix_match"},
                        "Service": {"Service": "${name.suffix}", "Failover": {"Datacenters": ["west"]}}}
            for agent in (self.server, west):
                self.assertEqual(agent.request("POST", "/v1/query", template)[0], 200)
            self.expect(self.server, "far.service.west.consul", "10.0.8.1")
            front, eager = self.front(), self.front({}, ["-follow-datacenter=west"])
            for name in ("far.service.west", "f1.node.west.dc", "any-far.query", "any-far.query.west"):
                self.expect(front, f"{name}.consul", "10.0.8.1")
            put_instance(west, "far", "f1", "10.0.8.2")
            self.expect(front, "far.service.west.consul", "10.0.8.2")
            self.expect(front, "far.service.nowhere.consul")
            self.assertTrue(eventually(lambda: "datacenter=west" in eager.log()))

    def test_https_is_verified(self):
        for words in (["ca", "create"], ["cert", "create", "-server"]):
            subprocess.run([BINARY, "tls", *words], cwd=self.server.folder, check=True, capture_output=True)
        ca, cert, key = (os.path.join(self.server.folder, f"{name}.pem") for name in (
            "consul-agent-ca", "dc1-server-consul-0", "dc1-server-consul-0-key"))
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=ca)
        tls.verify_mode = ssl.CERT_REQUIRED
        tls.verify_flags |= ssl.VERIFY_X509_STRICT
        tls.load_cert_chain(cert, key)
        self.proxy = self.enterContext(Proxy(self.server, tls))
        own = {"cert_file": cert, "key_file": key}
        self.expect_error(self.front(**own), "certificate")
        self.expect_error(self.front(**own, ca_file=ca, tls_server_name="other.test"), "certificate")
        self.assertEqual(self.proxy.requests, [])
        self.expect(self.front(**own, ca_file=ca, tls_server_name="server.dc1.consul"), "web.service.consul", "10.0.0.1")

    def test_a_certificate_for_clients_is_refused(self):
        shown, tls = Certificate("c", CA, usage="clientAuth"), ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        tls.load_cert_chain(shown.cert, shown.key)
        self.proxy = self.enterContext(Proxy(self.server, tls))
        self.expect_error(self.front(ca_file=CA.cert), "incompatible key usage")
        self.assertEqual(self.proxy.requests, [])

    def test_bad_settings_are_refused(self):
        url = url_of(self.server)
        for follow, more, text in [
                ({"url": "127.0.0.1:1"}, {}, "follow.url must be"),
                ({"token": "t"}, {}, "follow.url must be"),
                ({"url": url, "token": "a\r\nb"}, {}, "one word"),
                ({"url": url, "token_file": "missing"}, {}, "No such file"),
                ({"url": url, "ca_file": "ca.pem"}, {}, "need an https:// URL"),
                ({"url": url, "max_stale": "1s"}, {}, "at least 2s"),
                ({"url": url, "watches": -1}, {}, "0 to 65536"),
                ({"url": url, "datacenters": ["a&b"]}, {}, "no datacenter's name"),
                ({"url": url}, {"server": True}, "cannot be used with 'server'"),
                ({"url": url}, {"service": {"name": "s"}}, "cannot be used with 'services'")]:
            result = subprocess.run([BINARY, "validate", self.server.write("bad.json", {"follow": follow, **more})],
                                    capture_output=True, text=True, check=False)
            self.assertIn(text, result.stdout + result.stderr)


if __name__ == "__main__":
    main()
