#!/usr/bin/env python3
"""A datacenter of ours beside one of Consul's. Without a Consul its side is played from the calls
recorded in stored/, and a server of ours only gossips in its place."""
import base64
import urllib.request

from consul_peer import CONSUL, RECORDS, Consul, ServerPort, Tap, needs_consul
from consul_recording import Answers
from grpc_client import Client
from lictor_e2e import Agent, TestCase, eventually, main

KEY = base64.b64encode(bytes(range(32))).decode()


def instance(datacenter, node, address, service, status="passing"):
    return {"Datacenter": datacenter, "Node": node, "Address": address, "NodeMeta": {"rack": "7"},
            "TaggedAddresses": {"wan": address.replace("10.0.0", "192.0.2")},
            "Service": {"Service": service, "Port": 80, "Tags": [node]},
            "Check": {"Name": service, "ServiceID": service, "Status": status}}


class Federation(TestCase):
    @classmethod
    def setUpClass(cls):
        common = {"encrypt": KEY, "leave_on_terminate": False, "retry_interval": "100ms"}
        cls.far = (Consul if CONSUL else Agent)({**common, "datacenter": "far", "node_name": "f"})
        cls.server = Agent({**common, "consul_rpc": not CONSUL})
        cls.recording = Answers("calls", CONSUL and ServerPort(cls.far))
        cls.addClassCleanup(cls.recording.save if RECORDS else cls.recording.close)
        cls.addClassCleanup(Tap.before(cls.far, "wan", "127.0.0.2", cls.recording).close)
        cls.addClassCleanup(Tap.before(cls.server, "wan", "127.0.0.3", cls).close)
        join = [f"127.0.0.1:{cls.server.config['ports']['serf_lan']}"]
        client = {**common, "server": False, "bootstrap": False, "retry_join": join}
        cls.client = Agent({**client, "node_name": "ours"})
        # It takes its server for one of Consul's.
        cls.guest = Agent({**client, "node_name": "guest", "consul_rpc": True,
                           "translate_wan_addrs": True})
        cls.agents = cls.server, cls.client, cls.guest
        for agent in (cls.far, *cls.agents):
            cls.enterClassContext(agent)
        cls.server.put(f"/v1/agent/join/127.0.0.2:{cls.far.config['ports']['serf_wan']}?wan=1")
        for agent in (cls.far, *cls.agents):
            assert eventually(lambda a=agent: len(a.get("/v1/catalog/datacenters")[1]) == 2)
            assert agent.dig_until(["127.0.0.1"], "consul.service.consul").data

    def setUp(self):
        self.recording.test = self.id().rpartition(".")[2]

    @classmethod
    def ask(cls, method, args, via):
        """A call of Consul's to our server."""
        cls.recording.add(test=cls.recording.test, method=method, args=args)
        cls.answered = ServerPort(cls.server).ask(method, args, via)
        return cls.answered

    def consul_calls(self, method, *request):
        """Our server's answer to the call that Consul makes for a request to its API."""
        if CONSUL:
            status, body, _headers = self.far.request(*request)
            self.assertEqual(status, 200, body)
            return self.answered[1]
        error, body = ServerPort(self.server).ask(method, next(
            call["args"] for call in self.recording.lines if call["method"] == method and "answer" not in call))
        self.assertEqual(error, "")
        return body

    def test_keys_are_written_there_with_the_token(self):
        for number, agent in enumerate(self.agents):
            self.assertIs(agent.put("/v1/kv/k?dc=far&token=secret", number), True)
            self.assertIs(agent.put("/v1/kv/k?dc=far&cas=0", "late"), False)
            self.assertEqual(agent.get("/v1/kv/k?dc=far&raw&token=secret"), (200, number))
        found = self.server.put("/v1/txn?dc=far", [{"KV": {"Verb": "get", "Key": "k"}}])
        self.assertEqual(found["Results"][0]["KV"]["Value"], "Mg==")
        self.assertEqual(self.server.get("/v1/kv/k")[0], 404)
        self.assertEqual(self.server.get("/v1/kv/k?dc=nowhere"), (500, "No path to datacenter"))

    def test_a_session_there_locks_and_ends(self):
        session = self.server.put("/v1/session/create?dc=far", {"Node": "f", "TTL": "1h"})["ID"]
        self.assertIs(self.server.put(f"/v1/kv/lock?dc=far&acquire={session}"), True)
        self.assertEqual(self.server.put(f"/v1/session/renew/{session}?dc=far")[0]["ID"], session)
        self.server.put(f"/v1/session/destroy/{session}?dc=far")
        self.assertEqual(self.server.request("PUT", f"/v1/session/renew/{session}?dc=far")[0], 404)

    def test_names_there_are_resolved(self):
        self.server.put("/v1/catalog/register", instance("far", "a", "10.0.0.1", "web"))
        self.guest.put("/v1/catalog/register", instance("far", "b", "10.0.0.2", "web", "critical"))
        self.server.request("POST", "/v1/query?dc=far", {"Name": "q", "Service": {"Service": "web"}})
        for name, kind, status, data in (
                ("web.service.far", "SRV", "NOERROR", ["1 1 80 a.node.far.consul."]),
                ("a.web.service.far", "A", "NOERROR", ["10.0.0.1"]),
                ("web.service.far.dc", "A", "NOERROR", ["10.0.0.1"]),
                ("b.web.service.far", "A", "NXDOMAIN", []),
                ("web.connect.far", "A", "NXDOMAIN", []),
                ("b.node.far", "TXT", "NOERROR", ['"rack=7"']),
                ("c.node.far", "A", "NXDOMAIN", []),
                ("q.query.far", "A", "NOERROR", ["10.0.0.1"]),
                ("r.query.far", "A", "NXDOMAIN", [])):
            answer = self.server.dig(name + ".consul", kind)
            self.assertEqual((answer.status, answer.data), (status, data), name)
        for agent, address in (self.client, "10.0.0.1"), (self.guest, "192.0.2.1"):
            self.assertEqual(agent.dig("web.service.far.consul").data, [address])
            found = agent.get("/v1/health/service/web?dc=far&passing")[1]
            self.assertEqual([entry["Node"]["Address"] for entry in found], [address])
        self.assertEqual(self.guest.dig("web.service.nowhere.consul").status, "NXDOMAIN")

    def test_queries_fail_over_both_ways(self):
        self.server.put("/v1/catalog/register", instance("far", "d", "10.0.0.4", "db"))
        self.consul_calls("PreparedQuery.Apply", "POST", "/v1/query?dc=dc1", {
            "Name": "db", "Service": {"Service": "db", "Failover": {"Datacenters": ["far"]}}})
        for agent, address in zip(self.agents, ("10.0.0.4", "10.0.0.4", "192.0.2.4")):
            found = agent.get("/v1/query/db/execute")[1]
            self.assertEqual((found["Datacenter"], found["Failovers"]), ("far", 1))
            self.assertEqual(found["Nodes"][0]["Checks"][0]["Definition"], {})
            self.assertEqual(agent.dig_until([address], "db.query.consul").data, [address])
        self.server.put("/v1/catalog/register", instance("dc1", "e", "10.0.0.5", "home"))
        self.server.request("POST", "/v1/query?dc=far", {
            "Name": "home", "Service": {"Service": "home", "Failover": {"NearestN": 1}}})
        found = self.consul_calls("PreparedQuery.ExecuteRemote", "GET", "/v1/query/home/execute")
        self.assertEqual([entry["Node"]["Node"] for entry in found["Nodes"]], ["e"])

    def test_events_cross_both_ways(self):
        for agent in self.agents:
            self.assertEqual(agent.put("/v1/event/fire/out?dc=far", 1)["Payload"], "MQ==")
        self.consul_calls("Internal.EventFire", "PUT", "/v1/event/fire/in?dc=dc1", 2)
        heard = eventually(lambda: self.server.get("/v1/event/list")[1])
        self.assertEqual([(event["Name"], event["Payload"]) for event in heard], [("in", "Mg==")])

    @needs_consul
    def test_our_events_are_heard_there(self):
        for agent in self.agents:
            agent.put("/v1/event/fire/heard?dc=far", 1)
        self.assertTrue(eventually(lambda: len(self.far.get("/v1/event/list?name=heard")[1]) == 3))

    def test_operators_see_and_change_the_servers_there(self):
        path = "/v1/operator/autopilot/configuration?dc=far"
        self.assertIs(self.server.put(path, {"LastContactThreshold": "3s"}), True)
        self.assertIs(self.server.put(path + "&cas=1", {}), False)
        self.assertEqual(self.server.get(path)[1]["LastContactThreshold"], "3s")
        health = self.server.get("/v1/operator/autopilot/health?dc=far")[1]["Servers"][0]
        self.assertEqual((health["SerfStatus"], health["StableSince"][:2]), ("alive", "20"))
        state = self.server.get("/v1/operator/autopilot/state?dc=far")[1]
        self.assertEqual(state["Servers"][health["ID"]]["Status"], "leader")
        status, text, _ = self.server.request("DELETE", "/v1/operator/raft/peer?dc=far&id=x")
        self.assertEqual((status, "not found in the Raft configuration" in text), (500, True), text)


