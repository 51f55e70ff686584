"""ACL tokens on followers, client agents and secondary datacenters, also among Consul's agents."""
import concurrent.futures
import json
import os
import subprocess
import uuid

import grpc_client
import lictor_e2e as e2e
from consul_peer import Consul, needs_consul
from test_why import lictor

ROOT = "5f0c1a52-77d3-4e0b-9a41-c2b8e6f3d910"


def settings(name, join=None, wan=None, acl=None, **more):
    """The TTLs are too long for a test to pass by waiting for them."""
    return {"node_name": name, "primary_datacenter": "dc1", "bootstrap": join is None, "log_level": "trace",
            "leave_on_terminate": False, "performance": {"raft_multiplier": 5 if join else 1},
            "retry_join": [f"127.0.0.1:{join.config['ports']['serf_lan']}"] if join else [],
            "retry_join_wan": [f"127.0.0.1:{wan.config['ports']['serf_wan']}"] if wan else [],
            "acl": {"enabled": True, "default_policy": "deny", "token_ttl": "1h", "policy_ttl": "1h", "role_ttl": "1h",
                    "tokens": {"initial_management": ROOT, "agent": ROOT, "replication": ROOT}, **(acl or {})}, **more}


def ask(agent, method, path, body=None, token=ROOT):
    return agent.request(method, f"/v1/{path}{'&' if '?' in path else '?'}token={token}", body)[:2]


def put(agent, path, body=None):
    status, value = ask(agent, "PUT", path, body)
    assert status == 200, f"PUT {path}: {status} {value}"
    return value


def reader(agent, **more):
    """A policy, a role with it, and a token with that, which may read agents."""
    name = uuid.uuid4().hex
    policy = put(agent, "acl/policy", {"Name": name, "Rules": 'agent_prefix "" { policy = "read" }', **more})
    role = put(agent, "acl/role", {"Name": name, "Policies": [{"Name": name}]})
    return policy, role, put(agent, "acl/token", {"Roles": [{"ID": role["ID"]}], "ExpirationTTL": "1h"})


class TokenCase(e2e.TestCase):
    @classmethod
    def start(cls, *args, kind=e2e.Agent, **more):
        agent = cls.enterClassContext(kind(settings(*args, **more)))
        assert e2e.eventually(lambda: ask(agent, "GET", "acl/policies?dc=dc1")[0] == 200), agent.log()
        return agent

    def comes_to(self, status, agents, token):
        for agent in agents:
            self.assertTrue(e2e.eventually(
                lambda a=agent: ask(a, "GET", "agent/self", token=token["SecretID"])[0] == status), agent.log())

    def check_changes(self, writer, agents):
        policy, role, token = reader(writer)
        self.comes_to(200, agents, token)
        for path, whole, member in ((f"acl/policy/{policy['ID']}", policy, "Rules"),
                                    (f"acl/role/{role['ID']}", role, "Policies")):
            put(writer, path, {**whole, member: None})
            self.comes_to(403, agents, token)
            put(writer, path, whole)
            self.comes_to(200, agents, token)
        self.assertEqual(ask(writer, "DELETE", f"acl/token/{token['AccessorID']}"), (200, True))
        self.comes_to(403, agents, token)


