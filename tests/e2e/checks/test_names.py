#!/usr/bin/env python3
"""Names in checks and elsewhere: looked up as the system says, and nothing waits for a name server."""
import contextlib
import os
import time
import unittest

from lictor_e2e import Agent, TestCase, eventually, main
from name_server import NameServer, enter_namespace_or_skip, settings
from test_checks_run import certificate, server_context, web_server


ALIVE = 1


@contextlib.contextmanager
def environment(**variables):
    os.environ.update(variables)
    try:
        yield
    finally:
        for name in variables:
            del os.environ[name]


class Names(TestCase):
    def check(self, agent, check_id, **definition):
        agent.put("/v1/agent/check/register",
                  {"ID": check_id, "Name": check_id, "Interval": "1s", "Timeout": "1s", **definition})

    def outcome(self, agent, check_id, status, output):
        """Wait until the check has this status and an output with this in it."""
        def reached():
            check = agent.get("/v1/agent/checks")[1][check_id]
            return check["Status"] == status and output in check["Output"]
        if not eventually(reached):
            self.fail(f"{check_id}: wanted {status} with {output!r}: "
                      f"{agent.get('/v1/agent/checks')[1][check_id]}")

    def test_a_silent_name_server_holds_nothing_up(self):
        with NameServer({"web.test": ["127.0.0.1"]}), web_server() as web, Agent() as agent, \
                Agent({"server": False, "bootstrap": False, "node_name": "other"}) as other:
            other.put(f"/v1/agent/join/127.0.0.1:{agent.config['ports']['serf_lan']}")
            agent.register("db", Address="10.0.0.7")
            healthy = {"HTTP": f"http://web.test:{web.server_port}/200",
                       "TCP": f"web.test:{web.server_port}"}
            for kind, target in healthy.items():
                self.check(agent, kind, Timeout="10s", **{kind: target})
            def states():
                checks = agent.get("/v1/health/node/node1")[1]
                return {c["CheckID"]: (c["Status"], c["ModifyIndex"], c["Output"])
                        for c in checks if c["CheckID"] in healthy}
            self.assertTrue(eventually(lambda: {s[0] for s in states().values()} == {"passing"}))
            before = states()
            agent.register("lost")
            for i in range(20):
                for kind, target in (("HTTP", "http://http{}.silent.test/"),
                                     ("TCP", "tcp{}.silent.test:80"),
                                     ("GRPC", "grpc{}.silent.test:80")):
                    self.check(agent, f"{kind}{i}", ServiceID="lost", **{kind: target.format(i)})
            # What the agent does meanwhile is seen from outside, and each round asks all of it.
            seen = len(web.seen)
            while len(web.seen) < seen + 5:
                members = {m["Name"]: m["Status"] for m in other.get("/v1/agent/members")[1]}
                self.assertEqual(members["node1"], ALIVE, "gossip stood still")
                self.assertEqual(agent.dig("db.service.consul").data, ["10.0.0.7"])
                self.assertEqual(states(), before, "a healthy check did not stay passing")
                time.sleep(0.2)
            for i in range(20):
                self.outcome(agent, f"HTTP{i}", "critical", "context deadline exceeded")
                self.outcome(agent, f"TCP{i}", "critical",
                             f"dial tcp: lookup tcp{i}.silent.test: i/o timeout")
                self.outcome(agent, f"GRPC{i}", "critical", "context deadline exceeded")
            self.assertEqual(states(), before, "a healthy check did not stay passing")

    def test_whatever_takes_a_name_looks_it_up(self):
        with certificate("web.example") as paths, web_server(server_context(paths)) as secure, \
                web_server() as web, Agent({"node_name": "first"}) as first, \
                NameServer({"web.test": ["127.0.0.1"], "proxy.test": ["127.0.0.1"],
                            "off.test": ["127.0.0.3", "127.0.0.2"]}), \
                environment(DOCKER_HOST=f"tcp://web.test:{web.server_port}",
                            http_proxy=f"http://proxy.test:{web.server_port}", no_proxy="web.test"), \
                Agent({"server": False, "bootstrap": False, "enable_script_checks": True,
                       "retry_join": [f"web.test:{first.config['ports']['serf_lan']}"],
                       "watches": [{"type": "key", "key": "k", "handler_type": "http",
                                    "http_handler_config": {
                                        "path": f"http://web.test:{web.server_port}/200?watch"}}]
                       }) as agent:
            first.put("/v1/kv/k", "v")
            self.check(agent, "tls", HTTP=f"https://web.test:{secure.server_port}/200",
                       TLSSkipVerify=True, TLSServerName="web.example")
            self.check(agent, "moved", HTTP=f"http://127.0.0.1:{web.server_port}/302?"
                       f"http://web.test:{web.server_port}/200")
            self.check(agent, "root", HTTP=f"http://web.test.:{web.server_port}/200?root")
            self.check(agent, "proxied", HTTP="http://nowhere.test/200")
            self.check(agent, "docker", DockerContainerID="app", Args=["true"])
            for kind in ("TCP", "GRPC", "H2PING"):
                self.check(agent, kind, **{kind: "off.test:9"})
            for name in ("tls", "moved", "root", "proxied"):
                self.outcome(agent, name, "passing", "200 OK")
            self.outcome(agent, "docker", "critical", "create exec failed")
            for kind in ("TCP", "GRPC", "H2PING"):
                self.outcome(agent, kind, "critical", "connection refused")
            self.assertTrue(eventually(lambda: "/200?watch" in [path for _, path, *_ in web.seen]))
            self.assertIn("http://nowhere.test/200", [path for _, path, *_ in web.seen])

    def test_names_are_looked_up_as_the_system_says(self):
        with settings(hosts="127.0.0.1 localhost\n127.0.0.2 printer\n",
                      resolv="search none.test corp.test\nnameserver 127.0.0.53\n"), \
                NameServer({"web.corp.test": ["127.0.0.3"], "brief.test": ["127.0.0.4"]}) as server, \
                Agent() as agent:
            def check(check_id, target, output):
                self.check(agent, check_id, TCP=f"{target}:9")
                self.outcome(agent, check_id, "critical", output)
            check("hosts", "printer", "127.0.0.2:9")
            check("search", "web", "127.0.0.3:9")
            check("absent", "absent.test", "dial tcp: lookup absent.test: no such host")
            # An answer is kept for its time to live, and no longer.
            asked = server.asked.count(("web.corp.test", "A"))
            server.ttl_s = 1
            check("brief", "brief.test", "127.0.0.4:9")
            server.names["brief.test"] = ["127.0.0.5"]
            self.outcome(agent, "brief", "critical", "127.0.0.5:9")
            self.assertEqual((asked, server.asked.count(("web.corp.test", "A"))), (1, 1))
            # A change of the settings counts at once.
            with settings(hosts="127.0.0.1 localhost\n127.0.0.6 absent.test web\n"):
                self.outcome(agent, "absent", "critical", "127.0.0.6:9")
                self.outcome(agent, "search", "critical", "127.0.0.6:9")

    def test_recursors_are_found_by_their_names(self):
        config = {"recursors": ["absent.test", "ns.test:53"]}
        with NameServer({"ns.test": ["::1", "127.0.0.54"]}, ttl_s=1) as system, \
                NameServer({"www.test": ["192.0.2.1"]}, "127.0.0.54"), \
                NameServer({"www.test": ["192.0.2.2"]}, "127.0.0.55"), Agent(config) as agent:
            def answers(address):
                self.assertEqual(agent.dig_until([address], "www.test").data, [address])
            answers("192.0.2.1")
            system.names["ns.test"] = ["127.0.0.55"]
            answers("192.0.2.2")
            # The last address outlasts the name and a reload; a silent name server is passed over.
            del system.names["ns.test"]
            system.asked.clear()
            self.assertTrue(eventually(lambda: agent.dig("www.test") and ("ns.test", "A") in system.asked))
            agent.write("agent.json", {**agent.config, "recursors": ["ns.silent.test", "ns.test"],
                                       "dns_config": {"recursor_timeout": "500ms"}})
            agent.put("/v1/agent/reload")
            answers("192.0.2.2")


if __name__ == "__main__":
    enter_namespace_or_skip()
    main()