class StandIn(TestCase):
    """What cannot be played back, with a datacenter of ours that is taken for Consul's."""

    @classmethod
    def setUpClass(cls):
        common = {"encrypt": KEY, "leave_on_terminate": False}
        cls.far = cls.enterClassContext(Agent({**common, "datacenter": "far"}))
        cls.server = cls.enterClassContext(Agent({**common, "consul_rpc": True}))
        cls.server.put(f"/v1/agent/join/127.0.0.1:{cls.far.config['ports']['serf_wan']}?wan=1")
        assert eventually(lambda: cls.server.get("/v1/catalog/nodes?dc=far")[0] == 200)

    def test_a_subscription_follows_a_service_there(self):
        client = Client(self.server.config["ports"]["server"])
        self.addCleanup(client.close)
        self.far.put("/v1/catalog/register", instance("far", "a", "10.0.0.1", "web"))
        stream = client.follow("web", 1, datacenter="far", peer="").snapshot()
        self.assertEqual((list(stream.view), stream.restarts), ([("a", "web")], 1))
        self.far.put("/v1/catalog/register", instance("far", "b", "10.0.0.2", "web", "warning"))
        self.far.put("/v1/catalog/deregister", {"Node": "a"})
        stream.until(lambda s: list(s.view) == [("b", "web")])
        self.assertEqual(stream.view["b", "web"].checks, {"web": "warning"})

    def test_its_snapshot_is_saved_and_restored(self):
        url = f"http://127.0.0.1:{self.server.http_port}/v1/snapshot?dc=far"
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(url) as saved:
            self.far.put("/v1/kv/later", 1)
            direct.open(urllib.request.Request(url, saved.read(), method="PUT")).close()
        self.assertEqual(self.far.get("/v1/kv/later")[0], 404)
        self.assertEqual(self.server.request("PUT", "/v1/snapshot?dc=far", "no archive")[0], 500)

    def test_the_keyring_lists_each_pool_once(self):
        pools = eventually(lambda: (got := self.server.get("/v1/operator/keyring"))[0] == 200 and got[1])
        self.assertEqual([(pool["Datacenter"], pool["WAN"]) for pool in pools],
                         [("dc1", True), ("dc1", False), ("far", False)])


if __name__ == "__main__":
    main()