class Cluster(TokenCase):
    @classmethod
    def setUpClass(cls):
        cls.leader = cls.start("leader", autopilot={"server_stabilization_time": "1h"})  # it stays the only voter
        cls.follower = cls.start("follower", cls.leader, performance={"raft_multiplier": 10})
        cls.client = cls.start("client", cls.leader, server=False, acl={"enable_token_persistence": True})
        cls.copying = cls.start("copying", wan=cls.leader, datacenter="dc2", acl={"enable_token_replication": True})
        cls.asking = cls.start("asking", wan=cls.leader, datacenter="dc3")
        cls.far_client = cls.start("far", cls.asking, server=False, datacenter="dc3")
        for agent in (cls.leader, cls.follower):
            assert e2e.eventually(lambda a=agent: all(ask(a, "GET", f"acl/roles?dc={dc}")[0] == 200
                                                      for dc in ("dc2", "dc3"))), agent.log()
        cls.all = [cls.leader, cls.follower, cls.client, cls.copying, cls.asking, cls.far_client]

    def test_changes_reach_every_agent_before_its_cache_expires(self):
        self.check_changes(self.far_client, self.all)

    def test_a_new_token_works_at_once(self):
        for agent in (self.follower, self.client, self.far_client):
            self.assertEqual(ask(agent, "GET", "agent/self", token=reader(self.leader)[2]["SecretID"])[0], 200)

    def test_policies_and_local_tokens_keep_to_their_datacenters(self):
        token = reader(self.client, Datacenters=["dc3"])[2]
        self.comes_to(200, [self.asking, self.far_client], token)
        self.comes_to(403, [self.leader, self.client], token)
        body = {"Local": True, "Policies": [{"Name": "global-management"}]}
        token = put(self.client, "acl/token", body)
        self.comes_to(200, [self.client], token)
        self.comes_to(403, [self.copying, self.asking, self.far_client], token)
        for path in ("kv/a?dc=dc2", "acl/roles?dc=dc3"):
            self.assertIn("anonymous token", ask(self.client, "GET", path, token=token["SecretID"])[1])
        self.assertEqual(ask(self.asking, "PUT", "acl/token", body), (500, "Local tokens are disabled"))

    def test_a_local_token_is_anonymous_to_lookups_in_other_datacenters(self):
        secret = put(self.leader, "acl/token", {"Local": True, "Policies": [{"Name": "global-management"}]})["SecretID"]
        put(self.leader, "acl/policy", {"Name": "public", "Rules": 'node "far" { policy = "read" }\n'
                                                                   'service "public" { policy = "read" }'})
        put(self.leader, "acl/token/00000000-0000-0000-0000-000000000002", {"Policies": [{"Name": "public"}]})
        streams = grpc_client.Client(self.leader.config["ports"]["server"])
        self.addCleanup(streams.close)
        for name, found in (("public", ["10.0.0.9"]), ("private", [])):
            self.assertTrue(e2e.eventually(lambda n=name: ask(self.copying, "PUT", "catalog/register", {
                "Node": "far", "Address": "10.0.0.9", "Service": {"Service": n}})[0] == 200))
            ask(self.leader, "POST", "query",
                {"Name": name, "Service": {"Service": name, "Failover": {"Datacenters": ["dc2"]}}})
            for agent in (self.leader, self.client):
                put(agent, "agent/token/dns", {"Token": secret})
                for domain in ("service.dc2", "query"):
                    self.assertEqual(agent.dig_until(found, f"{name}.{domain}.consul").data, found)
                self.assertEqual(len(ask(agent, "GET", f"query/{name}/execute", token=secret)[1]["Nodes"] or []), len(found))
            call = streams.call(grpc_client.request(name, datacenter="dc2") + grpc_client.texts((3, secret.encode())))
            self.assertEqual(len(grpc_client.Stream(call).snapshot().view), len(found))

    def test_a_new_leader_does_not_refuse_its_own_initial_token(self):
        self.assertNotIn("must be bootstrapped", self.leader.log())

    def test_a_read_of_a_missing_token_does_not_block(self):
        self.assertEqual(ask(self.client, "GET", f"acl/token/{uuid.uuid4()}?index=999999")[0], 403)

    def test_a_no_break_space_does_not_hide_a_rule(self):
        self.assertIn("illegal char", ask(self.leader, "PUT", "acl/policy", {
            "Name": "pasted", "Rules": '\u00a0key "a" { policy = "deny" }'})[1])

    def test_calls_caches_and_replication_are_measured(self):
        self.comes_to(200, [self.client, self.client], reader(self.leader)[2])
        for agent, name in ((self.leader, "acl.role.upsert"), (self.leader, "acl.ResolveToken"),
                            (self.client, "acl.token.cache_miss"), (self.client, "acl.token.cache_hit"),
                            (self.copying, "leader.replication.acl-tokens.status")):
            self.assertTrue(e2e.eventually(lambda a=agent, n=name: any(
                figure["Name"].endswith(n) and figure.get("Count", figure.get("Value"))
                for kind in ("Samples", "Counters", "Gauges") for figure in ask(a, "GET", "agent/metrics")[1][kind])), name)

    def acl(self, *words):
        result = subprocess.run([e2e.BINARY, "acl", *words, "-format=json", f"-token={ROOT}",
                                 f"-http-addr=127.0.0.1:{self.leader.http_port}"], capture_output=True, text=True)
        return result.stderr if result.returncode else json.loads(result.stdout)

    def test_templated_policies_come_from_files(self):
        many = self.leader.write("many.hcl", 'TemplatedPolicy "builtin/service" { Name = "cart" }\n'
                                 'TemplatedPolicy "builtin/service" { Name = "till" }\nTemplatedPolicy "builtin/dns" {}')
        one = self.leader.write("one.json", {"TemplatedPolicy": {"builtin/node": [{"Name": "n1"}]}})
        token = self.acl("token", "create", "-templated-policy-file", many)
        self.assertEqual([t["AccessorID"] for t in ask(self.leader, "GET", "acl/tokens?servicename=till")[1]],
                         [token["AccessorID"]])
        role = self.acl("role", "create", "-name=filed", "-templated-policy-file", many)
        for kind, which in (("token", "-accessor-id=" + token["AccessorID"]), ("role", "-id=" + role["ID"])):
            for verb, count in (("append", 4), ("replace", 1)):
                changed = self.acl(kind, "update", which, f"-{verb}-templated-policy-file", one)
                self.assertEqual(len(changed["TemplatedPolicies"]), count)
        self.assertIn('node "n1"', self.acl("templated-policy", "preview", "-file", one)["Rules"])
        self.assertIn("single", self.acl("templated-policy", "preview", "-file", many))
        self.assertIn("needs a", self.acl("token", "create", "-templated-policy-file", one, "-var=name:a"))
        for text in ("", "{", "a {", "Policy {}", "TemplatedPolicy = 1"):
            self.assertIn("bad.hcl:", self.acl("token", "create", "-templated-policy-file", self.leader.write("bad.hcl", text)))

    def test_templated_policies_are_listed_and_read(self):
        def text(*words):
            result = lictor(self.client, "acl", "templated-policy", *words, "-token", ROOT)
            return result.stdout + result.stderr
        self.assertEqual(text("list").split(), list(self.acl("templated-policy", "list")))
        self.assertIn("builtin/dns\n", text("list"))
        self.assertRegex(text("read", "-name=builtin/service"), "(?s)Name: String - Required.* -var name:api\n$")
        self.assertRegex(text("read", "-name=builtin/dns", "-meta"), "(?s)variables: None.*Raw Template:.*query_prefix")
        self.assertEqual(self.acl("templated-policy", "read", "-name=builtin/node")["TemplateName"], "builtin/node")
        self.assertIn("builtin/none", self.acl("templated-policy", "read", "-name=builtin/none"))
        self.assertIn("Must specify", text("read"))

    def test_a_null_link_is_refused(self):
        self.assertEqual(ask(self.leader, "PUT", "acl/token", {"Policies": [None]}), (500, 'No such ACL policy with name ""'))

    def test_of_concurrent_writers_one_gets_each_name(self):
        with concurrent.futures.ThreadPoolExecutor(24) as pool:
            answers = list(pool.map(lambda i: ask(self.all[i % 3], "PUT", "acl/policy", {"Name": f"p{i // 3}"}),
                                    range(24)))
        self.assertEqual(sorted(value["Name"] for status, value in answers if status == 200),
                         [f"p{i}" for i in range(8)])

    def test_the_reset_file_is_the_leaders_whoever_is_asked(self):
        status, text = ask(self.follower, "PUT", "acl/bootstrap")
        self.assertEqual(status, 403)
        path = self.leader.write("data/acl-bootstrap-reset", text.split()[-1].rstrip(")"))
        self.comes_to(200, [self.client], put(self.follower, "acl/bootstrap"))
        self.assertFalse(os.path.exists(path))

    def test_a_blocking_read_ends_with_its_token(self):
        token = put(self.leader, "acl/token", {"Policies": [{"Name": "builtin/global-read-only"}]})
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            waiting = pool.submit(ask, self.client, "GET", "acl/roles?index=999999", token=token["SecretID"])
            self.assertEqual({t["SecretID"] for t in ask(self.client, "GET", "acl/tokens", token=token["SecretID"])[1]},
                             {"<hidden>"})
            ask(self.leader, "DELETE", f"acl/token/{token['AccessorID']}")
            self.assertEqual(waiting.result(), (403, "rpc error making call: ACL not found"))

    def test_the_spliced_list_equals_the_parsed_one(self):
        policy, role, _token = reader(self.leader)
        put(self.leader, "acl/token", {"Description": f'{{"ID":"{role["ID"]}"}},"Roles":[', "Roles": [{"ID": role["ID"]}],
                                       "Policies": [{"ID": policy["ID"]}, {"Name": "global-management"}]})
        for _with_a_dead_link in (False, True):
            self.assertEqual(ask(self.client, "GET", "acl/tokens"), ask(self.leader, "GET", "acl/tokens?pretty"))
            ask(self.leader, "DELETE", f"acl/policy/{policy['ID']}")

    def test_odd_secrets_are_unknown(self):
        for agent in self.all:
            for secret in (ROOT.upper(), ROOT[:-1], "%ff%fe", ROOT + "%00x", "x" * 100000, "%3Chidden%3E", "manage"):
                self.assertEqual(ask(agent, "GET", "agent/self", token=secret)[0], 403, secret[:40])

    def test_acl_why_knows_global_tokens_in_every_datacenter(self):
        def why(agent, token):
            result = lictor(agent, "acl", "why", "-token", ROOT, token, "agent:read", "a")
            return result.stdout + result.stderr
        policy, _, token = reader(self.leader, Datacenters=["dc3"])
        self.assertIn("Allowed", why(self.far_client, token["AccessorID"]))
        self.assertIn("default policy is deny", why(self.asking, "anonymous"))
        for operand in token["AccessorID"], token["SecretID"]:
            self.assertRegex(why(self.leader, operand), f'Skipped: +policy "{policy["Name"]}" of role .* dc1')
        for operand in put(self.leader, "acl/token", {"Local": True})["AccessorID"], str(uuid.uuid4()):
            self.assertIn("no valid token", why(self.asking, operand))

    def test_an_invalid_name_is_quoted(self):
        body = {"ServiceIdentities": [{"ServiceName": 'a"\n\x01'}]}
        self.assertIn(r'"a\"\n\x01" has', ask(self.leader, "PUT", "acl/token", body)[1])

    def test_secrets_stay_out_of_logs_and_reports(self):
        put(self.client, "agent/token/dns", {"Token": ROOT})
        self.assertEqual(os.stat(os.path.join(self.client.folder, "data/acl-tokens.json")).st_mode & 0o777, 0o600)
        for agent in self.all:
            self.assertIn("Allowed", lictor(agent, "acl", "why", ROOT, "acl:write").stdout)
            self.assertEqual(ask(agent, "GET", f"acl/why?operation=acl:read&accessor={ROOT}")[0], 404)
            self.assertLogged("acl:read&accessor=<hidden>", agent)
            self.assertNotIn(ROOT, str(ask(agent, "GET", "agent/self")) + agent.log())


