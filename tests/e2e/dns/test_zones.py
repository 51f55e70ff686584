#!/usr/bin/env python3
"""dns_config.zones as dig meets them: NAPTR from registrations, ENUM, zone files, views, ACLs."""
import os
import shutil
import signal
import socket
import struct
import subprocess
import unittest
from pathlib import Path

from lictor_e2e import BINARY, DIES_WITH_TEST, Agent, Answer, TestCase, eventually, free_port, main

EPC = "epc.mnc001.mcc001.3gppnetwork.org."
IMS = "ims.mnc001.mcc001.3gppnetwork.org."
SAMPLE = Path(__file__).resolve().parents[2] / "fuzz/corpus/zone_file/test.zone"
NSD = shutil.which("nsd", path=os.environ["PATH"] + ":/usr/sbin")
ZONES = [
    {"name": EPC, "services": ["pgw", "mme*"], "records": [
        "@ 1h SOA ns hostmaster 7 1h 1h 1h 1h", "fixed.apn TXT static", "agents CNAME consul.service.consul."]},
    {"name": EPC, "view": "roaming", "records": ["fixed.apn TXT roaming"]},
    {"name": IMS, "services": ["cscf"], "records": [f"big TXT {i}{'x' * 200}" for i in range(100)]},
    {"name": IMS, "view": "roaming", "services": ["ibcf"], "tags": ["border"], "records": ["@ SOA ns hostmaster 1 1 1 1 1"]},
    {"name": "1.e164.arpa", "file": "zones/enum", "wildcards": "longest_prefix", "services": ["sbc"]},
    {"name": "2.0.192.in-addr.arpa", "records": ["2 PTR host.test."]},
    {"name": "test", "file": str(SAMPLE)},
]


def route(owner, host):
    return f'{owner} NAPTR 100 10 "u" "E2U+sip" "!^.*$!sip:{host}!" .\r\n'


def enum(number):
    return ".".join(reversed(number)) + ".e164.arpa"


def additional(answer):
    return sorted((name, kind, data) for name, _ttl, kind, data in answer.sections["ADDITIONAL"])


def becomes(agent, status, name, kind="NAPTR"):
    return eventually(lambda: agent.dig(name, kind).status == status)


