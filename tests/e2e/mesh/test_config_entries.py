#!/usr/bin/env python3
"""Config entries, intentions, chains and virtual addresses: answers recorded from Consul, through
every kind of agent; and what takes several agents or time."""
import contextlib
import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

from consul_peer import CONSUL, RECORDS, STORED, Consul, needs_consul
from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, main

RECORDING = os.path.join(STORED, "config_entries.jsonl")
VARYING = {"Hash", "CreateIndex", "ModifyIndex", "CreatedAt", "UpdatedAt", "LegacyCreateTime",
           "LegacyUpdateTime", "Status"}
MESH = {"connect": {"enabled": True}}


def steady(value):
    """Without what differs from run to run; of the catalog's rows only what the mesh adds."""
    if isinstance(value, list):
        return [steady(item) for item in value]
    if isinstance(value, str):
        return re.sub(r"[0-9a-f]{8}-[-0-9a-f]{27}", "UUID", value).replace("rpc error making call: ", "")
    if not isinstance(value, dict):
        return value
    if "Node" in value or "Proxy" in value:
        value = {key: item for key, item in value.items()
                 if re.fullmatch("Services?|(Service)?Proxy|ServiceTaggedAddresses", key)}
    for key in value.keys() & {"limits", "passive_health_check"}:  # Consul's RPC sends unset members, too
        value[key] = {name: item for name, item in value[key].items() if item}
    if "Upstreams" in value:
        value["Upstreams"].sort(key=lambda upstream: upstream["DestinationName"])
    return {key: 0 if key in VARYING else steady(item) for key, item in value.items()}


def joining(server, name, **more):
    return {"server": False, "bootstrap": False, "node_name": name, "retry_interval": "100ms",
            "leave_on_terminate": False,
            "retry_join": [f"127.0.0.1:{server.config['ports']['serf_lan']}"], **more}


def secondary(primary):
    return {"datacenter": "dc2", "primary_datacenter": "dc1", "retry_interval_wan": "100ms",
            "leave_on_terminate": False,
            "retry_join_wan": [f"127.0.0.1:{primary.config['ports']['serf_wan']}"]}


def entry(kind, name, **members):
    return {"Kind": "service-" + kind, "Name": name, **members}


def await_mesh(agent):
    """Consul takes intentions, and assigns addresses, a moment after it has become leader."""
    def is_ready():
        agent.request("PUT", "/v1/connect/intentions/exact?source=a&destination=ready", {"Action": "deny"})
        return "240.0.0.1" in str(agent.get("/v1/discovery-chain/ready"))
    assert eventually(is_ready), agent.log()


def config_read(agent, kind, name, binary=BINARY):
    argv = [binary, "config", "read", f"-http-addr=127.0.0.1:{agent.http_port}", "-kind", kind, "-name", name]
    return subprocess.run(argv, capture_output=True, text=True, timeout=PATIENCE_S, check=True).stdout


class Recorded(TestCase):
    maxDiff = None

    def replay(self, agent, records=False):
        await_mesh(agent)
        with open(RECORDING, encoding="utf-8") as file:
            steps = [json.loads(line) for line in file]
        for step in steps:
            answer = steady(list(agent.request(*step["ask"])[:2]))
            if records:
                step["answer"] = answer
            with self.subTest(step["ask"]):
                self.assertEqual(answer, step["answer"])
        if records:
            with open(RECORDING, "w", encoding="utf-8") as file:
                file.writelines(json.dumps(step) + "\n" for step in steps)

    @needs_consul
    def test_consul_answers_as_recorded(self):
        with Consul(MESH) as server:
            self.replay(server, RECORDS)
            for stored in server.get("/v1/config/")[1]:
                named = stored["Kind"], stored.get("Name", "mesh")
                if named[0] != "bound-api-gateway":
                    with self.subTest(named):
                        self.assertEqual(config_read(server, *named),
                                         config_read(server, *named, CONSUL))

    def test_a_server_answers_as_consul(self):
        with Agent() as server:
            self.replay(server)

    def test_a_client_gets_the_same_by_consul_s_rpc(self):
        with Agent() as server, Agent(joining(server, "edge", consul_rpc=True)) as client:
            self.replay(client)

    @needs_consul
    def test_consul_s_client_gets_the_same_from_our_server(self):
        with Agent() as server, Consul(joining(server, "edge")) as client:
            self.replay(client)

    @needs_consul
    def test_our_client_gets_the_same_from_consul_s_server(self):
        with Consul(MESH) as server, Agent(joining(server, "edge")) as client:
            self.replay(client)