class Outages(TokenCase):
    def test_the_older_keys_rule_a_client_without_servers(self):
        older = {"server": False, "bootstrap": False, "leave_on_terminate": False, "acl_datacenter": "dc1",
                 "acl_default_policy": "deny", "acl_agent_master_token": "rescue",
                 "performance": {"rpc_hold_timeout": "100ms"}}
        for policy, status in ("allow", 200), ("deny", 403):
            with e2e.Agent({**older, "acl_down_policy": policy}) as client:
                self.assertEqual([ask(client, "GET", "agent/self", token=t)[0] for t in ("rescue", "other")], [200, status])

    def test_with_acls_off_an_event_needs_no_server(self):
        with e2e.Agent({"server": False, "bootstrap": False, "leave_on_terminate": False}) as client:
            self.assertEqual([put(client, "event/fire/alone")["ID"]], [e["ID"] for e in ask(client, "GET", "event/list")[1]])

    def test_late_news_of_a_change_leaves_the_rights_that_have_it(self):
        server = self.start("server")
        client = self.start("client", server, server=False, performance={"rpc_hold_timeout": "100ms"})
        tokens = []
        for _quicker_than_the_news in range(5):
            tokens.append(reader(server)[2])
            self.comes_to(200, [client], tokens[-1])
        # When a later change has arrived, all have.
        deleted = tokens.pop()
        ask(server, "DELETE", f"acl/token/{deleted['AccessorID']}")
        self.comes_to(403, [client], deleted)
        server.process.terminate()
        server.wait()
        self.assertEqual([ask(client, "GET", "agent/self", token=t["SecretID"])[0] for t in tokens + [deleted]],
                         [200] * 4 + [403])

    def test_a_token_that_works_in_a_new_secondary_has_been_copied(self):
        primary = self.start("primary")
        token = reader(primary)[2]
        secondary = self.enterContext(e2e.Agent(settings("secondary", datacenter="dc2",
                                                         acl={"enable_token_replication": True})))
        put(primary, f"agent/join/127.0.0.1:{secondary.config['ports']['serf_wan']}?wan=1")
        self.comes_to(200, [secondary], token)
        self.assertEqual(ask(secondary, "GET", f"acl/token/{token['AccessorID']}")[0], 200)

    def test_a_secondary_stays_shut_while_the_primary_has_acls_off(self):
        leader = self.enterContext(e2e.Agent(settings("leader", acl={"enabled": False})))
        secondary = self.enterContext(e2e.Agent(settings("secondary", wan=leader, datacenter="dc2")))
        self.assertTrue(e2e.eventually(lambda: ask(secondary, "GET", "catalog/nodes?dc=dc1")[0] == 200))
        self.assertEqual(ask(secondary, "PUT", "kv/a", 1, token="invented")[0], 403)


