"""What a new user meets: typing errors, hidden results, and the settings in effect."""
import json
import subprocess
import tempfile
import uuid
from pathlib import Path

from lictor_e2e import BINARY, Agent, TestCase, eventually, main

HCL = """data_dir = "/d"
# ports { htp = 0 } in a comment
node_meta { htp = "a key of a map" }
ports {
  dns = 53
  htp = 8500
}
service_ttl { "*" = "5s" }
services = [
  { name = "a", prot = 1 },
  { name = "b"
    prot = 2
    check { intervall = "1s" } },
]
acl { datacenter = "dc2" }
ports.https = 8501
zzzzzz = 1
"""
HINTS = ["6: unknown key ports.htp; did you mean http?",
         "8: unknown key service_ttl; did you mean dns_config.service_ttl?",
         "10: unknown key services[0].prot; did you mean port?",
         "12: unknown key services[1].prot; did you mean port?",
         "13: unknown key services[1].check.intervall; did you mean interval?",
         "15: unknown key acl.datacenter; did you mean datacenter, outside of any block?",
         "16: unknown key ports.https; write a { b = 1 } for a.b = 1",
         "17: unknown key zzzzzz"]


def lictor(*arguments, **options):
    return subprocess.run([BINARY, *arguments], capture_output=True, text=True, timeout=60, check=False, **options)


class Mistakes(TestCase):
    def hints(self, name, content):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, name).write_bytes(content)
            said = lictor("validate", name, cwd=folder)
        self.assertEqual(said.returncode, 1)
        return [line.removeprefix(f"* {name}:") for line in said.stderr.splitlines() if line.startswith(f"* {name}:")]

    def test_a_mistyped_key_gets_its_line_and_the_nearest_key(self):
        for content in HCL.encode(), HCL.replace("\n", "\r\n").encode("utf-16"):
            self.assertCountEqual(self.hints("a.hcl", content), HINTS)

    def test_also_in_json(self):
        text = '{\n  "data_dir": "/d", // "bind_adr"\n  "Ports" : {"http": null,\n "dsn": 1},\n  "bind_adr": "::"\n}'
        self.assertCountEqual(self.hints("a.json", text.encode()), [
            "4: unknown key ports.dsn; did you mean dns?", "5: unknown key bind_adr; did you mean bind_addr?"])

    def test_a_mistyped_command_gets_the_nearest(self):
        for typed, meant in ("memebrs", "members"), ("kv gte", "kv get"), ("operator raft list", "operator raft list-peers"):
            said = lictor(*typed.split())
            self.assertNotEqual(said.returncode, 0)
            self.assertTrue(said.stderr.endswith(f"Did you mean `lictor {meant}`?\n"), said.stderr)
        self.assertNotIn("Did you mean", lictor("zzzzzz").stderr)

    def test_an_agent_without_settings_mentions_dev(self):
        self.assertIn("lictor agent -dev", lictor("agent").stderr)


class Running(TestCase):
    def test_a_list_says_that_rows_are_hidden(self):
        root, reader = str(uuid.uuid4()), str(uuid.uuid4())
        with Agent({"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": root}}}) as agent:
            def run(token, *arguments):
                words = 3 if arguments[0] == "acl" else 2
                return lictor(*arguments[:words], f"-http-addr=127.0.0.1:{agent.http_port}", f"-token={token}",
                              *arguments[words:])
            self.assertTrue(eventually(lambda: run(root, "kv", "put", "open", "1").returncode == 0))
            run(root, "kv", "put", "shut", "2")
            run(root, "acl", "policy", "create", "-name=open", '-rules=key "open" { policy = "read" }')
            run(root, "acl", "token", "create", "-policy-name=open", f"-secret={reader}")
            said = run(reader, "kv", "get", "-recurse")
            self.assertEqual((said.returncode, said.stdout), (0, "open:1\n"))
            self.assertIn("some results are left out", said.stderr)
            self.assertEqual(run(root, "kv", "get", "-recurse").stderr, "")

    def test_the_settings_in_effect_follow_a_reload_and_hold_no_secret(self):
        with Agent({"dns_config": {"service_ttl": {"web*": "1m"}}, "recursors": ["127.0.0.1:1"],
                    "encrypt": "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0c2U="}) as agent:
            shown = agent.get("/v1/agent/self")[1]["DebugConfig"]
            wanted = {"DNSServiceTTL": {"web*": "1m0s"}, "DNSRecursors": ["127.0.0.1:1"], "DNSUDPAnswerLimit": 3,
                      "DNSRecursorTimeout": "2s", "GossipLANProbeInterval": "1s", "KVMaxValueSize": 524288,
                      "HTTPAddrs": [f"tcp://127.0.0.1:{agent.http_port}"], "HTTPSPort": -1, "EncryptKey": "hidden",
                      "DNSSOA": {"Expire": 86400, "Minttl": 0, "Refresh": 3600, "Retry": 600},
                      "SessionTTLMin": "10s", "MaxQueryTime": "10m0s", "DisableRemoteExec": True}
            self.assertEqual({name: shown[name] for name in wanted}, wanted)
            self.assertNotIn("c2VjcmV0", json.dumps(shown))
            agent.write("agent.json", {**agent.config, "dns_config": {"node_ttl": "7s"}, "session_ttl_min": "1s"})
            agent.put("/v1/agent/reload")
            shown = agent.get("/v1/agent/self")[1]["DebugConfig"]
            self.assertEqual((shown["DNSNodeTTL"], shown["DNSServiceTTL"], shown["SessionTTLMin"]), ("7s", {}, "10s"))


if __name__ == "__main__":
    main()