class Cluster(TestCase):
    @classmethod
    def setUpClass(cls):
        agents = contextlib.ExitStack()
        cls.addClassCleanup(agents.close)
        first = [entry("router", "first"), {"kind": "service-defaults", "name": "first", "protocol": "http"}]
        cls.server = agents.enter_context(Agent({"config_entries": {"bootstrap": first},
                                                 "leave_on_terminate": False}))
        cls.client = agents.enter_context(Agent(joining(cls.server, "edge")))
        assert eventually(lambda: cls.client.get("/v1/config/mesh")[0] == 200)

    def test_configured_entries_are_created_in_any_order(self):
        self.assertTrue(eventually(lambda: self.client.get("/v1/config/service-router/first")[0] == 200))

    def test_no_intention_is_lost_among_concurrent_writers(self):
        def allow(n):
            path = f"/v1/connect/intentions/exact?source=s{n}&destination=busy"
            return eventually(lambda: servers[n % 2].request("PUT", path, {"Action": "allow"})[0] == 200)
        with Agent({"leave_on_terminate": False}) as first, \
                Agent({**joining(first, "second"), "server": True}) as second, ThreadPoolExecutor(12) as pool:
            servers = first, second
            self.assertTrue(all(pool.map(allow, range(36))))
            self.assertTrue(eventually(lambda: len(second.get("/v1/connect/intentions")[1]) == 36))

    def test_a_chain_wakes_for_an_entry_that_it_leads_to(self):
        self.client.put("/v1/config", entry("resolver", "alias", Redirect={"Service": "real"}))
        self.test_configured_entries_are_created_in_any_order()
        index = self.client.request("GET", "/v1/discovery-chain/alias")[2]["X-Consul-Index"]
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.client.get, f"/v1/discovery-chain/alias?index={index}")
            self.server.put("/v1/config", entry("resolver", "real", ConnectTimeout="7s"))
            self.assertIn("'7s'", str(waiting.result()))

    def test_a_gateway_s_wildcard_wakes_for_a_new_service(self):
        self.client.put("/v1/config", {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "*"}]})
        self.test_configured_entries_are_created_in_any_order()
        path = "/v1/catalog/gateway-services/out"
        index = self.client.request("GET", path)[2]["X-Consul-Index"]
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.client.get, f"{path}?index={index}")
            self.server.register("outside")
            self.assertIn("'outside'", str(waiting.result()))

    def test_the_cli_prints_the_zero_values_that_consul_s_does(self):
        self.server.put("/v1/config", entry("defaults", "shown", UpstreamConfig={"Defaults": {"PassiveHealthCheck": {}}}))
        self.assertEqual(json.loads(config_read(self.server, "service-defaults", "shown"))["UpstreamConfig"],
                         {"Defaults": {"PassiveHealthCheck": {"MaxFailures": 0}, "MeshGateway": {}}})

    def test_a_match_does_not_multiply_intentions_without_end(self):
        self.server.put("/v1/config", entry("intentions", "m", Sources=[{"Name": f"s{n}", "Action": "deny"} for n in range(200)]))
        self.assertIn("fewer names", self.server.get("/v1/connect/intentions/match?by=destination" + "&name=m" * 200)[1])

    def test_replication_and_signing_follow_the_replication_token(self):
        secret = "0f1e2d3c-4b5a-4968-8776-a5b4c3d2e1f0"
        acl, root = {"enabled": True, "default_policy": "deny"}, f"?token={secret}"
        with Agent({"primary_datacenter": "dc1", "leave_on_terminate": False,
                    "acl": {**acl, "tokens": {"initial_management": secret}}}) as primary, \
                Agent({**secondary(primary), "acl": {**acl, "tokens": {"agent_recovery": "r"}}}) as far:
            self.assertTrue(eventually(lambda: primary.get("/v1/acl/token/self" + root)[0] == 200))
            for name in ("seen", "hidden"):
                primary.put("/v1/config" + root, entry("intentions", name, Sources=[{"Name": "*", "Action": "deny"}]))
            self.assertLogged("not replicated until there is a replication token", far)
            primary.put("/v1/acl/policy" + root, {"Name": "copy", "Rules": """
                acl = "write" operator = "write" service "seen" { policy = "read" }"""})
            token = primary.put("/v1/acl/token" + root, {"Policies": [{"Name": "copy"}]})["SecretID"]
            far.put("/v1/agent/token/replication?token=r", {"Token": token})
            self.assertTrue(eventually(lambda: far.get("/v1/config/service-intentions/seen" + root)[0] == 200))
            self.assertEqual(far.get("/v1/config/service-intentions/hidden" + root)[0], 404)
            self.assertLogged("the replication token may not read them", far)
            self.assertEqual(far.request("PUT", "/v1/config", entry("defaults", "seen"))[0], 403)
            self.assertTrue(eventually(lambda: far.get("/v1/agent/connect/ca/leaf/seen" + root)[0] == 200))

    def check_proxy(self, client, name):
        def registered():
            return (self.server.get(f"/v1/catalog/connect/{name}")[1] or [{"ServiceProxy": {}}])[0]
        self.assertTrue(eventually(lambda: client.get("/v1/config/mesh")[0] == 200))
        client.register(name + "-proxy", Kind="connect-proxy", Port=1,
                        Proxy={"DestinationServiceName": name, "Config": {"own": 1}})
        client.put("/v1/config", entry("defaults", name, Protocol="grpc"))
        self.assertTrue(eventually(
            lambda: registered()["ServiceProxy"].get("Config") == {"own": 1, "protocol": "grpc"}))
        address = registered()["ServiceTaggedAddresses"]["consul-virtual"]["Address"]
        self.assertEqual(client.dig_until([address], name + ".virtual.consul").data, [address])
        client.request("DELETE", f"/v1/config/service-defaults/{name}")
        self.assertTrue(eventually(lambda: registered()["ServiceProxy"]["Config"] == {"own": 1}))
        client.put(f"/v1/agent/service/deregister/{name}-proxy")
        self.assertEqual(client.dig_until([], name + ".virtual.consul").data, [])

    def test_a_proxy_follows_its_defaults_and_has_a_virtual_address(self):
        self.check_proxy(self.client, "shop")

    @needs_consul
    def test_a_proxy_at_consul_s_client_does_too(self):
        with Consul(joining(self.server, "theirs")) as client:
            self.check_proxy(client, "mall")

    def check_replication(self, primary, kind):
        path = "/v1/config/service-defaults/far"
        with kind(secondary(primary)) as far:
            self.assertTrue(eventually(lambda: far.get(path + "?dc=dc1")[0] == 404))
            for protocol in ("http", "grpc"):
                far.put("/v1/config", entry("defaults", "far", Protocol=protocol))
                self.assertEqual(primary.get(path)[1]["Protocol"], protocol)
                self.assertTrue(eventually(lambda: protocol in str(far.get(path))), far.log())
            self.assertIn("exported-services writes", far.request(
                "PUT", "/v1/config", {"Kind": "exported-services", "Name": "default"})[1])
            primary.request("DELETE", path)
            self.assertTrue(eventually(lambda: far.get(path)[0] == 404))

    def test_entries_are_written_in_the_primary_and_replicated(self):
        self.check_replication(self.server, Agent)

    @needs_consul
    def test_entries_are_replicated_from_and_to_consul(self):
        for first, second in ((Consul, Agent), (Agent, Consul)):
            with first({**MESH, "primary_datacenter": "dc1"}) as primary:
                self.check_replication(primary, second)


if __name__ == "__main__":
    main()