class LaxClients(TokenCase):
    """The server denies; one client has ACLs off, the other allows by default."""
    server_kind = e2e.Agent

    @classmethod
    def token(cls, name, rules):
        put(cls.server, "acl/policy", {"Name": name, "Rules": rules})
        return put(cls.server, "acl/token", {"Policies": [{"Name": name}]})["SecretID"]

    @classmethod
    def setUpClass(cls):
        cls.server = cls.start("server", kind=cls.server_kind)
        for i, service in enumerate(("web", "db"), 1):
            put(cls.server, "catalog/register", {"Node": service, "Address": f"10.0.0.{i}", "Service": {"Service": service}})
        tokens = {"agent": ROOT, "default": cls.token("web", 'service "web" { policy = "read" } node "web" { policy = "read" }')}
        cls.off, cls.allowing = (cls.enterClassContext(e2e.Agent(settings(name, cls.server, server=False, acl=acl)))
                                 for name, acl in (("off", {"enabled": False, "tokens": tokens}),
                                                   ("allowing", {"default_policy": "allow"})))
        for client in cls.off, cls.allowing:
            assert e2e.eventually(lambda c=client: ask(c, "GET", "catalog/nodes")[0] == 200), client.log()

    def test_the_servers_judge_events_and_the_keyring(self):
        def names():
            return {event["Name"] for event in ask(self.server, "GET", "event/list")[1]}
        for client, name in (self.off, "one"), (self.allowing, "two"):
            self.assertEqual(ask(client, "PUT", "event/fire/refused", token="anonymous"), (403, "Permission denied"))
            self.assertEqual(ask(client, "GET", "operator/keyring", token="anonymous")[0], 403)
            put(client, f"event/fire/{name}")
        self.assertTrue(e2e.eventually(lambda: names() == {"one", "two"}), names())

    def test_with_acls_off_a_registration_is_synced_with_its_token(self):
        secret = self.token("mine", 'service "mine" { policy = "write" }')
        for name in "theirs", "mine":
            self.assertEqual(ask(self.off, "PUT", "agent/service/register", {"Name": name}, secret)[0], 200)
        self.assertTrue(e2e.eventually(
            lambda: list((ask(self.server, "GET", "catalog/node/off")[1] or {}).get("Services", ())) == ["mine"]))

    def test_with_acls_off_dns_uses_the_agents_token(self):
        for name, token, service in ("lent", ROOT, "db"), ("plain", "", "web"), ("lost", str(uuid.uuid4()), "web"):
            ask(self.server, "POST", "query", {"Name": name, "Token": token, "Service": {"Service": service}})
        for name, found in ("web.service", "10.0.0.1"), ("plain.query", "10.0.0.1"), ("lent.query", "10.0.0.2"):
            self.assertEqual(self.off.dig_until([found], f"{name}.consul").data, [found], name)
        self.assertEqual([self.off.dig(f"{name}.consul").status for name in ("db.service", "lost.query")],
                         ["NXDOMAIN", "SERVFAIL"])
        self.off.config["acl"]["tokens"]["default"] = ROOT
        self.off.write("agent.json", self.off.config)
        put(self.off, "agent/reload")
        self.assertEqual(self.off.dig_until(["10.0.0.2"], "db.service.consul").data, ["10.0.0.2"])


