"""What `why` and `doctor` say with ACLs on, and what DNS shows under its token."""
import json
import os
import re
import shlex
import unittest
import uuid

from lictor_e2e import PATIENCE_S, eventually, main
from test_tokens import ROOT, TokenCase, ask, put
from test_why import lictor

NODES = 'node_prefix "" { policy = "read" } '
ALL = NODES + 'service_prefix "" { policy = "read" } '
VIEWS = {"views": [{"name": "v", "subnets": ["127.0.0.2/32"], "tags": ["near"], "subset": 1}]}


def findings(agent):
    return [f for f in ask(agent, "GET", "lictor/doctor")[1]["Findings"]
            if f["Topic"] in ("ACL", "cluster") and f["Level"] != "ok"]


def notes(agent, name):
    return "\n".join(ask(agent, "GET", f"lictor/why/{name}")[1]["Notes"])


class Advice(TokenCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.start("server", dns_config=VIEWS)
        cls.client = cls.start("client", cls.server, server=False, dns_config=VIEWS)
        for i, (node, service, tags) in enumerate((("n1", "Pay", []), ("Vault1", "web", ["near"]),
                                                   ("n3", "web", []), ("n4", "web", [])), 1):
            put(cls.server, "catalog/register", {"Node": node, "Address": f"10.0.0.{i}",
                                                 "Service": {"Service": service, "Tags": tags}})

    def token(self, rules, **more):
        policy = put(self.server, "acl/policy", {"Name": uuid.uuid4().hex, "Rules": rules})
        return put(self.server, "acl/token", {"Policies": [{"ID": policy["ID"]}], **more})["SecretID"]

    def give_dns(self, agent, secret, name="pay", data=("10.0.0.1",)):
        put(agent, "agent/token/dns", {"Token": secret})
        self.assertTrue(eventually(lambda: agent.dig(f"{name}.service.consul").data == list(data)))

    def follow(self, agent, advice):
        create, assign = map(shlex.split, re.search(r"lictor (acl .*); lictor (.*) SECRET", advice).groups())
        secret = json.loads(lictor(agent, *create, "-format=json", "-token", ROOT).stdout)["SecretID"]
        self.assertEqual(lictor(agent, *assign[:2], "-token", ROOT, assign[2], secret).returncode, 0)

    def test_the_advice_of_why_mends_dns_and_opens_nothing(self):
        for secret, text in (self.token(""), "lacks service:read"), (str(uuid.uuid4()), "not valid"):
            self.give_dns(self.server, secret, data=())
            self.assertIn(text, notes(self.server, "pay"))
            self.follow(self.server, notes(self.server, "pay"))
            self.assertTrue(self.server.dig_until(["10.0.0.1"], "pay.service.consul").data)
            self.assertEqual(self.server.get("/v1/catalog/nodes")[1], [])

    def test_doctor_tells_a_bad_token_from_a_lost_cluster(self):
        self.give_dns(self.client, ROOT)
        for kind, secret, text in (("dns", str(uuid.uuid4()), "DNS is not valid"), ("dns", self.token(""), "read no"),
                                   ("agent", str(uuid.uuid4()), "not valid"), ("agent", self.token(ALL), "node:write")):
            put(self.client, f"agent/token/{kind}", {"Token": secret})
            found = eventually(lambda t=text: t in str(f := findings(self.client)) and f)
            self.assertEqual([f["Topic"] for f in found or []], ["ACL"], text)
            self.assertTrue(eventually(lambda: "has no server" not in notes(self.client, "pay")))
            self.follow(self.client, found[0]["Fix"])
            self.assertTrue(eventually(lambda: not findings(self.client)))

    def test_doctor_does_not_blame_tokens_for_a_lost_cluster(self):
        server = self.start("lost")
        client = self.start("left", server, server=False, performance={"rpc_hold_timeout": "100ms"})
        put(client, "agent/token/dns", {"Token": str(uuid.uuid4())})
        self.assertTrue(eventually(lambda: "not valid" in str(findings(client))))
        server.process.terminate()
        server.wait()
        self.assertTrue(eventually(lambda: [f["Topic"] for f in findings(client)] == ["cluster"]), findings(client))

    def test_why_judges_names_as_they_are_stored(self):
        payer = self.token(NODES + 'service "Pay" { policy = "read" } service "New" { policy = "read" }')
        denied = self.token(ALL + 'node "Vault1" { policy = "deny" } service "Pay" { policy = "deny" }')
        self.give_dns(self.server, payer)
        for secret, names, status in (payer, "Pay pay New", 200), (denied, "Vault1.node vault1.node PAY", 403):
            for name in names.split():
                self.assertEqual(ask(self.server, "GET", f"lictor/why/{name}", token=secret)[0], status, name)
        self.assertNotIn("Vault1", ask(self.server, "GET", "lictor/why/vault1.node", token=denied)[1])
        self.assertNotIn("lacks", notes(self.server, "pay"))

    def test_why_knows_that_a_client_lacks_some_queries(self):
        ask(self.server, "POST", "query", {"Name": "lent", "Token": ROOT, "Service": {"Service": "Pay"}})
        self.give_dns(self.client, self.token(ALL))
        self.assertTrue(eventually(lambda: "leaves it to the servers" in notes(self.client, "lent.query")))
        self.assertTrue(ask(self.client, "GET", "lictor/why/lent.query")[1]["Resolves"])

    def test_views_and_subsets_choose_among_what_the_token_reads(self):
        def in_view(agent):
            return agent.dig("web.service.consul", "A", "-b", "127.0.0.2").data
        for agent in self.server, self.client:
            self.give_dns(agent, ROOT, "web", ["10.0.0.2", "10.0.0.3", "10.0.0.4"])
            self.assertEqual(in_view(agent), ["10.0.0.2"])
            self.give_dns(agent, self.token(ALL + 'node "Vault1" { policy = "deny" }'), "web", ["10.0.0.3", "10.0.0.4"])
            self.assertIn(in_view(agent), (["10.0.0.3"], ["10.0.0.4"]))

    @unittest.skipUnless(os.environ.get("LICTOR_SLOW"), "no token lives less than a minute: set LICTOR_SLOW=1")
    def test_a_token_expires_everywhere(self):
        secret = self.token(ALL, ExpirationTTL="61s")
        path = "acl/token/" + ask(self.server, "GET", "acl/token/self", token=secret)[1]["AccessorID"]
        for agent in self.server, self.client:
            self.give_dns(agent, secret)
        self.assertTrue(eventually(lambda: "does not exist" in ask(self.server, "GET", path)[1], 61 + PATIENCE_S, 1))
        for agent in self.server, self.client:
            self.assertTrue(eventually(lambda: not agent.dig("pay.service.consul").data))
            self.assertEqual(ask(agent, "GET", "agent/services", token=secret)[0], 403)


if __name__ == "__main__":
    main()
