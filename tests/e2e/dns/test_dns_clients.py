#!/usr/bin/env python3
"""Views, subsets and EDNS options, as dig meets them."""
import re

from lictor_e2e import Agent, TestCase, eventually, main
from test_dns_limits import dig

VIEWS = [{"name": "ams", "subnets": ["127.1.0.0/16"], "tags": ["AMS", "eu"]},
         {"name": "lab", "subnets": ["127.1.9.0/24"], "tags": ["lab"], "strict": True}]


def addresses(agent, name, client, *options):
    return frozenset(re.findall(r"^10\.\S+$", dig(agent, name, "+short", "-b", client, *options), re.MULTILINE))


def reload(agent, **dns_config):
    agent.write("agent.json", {**agent.config, "dns_config": dns_config})
    return agent.request("PUT", "/v1/agent/reload")[1]


class Clients(TestCase):
    def test_views_follow_health_on_every_path_and_change_with_a_reload(self):
        with Agent({"dns_config": {"views": VIEWS, "client_subnet_from": ["127.0.0.53/32"]}}) as agent:
            for number, tags in enumerate((["ams", "eu"], ["eu"], []), 1):
                agent.register("web", ID=f"web{number}", Address=f"10.0.0.{number}", Tags=tags)
            agent.register("alias", Address="web.service.consul")
            self.assertTrue(eventually(lambda: len(addresses(agent, "alias.service.consul", "127.0.0.1")) == 3))
            for name in "web.service.consul", "alias.service.consul":
                for transport in "+tcp", "+notcp":
                    self.assertEqual(addresses(agent, name, "127.1.0.1", transport), {"10.0.0.1"})
                    self.assertEqual(addresses(agent, name, "127.0.0.53", transport, "+subnet=127.1.0.0/24"), {"10.0.0.1"})
                    self.assertIn("NXDOMAIN", dig(agent, name, "-b", "127.1.9.1", transport))
            agent.put("/v1/agent/service/maintenance/web1?enable=true")
            self.assertTrue(eventually(lambda: addresses(agent, "web.service.consul", "127.1.0.1") == {"10.0.0.2"}))
            self.assertIn('there are two views "ams"', reload(agent, views=VIEWS + VIEWS))
            self.assertIn("views[0].subnets[0]: invalid prefix", reload(agent, views=[{"name": "a", "subnets": ["x"]}]))
            self.assertIn("subset cannot be 33", reload(agent, subset=33))
            self.assertEqual(addresses(agent, "web.service.consul", "127.1.0.1"), {"10.0.0.2"})
            reload(agent)
            self.assertEqual(addresses(agent, "web.service.consul", "127.1.0.1"), {"10.0.0.2", "10.0.0.3"})

    def test_a_client_gets_its_subset_again_and_no_truncation(self):
        zone = {"name": "test", "records": ["www CNAME web.service.consul."]}
        with Agent({"dns_config": {"subset": 3, "enable_truncate": True, "zones": [zone]}}) as agent:
            agent.put("/v1/catalog/register", {"Node": "n", "Address": "10.0.1.1"})
            agent.put("/v1/txn", [{"Service": {"Verb": "set", "Node": "n", "Service": {
                "ID": f"web{i}", "Service": "web", "Address": f"10.0.0.{i}"}}} for i in range(100)])
            sets = {client: addresses(agent, "web.service.consul", client) for client in ("127.0.0.2", "127.0.0.3")}
            self.assertEqual([len(found) for found in set(sets.values())], [3, 3])
            for client, found in sets.items():
                for option in "+tcp", "+noedns":
                    self.assertEqual(addresses(agent, "web.service.consul", client, option), found)
                    self.assertEqual(addresses(agent, "www.test", client, option), found)
            self.assertRegex(dig(agent, "web.service.consul", "SRV", "+noedns"), r"qr aa rd;.*ANSWER: 3")

    def test_edns_tells_who_answers_from_which_state_and_why_not(self):
        with Agent({"dns_config": {"nsid": "ams-1", "extended_errors": True},
                    "dataplane": {"limits": {"cookies": True}}}) as agent:
            agent.put("/v1/catalog/register", {"Node": "n", "Address": "10.0.0.1", "Service": {"Service": "web"}})
            written = agent.get("/v1/catalog/service/web")[1][0]["ModifyIndex"]
            for transport in "+tcp", "+notcp":
                text = dig(agent, "web.service.consul", "+nsid", "+ednsopt=65300", transport)
                self.assertRegex(text, r'(?s)NSID: .*\("ams-1"\).*\(good\).*10\.0\.0\.1')
                self.assertGreaterEqual(int(re.search(r'"index=(\d+) age=\d+s"', text)[1]), written)
                self.assertIn("EDE: 0 (Other): (no healthy instance)", dig(agent, "db.service.consul", transport))
                self.assertIn("EDE: 20 (Not Authoritative)", dig(agent, "example.org", transport))


if __name__ == "__main__":
    main()