@needs_consul
class LaxClientsOfConsul(LaxClients):
    server_kind = Consul


@needs_consul
class Mixed(TokenCase):
    def check(self, primary_kind, other_kind):
        acl = {"token_ttl": "200ms", "policy_ttl": "200ms", "role_ttl": "200ms"}
        primary = self.start("primary", kind=primary_kind)
        client = self.start("client", primary, server=False, kind=other_kind, acl=acl)
        secondary = self.start("secondary", wan=primary, datacenter="dc2", kind=other_kind,
                               acl={**acl, "enable_token_replication": True})
        self.check_changes(client, [client, secondary])
        token = reader(secondary)[2]
        put(client, "acl/auth-method", {"Name": "aws", "Type": "aws-iam", "MaxTokenTTL": "5m", "Config": {
            "BoundIAMPrincipalARNs": ["arn:aws:iam::1:role/a"], "MaxRetries": 2}})
        put(client, "acl/binding-rule", {"AuthMethod": "aws", "BindType": "role", "BindName": "a"})
        for path in ("tokens", "policies", "roles", "auth-methods", "auth-method/aws", "binding-rules", "replication",
                     "token/self", f"token/{token['AccessorID']}?expanded", "policy/name/none"):
            self.assertEqual(ask(client, "GET", "acl/" + path), ask(primary, "GET", "acl/" + path))
        self.assertTrue(e2e.eventually(lambda: ask(secondary, "GET", "acl/replication")[1]["ReplicatedTokenIndex"]
                                       >= token["ModifyIndex"]), secondary.log())

    def test_consul_is_the_primary(self):
        self.check(Consul, e2e.Agent)

    def test_lictor_is_the_primary(self):
        self.check(e2e.Agent, Consul)


if __name__ == "__main__":
    e2e.main()
