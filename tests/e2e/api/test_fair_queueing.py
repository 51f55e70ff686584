#!/usr/bin/env python3
"""A caller with many requests waiting delays itself: the log's indexes tell in which order they were served."""
import http.client
import json
import signal

import lictor_e2e as e2e
from lictor_e2e import eventually

CROWD = 300
ROOT = "11111111-1111-1111-1111-111111111111"


class FairQueueing(e2e.TestCase):
    def connect(self, agent, source, token):
        link = http.client.HTTPConnection("127.0.0.1", agent.http_port, timeout=e2e.PATIENCE_S, source_address=(source, 0))
        self.addCleanup(link.close)
        link.request("GET", "/v1/kv/none", headers={"X-Consul-Token": token})
        link.getresponse().read()
        return link, token

    def served_before(self, agent, crowd, single):
        """How many of the crowd's requests are served before one that arrives after them all."""
        # The connection that was used last may still be first in epoll's list.
        last = self.connect(agent, *single)
        links = [self.connect(agent, *crowd) for _ in range(CROWD)] + [last]
        agent.process.send_signal(signal.SIGSTOP)
        try:
            for number, (link, token) in enumerate(links):
                body = json.dumps([{"KV": {"Verb": "set", "Key": f"k{i}", "Flags": number}} for i in range(64)]).encode()
                link.request("PUT", "/v1/txn", body, {"X-Consul-Token": token})
        finally:
            agent.process.send_signal(signal.SIGCONT)
        *others, own = [json.load(link.getresponse())["Results"][0]["KV"]["ModifyIndex"] for link, _ in links]
        self.assertEqual(len({*others, own}), len(links))
        return sum(index < own for index in others)

    def test_addresses_and_tokens_take_turns(self):
        with e2e.Agent({"acl": {"enabled": True, "default_policy": "allow", "tokens": {"initial_management": ROOT}},
                        "limits": {"http_max_conns_per_client": 1000}}, args=("-dev",)) as agent:
            link, _ = self.connect(agent, "127.0.0.1", "")

            def knows_token():
                link.request("GET", "/v1/acl/token/self", headers={"X-Consul-Token": ROOT})
                return ROOT.encode() in link.getresponse().read()
            self.assertTrue(eventually(knows_token))
            for crowd, single in ((("127.0.0.2", ""), ("127.0.0.3", "")), (("127.0.0.4", ROOT), ("127.0.0.4", ""))):
                with self.subTest(crowd):
                    self.assertLess(self.served_before(agent, crowd, single), CROWD // 2)


if __name__ == "__main__":
    e2e.main()
