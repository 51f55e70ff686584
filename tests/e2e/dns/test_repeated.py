"""Templates, fail-over and aliases: workers answer them once they repeat, and they stay right."""
import socket
import struct

from lictor_e2e import Agent, TestCase, eventually, main
from test_datacenters_in_use import punted
from test_members import Agent as Member
from test_members import GossipCase

TEMPLATE = {"Name": "geo-", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "${name.suffix}"}}


def register(agent, node, address, service="web"):
    agent.put("/v1/catalog/register", {"Node": node, "Address": address, "Service": {"Service": service, "Port": 80}})


def repeat(agent, name, count=100):
    """Asks quickly. Returns how many of the questions went to the control thread."""
    question = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0\0\1\0\1"
    before = punted(agent)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asker:
        asker.settimeout(10)
        asker.connect(("127.0.0.1", agent.dns_port))
        for number in range(count):
            asker.send(struct.pack("!6H", number, 0x100, 1, 0, 0, 0) + question)
            assert asker.recv(512)[7] > 0, name
    return punted(agent) - before


class Templates(TestCase):
    def setUp(self):
        self.agent = self.enterContext(Agent({"recursors": ["127.0.0.1:1"]}))
        register(self.agent, "one", "10.0.0.1")
        self.path = "/v1/query/" + self.agent.request("POST", "/v1/query", TEMPLATE)[1]["ID"]

    def addresses(self):
        return self.agent.dig("geo-web.query.consul").data

    def test_a_name_goes_to_the_workers_and_follows_its_service_and_its_query(self):
        self.assertEqual(repeat(self.agent, "geo-web.query.consul"), 1)
        register(self.agent, "other", "10.0.0.9", "db")
        self.assertEqual(repeat(self.agent, "GEO-Web.query.consul"), 0)
        register(self.agent, "two", "10.0.0.2", "WEB")
        self.assertEqual(self.addresses(), ["10.0.0.1", "10.0.0.2"])
        self.assertEqual(repeat(self.agent, "geo-web.query.consul"), 0)
        self.agent.put("/v1/catalog/register", {"Node": "one", "Address": "10.0.0.1",
                                                "Check": {"Name": "disk", "Status": "critical"}})
        self.assertEqual(self.addresses(), ["10.0.0.2"])
        repeat(self.agent, "geo-web.query.consul")
        self.agent.put(self.path, {**TEMPLATE, "Service": {"Service": "db"}})
        self.assertEqual(self.addresses(), ["10.0.0.9"])
        repeat(self.agent, "geo-web.query.consul")
        self.agent.request("DELETE", self.path)
        self.assertEqual(self.agent.dig("geo-web.query.consul").status, "NXDOMAIN")

    def test_a_query_of_that_name_takes_its_place_for_good(self):
        register(self.agent, "other", "10.0.0.9", "db")
        repeat(self.agent, "geo-web.query.consul")
        self.agent.request("POST", "/v1/query", {"Name": "geo-web", "Service": {"Service": "db"}})
        register(self.agent, "two", "10.0.0.2")
        self.assertEqual(self.addresses(), ["10.0.0.9"])
        self.assertEqual(repeat(self.agent, "geo-web.query.consul"), 0)

    def test_workers_follow_an_address_that_is_a_name_in_the_domain(self):
        register(self.agent, "alias", "web.service.consul", "alias")
        self.assertEqual(repeat(self.agent, "alias.service.consul"), 0)
        self.assertEqual(self.agent.dig("alias.service.consul").data, ["10.0.0.1", "web.service.consul."])


class Rights(TestCase):
    def call(self, method, path, body=None):
        return self.agent.request(method, f"{path}?token=root", body)[1]

    def token(self, name):
        """Returns a token that reads nodes and services, and the path of its policy."""
        rules = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
        policy = self.call("PUT", "/v1/acl/policy", {"Name": name, "Rules": rules})["ID"]
        return self.call("PUT", "/v1/acl/token", {"Policies": [{"ID": policy}]}), "/v1/acl/policy/" + policy

    def lose(self, name, status, *change):
        self.assertTrue(eventually(lambda: self.agent.dig(name).data == ["10.0.0.1"]), name)
        self.call(*change)
        self.assertTrue(eventually(lambda: self.agent.dig(name).status == status), name)

    def test_workers_lose_a_name_with_the_rights_that_it_was_read_with(self):
        self.agent = self.enterContext(Agent({"acl": {"enabled": True, "default_policy": "deny", "tokens": {
            "initial_management": "root"}}}))
        self.assertTrue(eventually(lambda: self.agent.request("GET", "/v1/acl/token/self?token=root")[0] == 200))
        (dns, dns_policy), (lent, _) = self.token("dns"), self.token("lent")
        self.call("PUT", "/v1/agent/token/dns", {"Token": dns["SecretID"]})
        self.call("PUT", "/v1/catalog/register", {"Node": "one", "Address": "10.0.0.1", "Service": {"Service": "web"}})
        self.call("POST", "/v1/query", TEMPLATE)
        self.call("POST", "/v1/query", {**TEMPLATE, "Name": "lent-", "Token": lent["SecretID"]})
        self.lose("geo-web.query.consul", "NXDOMAIN", "PUT", dns_policy, {"Name": "dns", "Rules": ""})
        self.lose("lent-web.query.consul", "SERVFAIL", "DELETE", "/v1/acl/token/" + lent["AccessorID"])


class Failover(GossipCase):
    def fail_over(self, dns_config):
        far = self.start(Member("far", {"datacenter": "dc2"}))
        near = self.start(Member("near", {"retry_join_wan": [far.wan], "dns_config": dns_config}))
        register(far, "one", "10.2.0.1")
        near.request("POST", "/v1/query", {"Name": "away", "Service": {"Service": "web",
                                                                       "Failover": {"Datacenters": ["dc2"]}}})
        self.until(lambda: near.dig("away.query.consul").data == ["10.2.0.1"])
        return near, far

    def test_no_answer_is_kept_when_its_age_is_limited(self):
        near, far = self.fail_over({"max_stale": "1h"})
        self.assertEqual(repeat(near, "away.query.consul"), 100)
        register(far, "two", "10.2.0.2")
        self.assertEqual(near.dig("away.query.consul").data, ["10.2.0.1", "10.2.0.2"])

    def test_a_name_that_failed_over_goes_to_the_workers_for_a_moment(self):
        near, far = self.fail_over({})
        self.until(lambda: repeat(near, "away.query.consul") < 50)
        register(far, "two", "10.2.0.2")
        self.assertTrue(eventually(lambda: near.dig("away.query.consul").data == ["10.2.0.1", "10.2.0.2"]))
        repeat(near, "away.query.consul")
        register(near, "home", "10.1.0.1")
        self.assertEqual(near.dig("away.query.consul").data, ["10.1.0.1"])
        self.assertEqual(repeat(near, "away.query.consul"), 0)


if __name__ == "__main__":
    main()
