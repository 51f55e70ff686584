#!/usr/bin/env python3
"""Source lists, rates, cookies and the amplification guard, as dig meets them."""
import re
import socket
import struct
import subprocess

from lictor_e2e import Agent, TestCase, eventually, main

SECRET = "e5e973e5a6b2a43f48e7dc849e37bfcf"
QUESTION = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + b"\6consul\7service\6consul\0\0\1\0\1"


def dig(agent, *arguments):
    return subprocess.run(["dig", "@127.0.0.1", "-p", str(agent.dns_port), "+ignore", "+tries=1", "+time=30",
                           *arguments], capture_output=True, text=True, check=False).stdout


def dropped(agent, reason):
    text = agent.request("GET", "/v1/agent/metrics?format=prometheus")[1]
    return sum(map(int, re.findall(rf'^lictor_dataplane_dns_dropped.*"{reason}".* (\d+)$', text, re.MULTILINE)))


def send(agent, source, count):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.bind((source, 0))
        for _ in range(count):
            udp.sendto(QUESTION, ("127.0.0.1", agent.dns_port))


class Limits(TestCase):
    def test_long_answers_need_a_proven_source(self):
        with Agent({"dataplane": {"limits": {"amplification": 2, "cookie_secrets": [SECRET]}}}) as agent:
            for i in range(9):
                agent.register("web", ID=f"web{i}", Address=f"10.0.0.{i + 1}")
            agent.request("POST", "/v1/query", {"Name": "all-", "Template": {"Type": "name_prefix_match"},
                                                "Service": {"Service": "${name.suffix}"}})
            # A worker answers the first, the control thread the second.
            for name in "web.service.consul", "all-web.query.consul":
                self.assertTrue(eventually(lambda: "ANSWER: 9" in dig(agent, name, "+tcp")))
                self.assertRegex(dig(agent, name, "+noedns"), r" tc .*ANSWER: 0")
                for transport in "+tcp", "+notcp":
                    cookie = re.search(r"COOKIE: (\w{48}) \(good\)", dig(agent, name, transport))[1]
                    self.assertIn("ANSWER: 9", dig(agent, name, f"+cookie={cookie}"))
                self.assertRegex(dig(agent, name, f"+cookie={cookie}", "-b", "127.0.0.2"), r" tc .*ANSWER: 0")
                cut = dig(agent, name, "SRV", f"+cookie={cookie}", "+bufsize=520")
                self.assertIn("(good)", cut)
                self.assertLessEqual(int(re.search(r"rcvd: (\d+)", cut)[1]), 520)
            self.assertRegex(dig(agent, "+header-only"), r"(?s)NOERROR.*\(good\)")
            self.assertIn("BADCOOKIE", dig(agent, "+header-only", "+nobadcookie", "+cookie=" + "1" * 48))
            self.assertIn("FORMERR", dig(agent, "web.service.consul", "+nocookie", "+ednsopt=10:0102"))
            self.assertNotIn(SECRET, str(agent.get("/v1/agent/self")))

    def test_sources_and_rates_change_with_a_reload(self):
        with Agent({"telemetry": {"prometheus_retention_time": "1m"}}) as agent:
            def reload(**dataplane):
                agent.write("agent.json", {**agent.config, "dataplane": dataplane})
                return agent.request("PUT", "/v1/agent/reload")

            reload(allow=["127.0.0.0/16"], deny=["127.0.0.2/32"])
            send(agent, "127.0.0.2", 2)
            send(agent, "127.1.0.1", 1)
            self.assertTrue(eventually(lambda: dropped(agent, "denied") == 3))
            self.assertNotIn("status:", dig(agent, "consul.service.consul", "+tcp", "-b", "127.0.0.2"))
            self.assertIn("ANSWER: 1", dig(agent, "consul.service.consul"))
            for number, rate in enumerate(("client_rate", "response_rate"), 1):
                reload(limits={rate: 1})
                send(agent, "127.0.0.2", 100)
                self.assertTrue(eventually(lambda: dropped(agent, rate) > 0))
                self.assertIn("ANSWER: 1", dig(agent, "consul.service.consul", "-b", f"127.0.{number}.1"))
            self.assertIn('dataplane.deny[0]: invalid prefix: "10/8"', reload(deny=["10/8"])[1])
            self.assertIn("32 hexadecimal digits", reload(limits={"cookie_secrets": ["z" * 32]})[1])
            reload()
            self.assertNotIn("COOKIE", dig(agent, "consul.service.consul"))


if __name__ == "__main__":
    main()
