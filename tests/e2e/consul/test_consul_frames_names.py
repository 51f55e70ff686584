#!/usr/bin/env python3
"""Agents of ours, joined and with -follow, copy the catalog from recordings of Consul. After each change their DNS answers
are those that Consul's DNS gave."""
import json

import consul_gossip
from certificates import CLIENT, SERVER
from consul_http import Api, ApiTap
from consul_peer import RECORDS, Consul
from consul_replay import ACL, APP, Leader, TheirServer, client, settings
from consul_states import States
from followed import Front, exchange, put_instance
from lictor_e2e import Agent, eventually, free_port, main
from test_follow_consul import DNS, said

WEB = [("web.service", "SRV"), ("db.service", "AAAA")]
CATALOG = WEB + [("web.service", "A"), ("v1.web.service", "A"), ("n1.node", "TXT"), ("n9.node", "A"), ("ext.service", "SRV"),
                 ("web.connect", "SRV"), ("db.connect", "SRV")]
BEYOND = [("good.query", "A"), ("any-web.query", "SRV"), ("any-far.query", "A"), ("none.query", "A"), ("far.service.dc2", "SRV")]
RULES = 'node_prefix "" { policy = "read" } service "%s" { policy = "read" }'


class Names(TheirServer):
    """The changes are made at Consul, and so only while recording."""

    def after(self, change, questions):
        self.step()
        if RECORDS:
            change()
        for name, kind in questions:
            def answer(agent, question=(name + ".consul", kind)):
                return json.dumps(said(agent, *question))
            expected = self.recording.note(f"{self.recording.step} {name} {kind}", lambda: answer(self.consul))
            eventually(lambda wanted=expected: answer(self.agent) == wanted)
            self.assertEqual(answer(self.agent), expected, (self.recording.step, name, self.recording.strangers[-5:]))
        eventually(lambda: not self.recording.unopened())
        self.assertEqual(self.recording.unopened(), [], self.recording.strangers[-5:])

    def two_services(self):
        put_instance(self.consul, "web", "n1", "10.0.0.1", Tags=["v1"], Weights={"Passing": 5, "Warning": 2})
        put_instance(self.consul, "db", "n2", "10.0.0.2", Address="fd00::7", Connect={"Native": True})

    def fill(self):
        self.two_services()
        put_instance(self.consul, "web", "n2", "10.0.0.2", "warning", Address="10.0.1.2")
        put_instance(self.consul, "ext", "n4", "host.example")
        put_instance(self.consul, "proxy", "n1", "10.0.0.1", Kind="connect-proxy", Proxy={"DestinationServiceName": "web"})
        self.archive = exchange(self.consul, "GET", "/v1/snapshot")[2]

    def change(self):
        put_instance(self.consul, "web", "n1", "10.0.0.11", "critical")
        put_instance(self.consul, "web", "n9", "10.0.0.9")

    def restore(self):
        self.assertEqual(exchange(self.consul, "PUT", "/v1/snapshot", self.archive)[0], 200)

    def changes_and_a_restore(self):
        for change in self.fill, self.change, self.restore:
            self.after(change, CATALOG + [("web.virtual", "A")])
        # With -follow a virtual address goes with the last proxy.
        self.after(lambda: self.consul.put("/v1/catalog/deregister", {"Node": "n1"}), CATALOG)

    def grant_web(self):
        self.two_services()
        self.policy = self.consul.put("/v1/acl/policy", {"Name": "dns", "Rules": RULES % "web"})
        self.consul.put("/v1/acl/token", {"SecretID": APP, "Policies": [{"Name": "dns"}]})
        self.consul.put("/v1/agent/token/default", {"Token": APP})