class Zones(TestCase):
    @classmethod
    def setUpClass(cls):
        # Nothing listens at the recursor's port: no name of a zone may depend on it.
        cls.agent = cls.enterClassContext(Agent(
            {"recursors": [f"127.0.0.1:{free_port()}"],
             "dns_config": {"zones": ZONES, "extended_errors": True, "client_subnet_from": ["127.0.0.1/32"],
                            "views": [{"name": "roaming", "subnets": ["127.0.0.2/32"]}]}},
            files={"zones/enum": route("*.5", "range") + "$INCLUDE ported 5\n", "zones/ported": route("3.2.1", "one")}))
        assert becomes(cls.agent, "NXDOMAIN", "nothing." + EPC)

    def refused(self):
        gauges = self.agent.get("/v1/agent/metrics")[1]["Gauges"]
        return next(gauge["Value"] for gauge in gauges if gauge["Name"] == "lictor.zones.refused_rules")

    def test_dig_walks_from_an_apn_to_the_healthy_gateways(self):
        agent, apn = self.agent, "internet.apn." + EPC
        for i in 1, 2:
            agent.register("pgw", ID=f"pgw{i}", Address=f"10.0.0.{i}", Port=2123,
                           TaggedAddresses={"lan_ipv6": {"Address": f"fd00::{i}"}},
                           Check={"TTL": "1h", "Status": "passing"},
                           Meta={"naptr": f"apn=internet service=x-3gpp-pgw:x-s5-gtp node=gw{i}.west "
                                          "interface=s5 topology=topon"})
        self.assertTrue(eventually(lambda: len(additional(agent.dig(apn, "NAPTR"))) == 6))
        for transport in "+notcp", "+tcp":
            answer, srv = agent.dig(apn, "NAPTR", transport), "_x-3gpp-pgw._x-s5-gtp." + apn
            self.assertEqual(answer.data, [f'100 100 "s" "x-3gpp-pgw:x-s5-gtp" "" {srv}'])
            walked = []
            for i, data in enumerate(agent.dig(srv, "SRV", transport).data, 1):
                host = f"topon.s5.gw{i}.west.node.{EPC}"
                self.assertEqual(data, f"100 1 2123 {host}")
                self.assertEqual(agent.dig(host, "A", transport).data, [f"10.0.0.{i}"])
                walked += [(srv, "SRV", data), (host, "A", f"10.0.0.{i}"), (host, "AAAA", f"fd00::{i}")]
            self.assertEqual(additional(answer), sorted(walked))
        self.assertEqual(agent.dig("west.node." + EPC).status, "NOERROR")
        agent.put("/v1/agent/check/fail/service:pgw1")
        self.assertTrue(eventually(lambda: additional(agent.dig(apn, "NAPTR")) == sorted(walked[3:])))
        agent.put("/v1/agent/service/deregister/pgw2")
        self.assertTrue(becomes(agent, "NXDOMAIN", "west.node." + EPC) and becomes(agent, "NXDOMAIN", apn))
        self.assertEqual(agent.dig(apn, "NAPTR").sections["AUTHORITY"][0][:3], (EPC, 10, "SOA"))
        agent.put("/v1/agent/check/pass/service:pgw1")
        self.assertTrue(eventually(lambda: additional(agent.dig(apn, "NAPTR")) == sorted(walked[:3])))

    def test_sip_at_the_apex_follows_its_tags_and_survives_a_reload(self):
        for letter, labels in ("U", "_sip._udp."), ("T", "_sip._tcp."):
            self.agent.register("cscf", Port=5060, Tags=[f"naptr:name=@ service=SIP+D2{letter} host=icscf"])
            wanted = [f'100 100 "s" "SIP+D2{letter}" "" {labels}{IMS}']
            self.assertEqual(self.agent.dig_until(wanted, IMS, "NAPTR").data, wanted)
        self.agent.put("/v1/agent/reload")
        self.assertIn(("icscf." + IMS, "A", "127.0.0.1"), additional(self.agent.dig(IMS, "NAPTR")))
        self.assertEqual(self.agent.dig(IMS, "NS").data, ["node1.node.dc1.consul."])

    def test_bad_rules_are_counted_and_logged_beside_good_ones(self):
        self.agent.register("mme-a", Tags=["naptr:apn=fixed service=x", "naptr:host=a." + IMS,
                                           "naptr:tac=0x0b12 service=x-3gpp-mme:x-s10"])
        self.agent.register("web", Tags=["naptr:host=web"])
        for reason in "answer for 'fixed.apn'", "is outside the zone", "no zone has this service":
            self.assertLogged(reason, self.agent)
        self.assertEqual(self.refused(), 3)
        self.assertEqual(self.agent.dig("tac-lb12.tac-hb0b.tac." + EPC, "NAPTR").data,
                         [f'100 65534 "a" "x-3gpp-mme:x-s10" "" topoff.mme-a.node1.node.{EPC}'])
        self.agent.register("web")
        self.assertTrue(eventually(lambda: self.refused() == 2))

    def test_enum_takes_the_longest_prefix_and_keeps_the_old_file_on_errors(self):
        agent = self.agent
        agent.register("sbc", Meta={"naptr-enum": "number=+16* service=E2U+sip regexp=!^.*$!sip:sbc!"})
        for number, host in ("15123", "one"), ("15124", "range"), ("15999", "range"), ("16000", "sbc"):
            self.assertTrue(eventually(lambda: f"sip:{host}!" in agent.dig(enum(number), "NAPTR").text), number)
        path = agent.write("zones/ported", route("3.2.1", "two") + "4 NAPTR ten\n")
        agent.signal(signal.SIGHUP)
        self.assertLogged("zones/ported:2: 'ten': not a number", agent)
        self.assertIn("sip:one", agent.dig(enum("15123"), "NAPTR").text)
        agent.write("zones/ported", "$INCLUDE ported")
        checked = subprocess.run([BINARY, "validate", "agent.json"], cwd=agent.folder, capture_output=True, text=True)
        self.assertIn("zones/ported:1: zones/ported: files include each other", checked.stderr)
        Path(path).write_bytes(route("3.2.1", "two").encode("utf-16"))
        agent.signal(signal.SIGHUP)
        self.assertTrue(eventually(lambda: "sip:two" in agent.dig(enum("15123"), "NAPTR").text))

    def test_a_view_lies_over_a_zone_or_replaces_it(self):
        for transport in "+notcp", "+tcp":
            roaming = "-b", "127.0.0.2", transport
            self.assertEqual(self.agent.dig("fixed.apn." + EPC, "TXT", transport).data, ['"static"'])
            self.assertEqual(self.agent.dig("fixed.apn." + EPC, "TXT", *roaming).data, ['"roaming"'])
            self.assertEqual(self.agent.dig("agents." + EPC, "A", *roaming).data, ["127.0.0.1", "consul.service.consul."])
            self.assertEqual(self.agent.dig("big." + IMS, "TXT", *roaming).status, "NXDOMAIN")

    def test_a_zone_with_tags_has_only_their_instances(self):
        for i, tag in enumerate(("inner", "border"), 1):
            self.agent.register("ibcf", ID=tag, Address=f"10.0.1.{i}", Tags=[tag, "naptr:host=ibcf"])
        self.assertTrue(eventually(lambda: self.agent.dig("ibcf." + IMS, "A", "-b", "127.0.0.2").data == ["10.0.1.2"]))

    def test_edns_gives_scope_and_reasons(self):
        self.assertRegex(self.agent.dig("fixed.apn." + EPC, "TXT", "+subnet=127.0.0.2/32").text,
                         r'(?s)SUBNET: 127.0.0.2/32/32.*"roaming"')
        self.assertIn("(no healthy instance has this name)", self.agent.dig("nothing." + EPC).text)
        self.assertIn("(only class IN)", self.agent.dig("host.test", "TXT", "CH").text)
        self.assertNotIn("EDE", self.agent.dig("nothing.test").text)

    def test_answers_are_authoritative(self):
        for name, kind, status, counts in (
                ("HoSt.TEST", "A", "NOERROR", [2, 0, 0]), ("host.test", "SRV", "NOERROR", [0, 1, 0]),
                ("_udp.sip.test", "A", "NOERROR", [0, 1, 0]), ("x.y.wild.test", "A", "NOERROR", [1, 0, 0]),
                ("x.b.wild.test", "A", "NXDOMAIN", [0, 1, 0]), ("chain.test", "A", "NOERROR", [4, 0, 0]),
                ("broken.test", "A", "NXDOMAIN", [1, 1, 0]), ("ns.child.test", "A", "NOERROR", [0, 1, 1]),
                ("sip.test", "NAPTR", "NOERROR", [1, 0, 4]), ("2.2.0.192.in-addr.arpa", "PTR", "NOERROR", [1, 0, 0]),
                ("big." + IMS, "TXT", "NOERROR", [100, 0, 0])):
            answer = self.agent.dig(name, kind)
            self.assertEqual((answer.status, list(map(len, answer.sections.values())), "aa" in answer.flags),
                             (status, counts, "child" not in name), answer.text)
        self.assertIn("tc", self.agent.dig("big." + IMS, "TXT", "+ignore").flags)

    @unittest.skipUnless(NSD, "nsd is not installed")
    def test_nsd_gives_the_same_answers(self):
        def ask(port, *arguments):
            text = subprocess.run(["dig", "@127.0.0.1", "-p", str(port), "+norec", "+time=20", *arguments],
                                  capture_output=True, text=True).stdout
            return [Answer(part) for part in text.split(";; Got answer:")[1:]]

        def essence(answer):
            sections = [sorted(str(record).lower() for record in section) for section in answer.sections.values()]
            return answer.status, answer.flags - {"ra"}, sections[:2 if "aa" in answer.flags else 3]

        port = free_port()
        unused = "username", "database", "pidfile", "zonelistfile", "xfrdfile"
        settings = self.agent.write("nsd.conf", "\n".join([
            "server:", f"ip-address: 127.0.0.1@{port}", "minimal-responses: yes", "rrl-ratelimit: 0",
            f"xfrdir: {self.agent.folder}", *(f'{key}: ""' for key in unused),
            "remote-control:", "control-enable: no", "zone:", "name: test", f'zonefile: "{SAMPLE}"', ""]))
        nsd = self.enterContext(subprocess.Popen(DIES_WITH_TEST + [NSD, "-d", "-c", settings], stderr=subprocess.DEVNULL))
        self.addCleanup(nsd.terminate)
        self.assertTrue(eventually(lambda: ask(port, "test", "SOA")))
        owners = ("HOST sip _udp.sip _sip._udp.sip alias chain broken away down starred loop wild *.wild b.wild a.b.wild "
                  "moved hollow *.hollow child ns.child 5.1 2.1.5.1 3.2.1.5.1").split()
        questions = [f"{below}{name} {kind}" for name in ["test"] + [owner + ".test" for owner in owners]
                     for below in ("", "x.y.") for kind in "A AAAA NS SOA CNAME TXT SRV NAPTR DS".split()]
        questions += ["test MX", "test CAA", "host.test HINFO", "host.test SSHFP", "host.test TYPE999",
                      "_sip._udp.sip.test URI"]
        batch = "+tcp", "+keepopen", "-f", self.agent.write("questions", "\n".join(questions) + "\n")
        for question, ours, theirs in zip(questions, ask(self.agent.dns_port, *batch), ask(port, *batch), strict=True):
            with self.subTest(question):
                self.assertEqual(essence(ours), essence(theirs))


