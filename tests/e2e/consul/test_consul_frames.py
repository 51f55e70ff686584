#!/usr/bin/env python3
"""Consul's frames, played back in both directions. Each scenario is what a user does at a client agent or a secondary.

OurAgents runs it on an agent of ours, whose server is the recording of Consul's. TheirAgents sends a server of ours the
calls that Consul's agent made for it. With LICTOR_CONSUL and LICTOR_RECORD=1 the recordings are made anew."""
import base64
import json
import time

from certificates import CLIENT, SERVER
from consul_peer import RECORDS, Consul
from consul_recording import openssl
from consul_replay import ACL, APP, KEY, KEYED, ROOT, OurServer, Replay, TheirServer, client, settings
from followed import exchange, put_instance
from lictor_e2e import eventually, free_port, main
from test_config_entries import RECORDING, await_mesh, steady


class Scenarios(Replay):
    def catalog(self):
        self.comes_to(200, "acl/token/self")
        self.step()
        put_instance(self.agent, "web", "n1", "10.0.0.1", Tags=["v1"], Meta={"k": "v"})
        self.assertEqual(self.agent.dig_until(["10.0.0.1"], "v1.web.service.consul").data, ["10.0.0.1"])
        self.assertEqual(self.ask("GET", "health/service/web?index=1")[0]["Service"]["Meta"], {"k": "v"})
        self.ask("POST", "query", {"Name": "q", "Service": {"Service": "web"}})
        self.assertEqual(self.agent.dig_until(["10.0.0.1"], "q.query.consul").data, ["10.0.0.1"])
        for path in ("catalog/nodes", "catalog/services", "catalog/service/web", "catalog/node/n1", "health/service/web",
                     "health/state/any", "health/ingress/web", "query", "operator/raft/configuration"):
            self.same(path)
        self.assertEqual(self.ask("GET", "peerings"), [])
        self.ask("GET", "peering/none", status=404)
        self.assertIn("cannot find peer", self.ask("POST", "operator/raft/transfer-leader", status=500))
        self.ask("PUT", "event/fire/e?token=anonymous", status=403)
        self.ask("PUT", "event/fire/e", 1)
        self.ask("PUT", "session/renew/" + ROOT, status=404)
        self.assertIs(self.ask("PUT", "kv/k", 7), True)
        self.assertEqual(self.ask("GET", "kv/k?raw"), 7)
        self.assertIn("/svc/web", self.ask("GET", "agent/connect/ca/leaf/web")["ServiceURI"])
        self.assertEqual(self.ask("GET", "connect/ca/configuration")["Provider"], "consul")
        self.tokens()
        self.ask("PUT", "catalog/deregister", {"Node": "n1"})
        self.assertEqual(self.agent.dig_until([], "web.service.consul").status, "NXDOMAIN")
        self.ask("GET", "snapshot?token=anonymous", status=403)
        self.step()
        status, _headers, archive = exchange(self.agent, "GET", "/v1/snapshot")
        self.assertEqual((status, archive[:2]), (200, b"\x1f\x8b"))
        self.assertEqual(exchange(self.agent, "PUT", "/v1/snapshot", archive)[0], 200)

    def tokens(self):
        self.ask("PUT", "acl/policy", {"Name": "app", "Rules": 'agent_prefix "" { policy = "read" }'})
        self.ask("PUT", "acl/role", {"Name": "app", "Policies": [{"Name": "app"}]})
        token = self.ask("PUT", "acl/token", {"SecretID": APP, "Roles": [{"Name": "app"}]})
        self.comes_to(200, "agent/self?token=" + APP)
        self.ask("PUT", "acl/auth-method", {"Name": "aws", "Type": "aws-iam", "MaxTokenTTL": "5m", "Config": {
            "BoundIAMPrincipalARNs": ["arn:aws:iam::1:role/a"], "MaxRetries": 2}})
        self.ask("PUT", "acl/binding-rule", {"AuthMethod": "aws", "BindType": "role", "BindName": "a"})
        for path in ("tokens", "policies", "roles", "auth-methods", "auth-method/aws", "binding-rules", "replication",
                     "token/self", f"token/{token['AccessorID']}?expanded", "policy/name/none"):
            self.same("acl/" + path)
        self.ask("DELETE", "acl/token/" + token["AccessorID"])

    def mesh(self):
        """The steps of test_config_entries.py."""
        self.comes_to(200, "config/mesh")
        self.step()
        await_mesh(self.agent)
        with open(RECORDING, encoding="utf-8") as file:
            for step in map(json.loads, file):
                self.step()
                self.assertEqual(steady(list(self.agent.request(*step["ask"])[:2])), step["answer"], step["ask"])

    def secondary(self):
        self.comes_to(200, "acl/token/self")
        self.comes_to(200, "agent/connect/ca/leaf/web")
        self.step()
        root, = self.agent.get("/v1/connect/ca/roots")[1]["Roots"]
        chain = self.agent.write("chain.pem", self.agent.get("/v1/agent/connect/ca/leaf/web")[1]["CertPEM"])
        openssl("verify", "-CAfile", self.agent.write("root.pem", root["RootCert"]), "-untrusted", chain, chain, given="")
        self.ask("PUT", "config", {"Kind": "service-defaults", "Name": "db", "Protocol": "http"})
        self.comes_to(200, "config/service-defaults/db")
        self.ask("DELETE", "config/service-defaults/db")
        self.comes_to(404, "config/service-defaults/db")
        self.ask("PUT", "acl/policy", {"Name": "app", "Rules": 'agent_prefix "" { policy = "read" }'})
        self.comes_to(200, "acl/policy/name/app")
        self.ask("PUT", "acl/role", {"Name": "app", "Policies": [{"Name": "app"}]})
        self.comes_to(200, "acl/role/name/app")
        token = self.ask("PUT", "acl/token", {"SecretID": APP, "Roles": [{"Name": "app"}]})
        self.comes_to(200, "agent/self?token=" + APP)
        self.ask("DELETE", "acl/token/" + token["AccessorID"])
        self.comes_to(403, "acl/token/self?token=" + APP)

    def other_datacenter(self):
        """Consul subscribes for these reads."""
        self.comes_to(200, "catalog/nodes?dc=dc1")
        path, index = "/v1/health/service/web?dc=dc1&index=", 1
        for verb, more in ("register", {"Address": "10.0.0.2", "Service": {"Service": "web"}}), ("deregister", {}):
            self.ask("PUT", "catalog/" + verb, {"Datacenter": "dc1", "Node": "n", **more})
            _status, rows, headers = self.agent.request("GET", f"{path}{index}")
            self.assertEqual([row["Node"]["Address"] for row in rows], ["10.0.0.2"] if more else [])
            index = headers["X-Consul-Index"]

    def keyring(self):
        def keys():
            return [(pool["WAN"], pool["Keys"], pool["PrimaryKeys"]) for pool in self.ask("GET", "operator/keyring")]
        new = base64.b64encode(bytes(range(1, 33))).decode()
        self.comes_to(200, "acl/token/self")
        self.assertEqual(keys(), [(wan, {KEY: 1}, {KEY: 1}) for wan in (True, False)])
        self.ask("GET", "operator/keyring?token=anonymous", status=403)
        self.assertIn("not in the keyring", self.ask("PUT", "operator/keyring", {"Key": new}, status=500))
        for method, key in ("POST", new), ("PUT", new), ("DELETE", KEY):
            self.ask(method, "operator/keyring?relay-factor=1", {"Key": key})
        self.assertEqual(keys(), [(wan, {new: 1}, {new: 1}) for wan in (True, False)])
        self.assertEqual([pool["WAN"] for pool in self.ask("GET", "operator/keyring?local-only=true")], [False])

    def proxy(self):
        def comes_to_have(config, upstream):
            def now():
                proxy = self.agent.get("/v1/agent/service/shop-proxy")[1]["Proxy"]
                return proxy["Config"], proxy["Upstreams"][0].get("Config", {}).get("protocol")
            eventually(lambda: now() == (config, upstream))
            self.assertEqual(now(), (config, upstream))
        self.comes_to(200, "config/mesh")
        self.ask("PUT", "config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"all": "a"}})
        self.ask("PUT", "config", {"Kind": "service-defaults", "Name": "db", "Protocol": "http"})
        self.ask("PUT", "agent/service/register", {"Name": "shop-proxy", "Kind": "connect-proxy", "Port": 1, "Proxy": {
            "DestinationServiceName": "shop", "Config": {"own": 1},
            "Upstreams": [{"DestinationName": "db", "LocalBindPort": 2}]}})
        comes_to_have({"own": 1, "all": "a"}, "http")
        self.ask("PUT", "config", {"Kind": "service-defaults", "Name": "shop", "Protocol": "grpc"})
        comes_to_have({"own": 1, "all": "a", "protocol": "grpc"}, "http")
        self.ask("DELETE", "config/service-defaults/shop")
        comes_to_have({"own": 1, "all": "a"}, "http")


class OurAgents(Scenarios, TheirServer):
    def lax(self):
        """The server denies, and the client has ACLs off."""
        root = "?token=" + ROOT
        self.comes_to(200, "catalog/nodes" + root)
        self.step()
        if RECORDS:
            self.consul.put("/v1/acl/policy", {"Name": "web", "Rules": """
                service "web" { policy = "write" } node_prefix "" { policy = "read" }"""})
            self.consul.put("/v1/acl/token", {"SecretID": APP, "Policies": [{"Name": "web"}]})
            for number, service in enumerate(("web", "db"), 1):
                put_instance(self.consul, service, service, f"10.0.0.{number}")
            for name, token in ("lent", ROOT), ("plain", ""):
                self.consul.request("POST", "/v1/query", {"Name": name, "Token": token, "Service": {"Service": "db"}})
        for name, found in ("web.service", ["10.0.0.1"]), ("lent.query", ["10.0.0.2"]), ("plain.query", []), ("db.service", []):
            answer = self.agent.dig_until(found, name + ".consul")
            self.assertEqual((answer.status, answer.data), ("NOERROR" if found else "NXDOMAIN", found), name)
        self.assertEqual(self.ask("PUT", "event/fire/e?token=anonymous", status=403), "Permission denied")
        self.ask("PUT", "event/fire/e" + root)
        self.ask("GET", "operator/keyring?token=anonymous", status=403)
        self.ask("PUT", "agent/service/register?token=" + APP, {"Name": "web"})
        self.has_called("Catalog.Register", APP, '"web"')

    def peering(self):
        self.comes_to(200, "peerings")
        exporter = RECORDS and Consul(settings("far", datacenter="a", primary_datacenter="a"))
        if RECORDS:
            exporter.config["ports"]["grpc_tls"] = free_port()
            put_instance(self.enterContext(exporter), "web", "n1", "10.0.0.1", Meta={"k": "v"}, Tags=["t"])
            assert eventually(lambda: exporter.request("POST", "/v1/peering/token", {"PeerName": "b"})[0] == 200)
            exporter.put("/v1/config", {"Kind": "exported-services", "Name": "default",
                                        "Services": [{"Name": "web", "Consumers": [{"Peer": "b"}]}]})
        token = self.recording.note("token", lambda: exporter.request("POST", "/v1/peering/token", {"PeerName": "b"})[1])
        self.assertEqual(self.ask("POST", "peering/establish", {"PeerName": "a", "Meta": {"k": "v"}, **token}), {})
        ours = self.ask("POST", "peering/token", {"PeerName": "c"})["PeeringToken"]
        self.assertIn("EstablishmentSecret", json.loads(base64.b64decode(ours)))
        if RECORDS:
            assert eventually(lambda: self.consul.get("/v1/health/service/web?peer=a")[1])
            time.sleep(2)  # a peering shows the time of its last message
        for path in "peerings", "peering/a", "health/service/web?peer=a", "internal/ui/services?filter=Service.Service==web":
            self.same(path)
        self.assertEqual(self.ask("GET", "internal/ui/nodes")[-1]["PeerName"], "a")
        self.ask("DELETE", "peering/a")
        self.comes_to(404, "peering/a")

    def test_a_client_without_acls(self):
        self.begin("lax", client(acl={"enabled": False, "tokens": {"agent": ROOT, "default": APP}}), acl=ACL)
        self.play(self.lax)

    def test_a_peering(self):
        self.begin("peering", client())
        self.play(self.peering)

    def test_the_keyring(self):
        self.begin("keyring", client(acl=ACL, **KEYED), acl=ACL, **KEYED)
        self.play(self.keyring)

    def test_the_defaults_of_a_proxy(self):
        self.begin("proxy", client())
        self.play(self.proxy)

    def test_blocking_reads_from_another_datacenter(self):
        self.begin("far", settings("second", datacenter="dc2"), pool="wan")
        self.play(self.other_datacenter)

    def test_a_client_with_acls_and_tls(self):
        self.begin("client", client(CLIENT), SERVER)
        self.play(self.catalog)

    def test_config_entries(self):
        self.begin("mesh", client())
        self.play(self.mesh)

    def test_a_secondary(self):
        self.begin("secondary", settings("second", datacenter="dc2", acl=ACL), pool="wan", acl=ACL)
        self.play(self.secondary)


class TheirAgents(Scenarios, OurServer):
    def test_the_keyring(self):
        def scenario():
            self.start_alone(Consul(client(acl=ACL, **KEYED)))
            self.introduce()
            self.keyring()
        self.prepare("keyring", acl=ACL, **KEYED)
        self.serve_apart()
        self.play(scenario)

    def test_the_defaults_of_a_proxy(self):
        self.run_both("proxy", self.proxy, client())

    def test_blocking_reads_from_another_datacenter(self):
        self.run_both("far", self.other_datacenter, settings("second", datacenter="dc2"), pool="wan")

    def test_a_client_with_acls_and_tls(self):
        self.run_both("client", self.catalog, client(CLIENT), SERVER)

    def test_config_entries(self):
        self.run_both("mesh", self.mesh, client())

    def test_a_secondary(self):
        self.run_both("secondary", self.secondary, settings("second", datacenter="dc2", acl=ACL), pool="wan", acl=ACL)


if __name__ == "__main__":
    main()
