#!/usr/bin/env python3
"""`lictor capture` and `lictor top` on sockets; net/ captures on the other kinds of port."""
import json
import os
import signal
import socket
import struct
import subprocess
from contextlib import ExitStack

from capturing import Capture
from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, main

ESCAPE = "\x1b[2J.consul"


def query(name):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + labels + b"\0\0\1\0\1"


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=PATIENCE_S).stdout


def command(agent, name, *arguments):
    return [BINARY, name, f"-http-addr=127.0.0.1:{agent.http_port}", *arguments]


class Traffic(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = cls.enterClassContext(Agent({"leave_on_terminate": False, "services": [
            {"name": "web", "address": "10.0.0.7"}, {"name": "alias", "address": "web.service.consul"}]}))
        assert eventually(lambda: "10.0.0.7" in cls.agent.dig("alias.service.consul").data)

    def connect(self, kind=socket.SOCK_DGRAM):
        client = self.enterContext(socket.socket(type=kind))
        client.settimeout(PATIENCE_S)
        client.connect(("127.0.0.1", self.agent.dns_port))
        return client

    def ask(self, client, name):
        message = query(name)
        client.send(message if client.type == socket.SOCK_DGRAM else struct.pack(">H", len(message)) + message)
        client.recv(4096)

    def test_every_path_is_seen_in_every_format(self):
        pcapng, dnstap = (os.path.join(self.agent.folder, name) for name in ("x.pcapng", "x.dnstap"))
        captures = [self.enterContext(Capture(self.agent, "-count=6", *more))
                    for more in ([], ["udp or tcp", "-w", pcapng], ["-w", dnstap])]
        filtered = self.enterContext(Capture(self.agent, "-count=1", "name", "~", "2j and rcode = nxdomain"))
        udp, tcp = self.connect(), self.connect(socket.SOCK_STREAM)
        udp.send(b"abc")
        for client in (udp, tcp):
            self.ask(client, "WEB.service.consul")
            self.ask(client, "web.connect.consul" if client is udp else "alias.service.consul")
        self.ask(udp, ESCAPE)
        text = "\n".join(line for capture in captures for line in capture.finish())
        port = udp.getsockname()[1]
        for line in (rf"127.0.0.1:{port} \(3 bytes, no question\) -> DROPPED short",
                     rf"127.0.0.1:{port} web.service.consul A -> NOERROR 10.0.0.7 .* #0\)",
                     rf"127.0.0.1:{port} web.connect.consul A -> NXDOMAIN .*slow path\)",
                     r"web.service.consul A -> NOERROR 10.0.0.7 .*tcp\)", r"alias.* 10.0.0.7 .*tcp\)"):
            self.assertRegex(text, line)
        self.assertIn(r" \027\0912j.consul A -> NXDOMAIN", filtered.finish()[0])
        self.assertIn("6 captured, 0 lost", captures[1].summary)
        self.assertEqual(os.stat(pcapng).st_mode & 0o077, 0)

        read = output("tcpdump", "-nvv", "-r", pcapng)
        self.assertEqual((read.count("udp sum ok"), read.count("(correct)"), read.count("bad cksum")), (7, 4, 0), read)
        read = output("tcpdump", "-n", "-T", "domain", "-r", pcapng)
        self.assertRegex(read, rf"{port} > 127.0.0.1.{self.agent.dns_port}: .* A\? WEB.service.consul")
        read = output("dnstap-read", dnstap)
        self.assertEqual((read.count(" CR "), read.count(" TCP ")), (5, 4), read)
        self.assertIn(f"CQ 127.0.0.1:{port} -> 127.0.0.1:{self.agent.dns_port} UDP 36b WEB.service.consul/IN/A", read)

    def test_a_reader_that_stalls_loses_records_and_no_client_an_answer(self):
        udp, message = self.connect(), query("web.service.consul") + bytes(60000)
        with Capture(self.agent) as capture:
            capture.process.send_signal(signal.SIGSTOP)
            tcp = self.connect(socket.SOCK_STREAM)
            for _ in range(800):
                tcp.sendall(struct.pack(">H", len(message)) + message)
                self.assertTrue(tcp.recv(65535))
            self.ask(udp, "web.service.consul")
            capture.process.send_signal(signal.SIGCONT)

            def accounted():
                lines = os.pread(capture.output.fileno(), 1 << 20, 0).decode().split("\n")[:-1]
                return sum(int(line[1:].split()[0]) if line[0] == "(" else 1 for line in lines) == 801
            self.assertTrue(eventually(accounted))
            capture.process.send_signal(signal.SIGINT)
            capture.finish()
        self.assertRegex(capture.summary, r"[1-9]\d* lost")

    def test_an_older_file_is_replaced_and_becomes_private(self):
        path = self.agent.write("x.txt", "older\n" * 1000)
        os.chmod(path, 0o644)
        with Capture(self.agent, "-count=1", "-w", path) as capture:
            self.ask(self.connect(), "web.service.consul")
            capture.finish()
        self.assertEqual(os.stat(path).st_mode & 0o777, 0o600)
        self.assertRegex(output("cat", path), r"^.*web\.service\.consul.*$")

    def test_mistakes_are_refused(self):
        for arguments, text in ((["rcode = nx"], "\n    rcode = nx\n            ^\n"),
                                (["-w", "/dev/full"], "No space left"), (["-format=xml"], "pcapng")):
            result = subprocess.run(command(self.agent, "capture", *arguments), capture_output=True,
                                    text=True, timeout=PATIENCE_S)
            self.assertEqual(result.returncode, 1)
            self.assertIn(text, result.stderr)
        for path in ("capture?filter=(", "capture?sample=0", "top?duration=2m", "top?limit=101"):
            self.assertEqual(self.agent.get("/v1/lictor/" + path)[0], 400, path)

    def test_captures_are_limited_and_end_with_their_clients(self):
        def status():
            return self.agent.get("/v1/lictor/top?duration=100ms")[0]

        def begin(stack):
            client = stack.enter_context(socket.create_connection(("127.0.0.1", self.agent.http_port)))
            client.sendall(b"GET /v1/lictor/capture HTTP/1.1\r\nHost: x\r\n\r\n")
            return b" 200 " in client.recv(20)
        with ExitStack() as stack:
            for _ in range(8):
                self.assertTrue(eventually(lambda: begin(stack)))
            self.assertEqual(status(), 429)
        self.assertTrue(eventually(lambda: status() == 200))

    def test_top_ranks_names_and_clients(self):
        udp, tcp, seen = self.connect(), self.connect(socket.SOCK_STREAM), {}

        def ranked():
            tops = [subprocess.Popen(command(self.agent, "top", "-once", *more), stdout=subprocess.PIPE, text=True)
                    for more in ([], ["-format=json"])]
            while any(top.poll() is None for top in tops):
                for client, name in [(udp, "web.service.consul")] * 4 + [(tcp, ESCAPE)]:
                    self.ask(client, name)
            seen.update(json.loads(tops[1].communicate()[0]), text=tops[0].communicate()[0])
            return [row["Name"] for row in seen["Names"]] == ["web.service.consul", r"\027\0912j.consul"] and \
                seen["Total"]["Rcodes"].get("noerror", 0) > 0 and r"\027\0912j" in seen["text"]
        self.assertTrue(eventually(ranked), seen)
        self.assertEqual([(row["Name"], row["Share"]) for row in seen["Clients"]], [("127.0.0.1", 1)])
        self.assertEqual((seen["Raft"]["State"], seen["Gossip"]["Members"]), ("Leader", 1))
        self.assertGreater(seen["ResidentBytes"], 0)
        self.assertNotIn("\x1b", seen["text"])


class Rights(TestCase):
    def test_traffic_needs_the_agent_and_the_whole_catalog(self):
        agent = self.enterContext(Agent({"leave_on_terminate": False, "acl": {
            "enabled": True, "default_policy": "deny", "tokens": {"initial_management": "root"}}}))
        self.assertTrue(eventually(lambda: agent.get("/v1/acl/policies?token=root")[0] == 200))
        rules = ['agent "node1" { policy = "write" }'] + \
            [f'{kind}_prefix "" {{ policy = "read" }}' for kind in ("service", "node", "query")]
        policy = agent.put("/v1/acl/policy?token=root", {"Name": "p", "Rules": "\n".join(rules)})["ID"]
        token = agent.put("/v1/acl/token?token=root", {"Policies": [{"ID": policy}]})["SecretID"]
        capture = self.enterContext(Capture(agent, "-token", token))
        for fewer in [rules[:i] + rules[i + 1:] for i in range(4)] + \
                [rules + ['service "secret" { policy = "deny" }'], [rules[0].replace("write", "read")] + rules[1:]]:
            agent.put(f"/v1/acl/policy/{policy}?token=root", {"Name": "p", "Rules": "\n".join(fewer)})
            for path in ("top", "capture"):
                self.assertEqual(agent.get(f"/v1/lictor/{path}?token={token}")[0], 403, fewer)
        capture.finish(status=1)
        self.assertRegex(output(*command(agent, "top", "-once", "-token", token)),
                         r"(?s)WORKER.*No names and clients: .*agent:write")
        with Capture(agent, "-token=root") as last:
            agent.signal(signal.SIGTERM)
            last.finish(status=1)
        agent.wait()


if __name__ == "__main__":
    main()
