#!/usr/bin/env python3
"""lictor why against dig, lictor doctor, and the workers' history."""
import json
import os
import socket
import subprocess

from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, free_port, main

DNS = {"service_ttl": {"web": "7s"}, "soa": {"min_ttl": 9},
       "views": [{"name": "ams", "subnets": ["127.1.0.0/16"], "tags": ["ams", "eu"]},
                 {"name": "few", "subnets": ["127.2.0.0/16"], "subset": 2}],
       "zones": [{"name": "epc.example", "services": ["pgw"],
                  "records": ['txt 5 TXT "a b" "c"', "www 5 CNAME web.service.consul.", "mail 5 MX 10 txt"]}]}


def lictor(agent, *arguments):
    return subprocess.run([BINARY, *arguments], capture_output=True, text=True, timeout=PATIENCE_S, cwd=agent.folder,
                          env={**os.environ, "LICTOR_HTTP_ADDR": f"127.0.0.1:{agent.http_port}"})


class Why(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = cls.enterClassContext(Agent({"dns_config": DNS, "dataplane": {"deny": ["127.9.0.0/16"]},
                                                 "leave_on_terminate": False}))
        cls.register(0, "web", "critical", Tags=["ams"])
        cls.register(1, "web", "warning", Tags=["eu"])
        cls.register(2, "web", Address="fd00::2")
        cls.register(3, "web", Address="host.example")
        for number in 4, 5, 6:
            cls.register(number, "web")
        cls.register(7, "alias", Address="n4.node.consul")
        for number, status in (8, "passing"), (9, "critical"):
            cls.register(number, "pgw", status, Tags=["naptr:name=gw service=x-3gpp-pgw:x-s5-gtp", "naptr:nonsense"])
        cls.agent.request("POST", "/v1/query", {"Name": "best", "Service": {"Service": "web", "OnlyPassing": True}})
        assert eventually(lambda: cls.agent.dig("none.service.consul").status == "NXDOMAIN")

    @classmethod
    def register(cls, number, name, status="passing", **service):
        cls.agent.put("/v1/catalog/register", {
            "Node": f"n{number}", "Address": f"10.0.0.{number}", "Service": {"Service": name, "Port": 80, **service},
            "Check": {"CheckID": "http", "ServiceID": name, "Status": status, "Output": "503 \x1b[2J"}})

    def why(self, name, kind="A", client="127.0.0.1"):
        """The report, which must have what dig gets."""
        result = lictor(self.agent, "why", "-format=json", name, "-type", kind, "-client", client)
        report = json.loads(result.stdout)
        real = self.agent.dig(report["Name"], kind, "+tcp", "-b", client)
        self.assertEqual((report["Rcode"], sorted((r["Name"], r["TTL"], r["Type"], r["Data"]) for r in report["Answers"])),
                         (real.status, sorted(real.sections["ANSWER"])))
        self.assertEqual(result.returncode, 0 if real.data else 2)
        return report

    def test_each_instance_is_answered_or_has_a_reason(self):
        for question, answered, reasons in (
                (["web"], "1456", {"n0": "critical", "n2": "no IPv4", "n3": "host name"}),
                (["web", "AAAA"], "2", {"n1": "no IPv6"}),
                (["web", "SRV"], "123456", {}),
                (["eu.web.service"], "1", {"n4": "tag in the name"}),
                (["ams.web.service"], "", {"n0": "critical"}),
                (["web", "A", "127.1.0.1"], "1", {"n4": "view"}),
                (["best.query"], "456", {"n1": "only passing"}),
                (["alias"], "7", {}),
                (["gw.epc.example", "NAPTR"], "8", {"n9": "critical"})):
            with self.subTest(question):
                instances = {i["Node"]: i for i in self.why(*question)["Instances"]}
                self.assertEqual("".join(node[1] for node, i in instances.items() if i["InDNS"]), answered)
                for node, reason in reasons.items():
                    self.assertIn(reason, instances[node]["Reason"])
        for kind in "A", "SRV":
            self.assertEqual(self.why("web", kind, "127.2.0.1")["AnsweredCount"], 2)

    def test_other_names_are_explained(self):
        for name, kind, words in (
                ("none", "A", "No instance"), ("none", "A", "'TTL': 9"), ("none.query", "A", "No prepared query"),
                ("n1.node", "A", "is answered"), ("n1.node", "AAAA", "no record of this type"), ("none.node", "A", "no node"),
                ("web.consul", "A", "no known form"), ("example.test", "A", "no recursors"), ("alias", "A", "n4.node.consul"),
                ("web.service.dc9.consul", "A", "datacenter"), ("4.0.0.10.in-addr.arpa", "PTR", "n4.node"),
                ("txt.epc.example", "TXT", "static"), ("mail.epc.example", "MX", "static"),
                ("www.epc.example", "A", "lictor why web.service.consul"), ("none.epc.example", "NAPTR", "refused")):
            with self.subTest(name):
                self.assertIn(words, str(self.why(name, kind)))

    def test_the_text_has_checks_limits_and_no_control_characters(self):
        self.assertRegex(lictor(self.agent, "why", "web").stdout,
                         r'(?s)4 of 7 instances.*"http" is critical for \d+ \w+: 503 \?\[2J.*a worker.*TTL +7 s.*3 of the 4')
        denied = lictor(self.agent, "why", "web", "-client=127.9.0.1")
        self.assertEqual((denied.returncode, "deny this client" in denied.stdout), (2, True))
        for arguments in [], ["a", "b"], ["a", "-client=x"], ["a", "-format=x"]:
            self.assertEqual(lictor(self.agent, "why", *arguments).returncode, 1)

    def test_nothing_more_is_asked_for_a_cancelled_request(self):
        """In an upgrade, the API is gone by then."""
        def figure(name):
            metrics = agent.get("/v1/agent/metrics")[1]
            return next(m.get("Value", m.get("Count")) for m in metrics["Gauges"] + metrics["Counters"] if m["Name"] == name)
        recursor = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        recursor.bind(("127.0.0.1", free_port()))
        recursor.settimeout(PATIENCE_S)
        agent = self.enterContext(Agent({"recursors": ["%s:%d" % recursor.getsockname()], "leave_on_terminate": False,
                                         "dns_config": {"recursor_timeout": "60s"}}))
        with socket.create_connection(("127.0.0.1", agent.http_port)) as client:
            client.sendall(b"GET /v1/lictor/why/example.test HTTP/1.1\r\nHost: x\r\n\r\n")
            question, sender = recursor.recvfrom(512)
        self.assertTrue(eventually(lambda: figure("lictor.http.connections") == 1))
        recursor.sendto(question[:2] + b"\x83\x80" + question[4:], sender)  # truncated
        self.assertTrue(eventually(lambda: figure("lictor.recursors.answered")))
        self.assertEqual(figure("lictor.recursors.asked"), 1)

    def test_workers_history_and_dns_settings(self):
        def shows_both():
            with socket.socket(type=socket.SOCK_DGRAM) as client:
                client.sendto(b"x", ("127.0.0.1", self.agent.dns_port))
            self.agent.dig("none.service.consul")
            workers = self.agent.get("/v1/lictor/workers")[1]["Workers"]
            return any("short" in worker["Drops"] and "nxdomain" in worker["Rcodes"] for worker in workers)
        self.assertTrue(eventually(shows_both, pause_s=0.2))
        settings = self.agent.get("/v1/lictor/dns?service=web")[1]
        self.assertEqual((settings["TTL"], settings["Listen"]), (7, [{"Address": "127.0.0.1", "Port": self.agent.dns_port}]))

    def test_the_doctor_examines_a_running_agent(self):
        result = lictor(self.agent, "doctor", "-format=json")
        report = json.loads(result.stdout)
        self.assertEqual((result.returncode, report["Running"], report["Rung"]), (0, True, "sockets"), report)
        self.assertEqual({finding["Topic"] for finding in report["Findings"]},
                         {"rung", "rate", "AF_XDP", "DPDK", "huge pages", "limits", "clock", "disk", "names", "MTU", "ports",
                          "files", "HTTP", "cluster"})
        self.assertIn("no Ethernet interface", result.stdout)

    def test_the_doctor_s_commands_fix_ports_in_use(self):
        def failures():
            report = json.loads(lictor(self.agent, "doctor", "-config-dir=second", "-format=json").stdout)
            return [finding for finding in report["Findings"] if finding["Level"] == "failure"]

        def is_cured():
            """Another test may take a proposed port meanwhile."""
            return not [subprocess.run(finding["Fix"].replace("sudo ", ""), shell=True, check=True, cwd=self.agent.folder,
                                       stdout=subprocess.DEVNULL) for finding in failures()]
        self.agent.write("second/agent.json", {**self.agent.config, "data_dir": "not/there"})
        self.assertEqual([finding["Topic"] for finding in failures()], ["ports"] * 5)
        self.assertTrue(eventually(is_cured))
        self.assertFalse(os.path.exists(f"{self.agent.folder}/not"))


if __name__ == "__main__":
    main()