class Following(Names):
    def follow(self, name, config, **follow):
        self.consul = RECORDS and self.enterContext(Consul(settings("main", **config)))
        self.recording = States("to-follow-" + name, RECORDS and Api(self.consul))
        self.front = Front(self.enterContext(ApiTap(self.recording)).url, **follow)
        self.addCleanup(self.recording.close)

    def after(self, change, questions):
        """The agent starts with the first state, which has its token."""
        if not self.front.process:
            super().after(change, [])
            self.start_alone(self.front)
            self.front.await_copy()
            super().after(lambda: None, questions)
        else:
            super().after(change, questions)

    def test_watched_services(self):
        self.follow("watched", DNS)
        self.play(self.changes_and_a_restore)
        backends = {line["answer"][1]["Headers"].get("X-Consul-Query-Backend") for line in self.recording.lines
                    if line.get("method", "").startswith("/v1/health/service/")}
        self.assertEqual(backends, {"blocking-query"}, "a streamed view can miss a restore")

    def test_swept_services_of_servers_without_streams(self):
        self.follow("swept", {"rpc": {"enable_streaming": False}, "use_streaming_backend": False}, watches=0)
        self.play(self.changes_and_a_restore)

    def test_queries_and_another_datacenter(self):
        def federate():
            far = self.enterContext(Consul(settings("far", datacenter="dc2", retry_join_wan=[
                f"127.0.0.1:{self.consul.config['ports']['serf_wan']}"])))
            put_instance(far, "far", "f1", "10.0.2.1")
            self.two_services()
            for query in ({"Name": "good", "Service": {"Service": "web", "OnlyPassing": True}, "DNS": {"TTL": "3s"}},
                          {"Name": "any-", "Template": {"Type": "name_prefix_match"},
                           "Service": {"Service": "${name.suffix}", "Failover": {"Datacenters": ["dc2"]}}}):
                self.assertEqual(self.consul.request("POST", "/v1/query", query)[0], 200)
            self.consul.dig_until(["10.0.2.1"], "far.service.dc2.consul")
        self.follow("queries", {})
        self.play(lambda: self.after(federate, BEYOND))

    def test_a_token_shows_what_it_may_read(self):
        self.follow("token", {"acl": ACL}, token=APP)
        if RECORDS:
            assert eventually(lambda: self.consul.get("/v1/acl/token/self")[0] == 200)
        self.play(lambda: self.after(self.grant_web, WEB))


class Joined(Names):
    def join(self, name, ours, secure=None, **more):
        self.begin(name, ours, secure, kind=States, **more)

    def test_streams(self):
        self.join("streams", client(**DNS), **DNS)
        self.play(self.changes_and_a_restore)

    def test_blocking_calls(self):
        self.join("blocking", client(**DNS), **DNS, rpc={"enable_streaming": False}, use_streaming_backend=False)
        self.play(self.changes_and_a_restore)

    def test_streams_by_tls_come_back_with_the_server(self):
        def restart():
            with self.recording.changed:  # holds new streams back
                self.consul.kill()
                self.consul.start()
                assert eventually(lambda: self.consul.get("/v1/acl/token/self")[0] == 200)
                self.recording.live.close()
            self.change()
        self.join("restart", client(CLIENT), SERVER)
        self.play(lambda: [self.after(change, WEB) for change in (self.two_services, restart)])

    def test_streams_end_with_a_change_of_rights(self):
        def revoke():
            self.consul.put(f"/v1/acl/policy/{self.policy['ID']}?token={ACL['tokens']['agent']}",
                            {"Name": "dns", "Rules": RULES % "other"})
        self.serve("rights", kind=States, acl=ACL)
        if RECORDS:
            self.grant_web()
        self.start_alone(Agent(client(acl={**ACL, "tokens": {**ACL["tokens"], "default": APP}})))
        self.introduce()
        self.play(lambda: [self.after(change, WEB) for change in (lambda: None, revoke)])

    def test_streams_move_to_a_new_leader(self):
        def hand_over():
            consul_gossip.join(second, "lan", "127.0.0.1", self.consul.config["ports"]["serf_lan"])
            assert eventually(lambda: self.consul.request("POST", "/v1/operator/raft/transfer-leader")[0] == 200, pause_s=1)
            assert eventually(lambda: str(second.config["ports"]["server"]) in self.consul.get("/v1/status/leader")[1])
            self.recording.live.port = second.config["ports"]["server"]
            self.change()

        def call(*args):
            moved.append(args)
            return self.recording.call(*args)
        self.join("leader", client(), autopilot={"server_stabilization_time": "100ms"})
        second = RECORDS and Consul(settings("second", bootstrap=False))
        if RECORDS:
            second.is_ready = lambda: self.listens(second)
            self.enterContext(second)
        port, moved = free_port(), []
        self.leader.others = {self.recording.note("second", lambda: f"127.0.0.1:{second.config['ports']['server']}"): port}
        callee = Leader(self.recording, self.port, self.gossip_port)
        callee.others, callee.call = self.leader.others, call
        self.open_tap("127.0.0.1", port, callee, self.root)
        consul_gossip.tell(self.agent, "lan", self.recording.note("its gossip", lambda: consul_gossip.capture(second, "lan")),
                           self.held_port(), port)
        self.after(self.two_services, WEB)
        self.assertEqual(moved, [])
        self.play(lambda: self.after(hand_over, WEB))
        self.assertTrue(eventually(lambda: moved))


if __name__ == "__main__":
    main()