def is_limited(agent, parent):
    """Whether one of 100 different names below a parent is truncated, after the first was not."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.settimeout(30)
        for i in range(100):
            name = b"".join(bytes([len(label)]) + label.encode() for label in f"n{i}.{parent}".split("."))
            udp.sendto(struct.pack("!6H", i, 0, 1, 0, 0, 0) + name + b"\0\1\0\1", ("127.0.0.1", agent.dns_port))
            if udp.recv(512)[2] & 2:
                return i > 0
    return False


class Cluster(TestCase):
    def test_servers_and_clients_show_what_their_token_may_see_and_limit_wildcards(self):
        shared = {"acl": {"enabled": True, "default_policy": "deny",
                          "tokens": {"initial_management": "root", "agent": "root"}},
                  "dns_config": {"zones": ZONES[:1]}, "leave_on_terminate": False,
                  "dataplane": {"limits": {"response_rate": 1, "slip": 1}}}
        with Agent(shared) as server, Agent({
                **shared, "server": False, "bootstrap": False, "node_name": "client",
                "dns_config": {"zones": ZONES[:1], "allow_stale": False},
                "retry_join": [f"127.0.0.1:{server.config['ports']['serf_lan']}"]}) as client:
            for name in "pgw", "mme":
                server.put("/v1/catalog/register?token=root", {
                    "Node": "gw", "Address": "10.0.0.1",
                    "Service": {"Service": name, "Tags": [f"naptr:name=a.{name} service=x", f"naptr:host=*.{name}"]}})
            for shown, hidden in ("pgw", "mme"), ("mme", "pgw"):
                server.put("/v1/acl/policy?token=root", {
                    "Name": shown, "Rules": f'node "gw" {{ policy = "read" }} service "{shown}" {{ policy = "read" }}'})
                token = server.put("/v1/acl/token?token=root", {"Policies": [{"Name": shown}]})["SecretID"]
                for agent in server, client:
                    agent.put("/v1/agent/token/default?token=root", {"Token": token})
                    self.assertTrue(eventually(lambda: agent.dig(f"a.{shown}.{EPC}", "NAPTR").data))
                    self.assertTrue(becomes(agent, "NXDOMAIN", f"{hidden}.{EPC}"))
            # The server's workers answer, but the client's control thread.
            for agent in server, client:
                self.assertTrue(is_limited(agent, "mme." + EPC))


if __name__ == "__main__":
    main()
