"""Data folders of each format (docs/internals/formats.md) open whole. Their secrets and keys were made for this test alone.

A stored sample is never replaced. For a new format, `test_data_folder.py record PATH` writes PATH.tar.gz and PATH.json.
"""
import contextlib
import glob
import hashlib
import http.client
import json
import os
import signal
import socket
import struct
import subprocess
import sys

import lictor_e2e as e2e
from consul_peer import STORED
from test_tokens import ROOT, ask, put

# No token is configured: all must come from the folder.
ACL = {"enabled": True, "default_policy": "deny", "enable_token_persistence": True}
PATHS = ("acl/tokens", "acl/policies", "acl/policy/name/snapshot", "acl/policy/name/log", "acl/roles", "kv/?recurse",
         "config/service-defaults", "connect/ca/roots", "connect/ca/configuration", "agent/services")


def fill(agent, name):
    """Writes one object of each kind, and returns the token's secret."""
    put(agent, "acl/policy", {"Name": name, "Rules": f'key "{name}" {{ policy = "read" }}'})
    put(agent, "acl/role", {"Name": name, "Policies": [{"Name": name}]})
    put(agent, "config", {"Kind": "service-defaults", "Name": name, "Protocol": "http"})
    put(agent, f"kv/{name}", name)
    return put(agent, "acl/token", {"Roles": [{"Name": name}], "ServiceIdentities": [{"ServiceName": name}]})["SecretID"]


def record(path):
    agent = e2e.Agent({"acl": ACL, "raft_snapshot_threshold": 40, "raft_snapshot_interval": "100ms",
                       "raft_trailing_logs": 1}).start()
    folder = agent.config["data_dir"]
    put(agent, "acl/bootstrap", {"BootstrapSecret": ROOT})
    assert e2e.eventually(lambda: ask(agent, "GET", "agent/connect/ca/leaf/web")[0] == 200)
    secrets, doomed = {"snapshot": fill(agent, "snapshot")}, put(agent, "acl/token", {})
    assert e2e.eventually(lambda: put(agent, "kv/filler", 0) and glob.glob(f"{folder}/raft/snapshots/*.snapshot"))
    secrets["log"] = fill(agent, "log")
    ask(agent, "DELETE", f"acl/token/{doomed['AccessorID']}")
    node = put(agent, "acl/token", {"NodeIdentities": [{"NodeName": "node1", "Datacenter": "dc1"}]})
    put(agent, "agent/token/agent", {"Token": node["SecretID"]})
    assert ask(agent, "PUT", "agent/service/register", {"Name": "log", "Port": 80}, secrets["log"])[0] == 200
    # Only the service's saved token can put it back.
    put(agent, "catalog/deregister", {"Node": "node1", "ServiceID": "log"})
    with open(path + ".json", "w", encoding="utf-8") as file:
        json.dump({"secrets": secrets, "answers": {p: ask(agent, "GET", p)[1] for p in PATHS}}, file, indent=1)
    pack(agent, path)


def pack(agent, path):
    agent.kill()
    for segment in glob.glob(f"{agent.config['data_dir']}/raft/log/*.wal"):
        subprocess.run(["cp", "--sparse=always", segment, segment + ".sparse"], check=True)
        os.replace(segment + ".sparse", segment)
    # Gossip's files name ports that other tests may use.
    subprocess.run(["tar", "-cSzf", path + ".tar.gz", "--exclude=serf", "--exclude=*.spare", "--numeric-owner",
                    "-C", agent.folder, "data"], check=True)
    agent.clean()


def as_in_0_1_0(value):
    """An answer without indexes, order, and the members that Consul 1.16 always adds."""
    added = [("PeerName", ""), ("ServiceLocality", None), ("Peer", ""), ("SamenessGroup", ""), ("Targets", None),
             ("consul-network-segment", ""), ("consul-version", "1.16.4")]
    if isinstance(value, dict):
        return {key: as_in_0_1_0(item) for key, item in sorted(value.items())
                if key not in ("CreateIndex", "ModifyIndex") and (key, item) not in added}
    return sorted(map(as_in_0_1_0, value), key=json.dumps) if isinstance(value, list) else value


def holds(now, was):
    """Whether an answer has all that an earlier one had: objects may gain members, lists keep their rows in any order."""
    if isinstance(was, dict) and isinstance(now, dict):
        # A server writes its own node and service anew when it starts.
        own = was.get("Node") == "old" and "Address" in was or was.get("Service") == "consul"
        return all(key in now and (own and key in ("CreateIndex", "ModifyIndex") or holds(now[key], item))
                   for key, item in was.items())
    if isinstance(was, list) and isinstance(now, list):
        return len(was) == len(now) and all(any(holds(other, row) for other in now) for row in was)
    return type(was) is type(now) and was == now


class FolderInUse(e2e.TestCase):
    """Format 2 with logins, locks, queries, heartbeat grants and a certificate authority. Its answers name default ports."""
    ADDRESS = "127.0.15.92"

    def ask(self, method, path, body=None, token=None):
        with contextlib.closing(http.client.HTTPConnection(self.ADDRESS, 8500, timeout=e2e.PATIENCE_S)) as connection:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"X-Consul-Token": self.stored["root"] if token is None else token})
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        try:
            return response.status, json.loads(text)
        except ValueError:
            return response.status, text

    def assertAnswers(self):
        for path, was in self.stored["answers"].items():
            self.assertTrue(e2e.eventually(lambda: holds(self.ask("GET", path)[1], was)), f"{path}: {self.ask('GET', path)}")
            if isinstance(was, dict) and path.endswith(("/services", "/checks")):  # here members are rows
                self.assertEqual(self.ask("GET", path)[1].keys(), was.keys())

    def assertRights(self, agent, name, secrets):
        def read(key, token):
            return self.ask("GET", f"/v1/kv/{name}/{key}", token=token)[0]
        self.assertEqual([read("txn", secrets["reader"]), read("binary", secrets["reader"]), read("txn", secrets["revoked"]),
                          read("txn", "")], [200, 403, 403, 403])
        login = self.ask("POST", "/v1/acl/login", {"AuthMethod": name, "BearerToken": self.stored["jwt"]}, "")[1]
        self.assertEqual(read("txn", login["SecretID"]), 200)
        self.assertEqual(agent.dig(f"{name}-best.query.consul", server=self.ADDRESS).data, ["192.0.2.1", "192.0.2.4"])
        # Locks end with their session's check.
        self.ask("PUT", "/v1/catalog/deregister", {"Node": name + "0", "CheckID": "c0"})
        self.assertNotIn("Session", self.ask("GET", f"/v1/kv/{name}/lock0")[1][0])
        self.assertEqual(read("lock1", None), 404)

    def assertGrants(self):
        grant = self.stored["grants"]["check"]
        self.ask("PUT", "/v1/agent/check/fail/db-alive")
        sequence = self.ask("PUT", "/v1/agent/check/beat/db-alive")[1]["Sequence"]
        head = struct.pack("!4sIIBBxxQ", b"LB\1\1", grant["Slot"], grant["Generation"], 1, 0, sequence + 1)
        with socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.sendto(head + hashlib.blake2s(head, key=bytes.fromhex(grant["Key"]), digest_size=16).digest(),
                       (grant["Address"], grant["Port"]))
        self.assertTrue(e2e.eventually(lambda: self.ask("GET", "/v1/agent/checks")[1]["db-alive"]["Status"] == "passing"))
        self.assertEqual(self.ask("PUT", "/v1/agent/beat/host/box", {"Checks": ["node-ttl"]})[1]["Key"],
                         self.stored["grants"]["host"]["Key"])

    def test_all_is_honoured_also_from_a_snapshot_of_this_release(self):
        def snapshots():
            return set(glob.glob(f"{agent.folder}/data/raft/snapshots/*.snapshot"))
        agent = e2e.Agent({"node_name": "old", "bind_addr": self.ADDRESS, "client_addr": self.ADDRESS, "ports": {},
                           "server_rejoin_age_max": "876000h", "leave_on_terminate": False,
                           "raft_snapshot_threshold": 1, "raft_snapshot_interval": "1s"})
        subprocess.run(["tar", "-xf", os.path.join(STORED, "data-format-2-in-use.tar.gz"), "--no-same-owner",
                        "-C", agent.folder], check=True)
        with open(os.path.join(agent.folder, "expected.json"), encoding="utf-8") as file:
            self.stored = json.load(file)
        agent.args, agent.dns_port, before = self.stored["flags"], 8600, snapshots()
        agent.get = lambda path: self.ask("GET", path)
        with agent:
            self.assertAnswers()
            self.assertTrue(e2e.eventually(lambda: snapshots() - before))
            agent.signal(signal.SIGTERM)
            agent.wait()
            agent.start()
            self.assertAnswers()
            for name, secrets in self.stored["tokens"].items():
                self.assertRights(agent, name, secrets)
            self.assertGrants()
            root = next(root for root in self.stored["answers"]["/v1/connect/ca/roots"]["Roots"] if root["Active"])
            leaf = self.ask("GET", "/v1/agent/connect/ca/leaf/db")[1]["CertPEM"]
            subprocess.run(["openssl", "verify", "-no_check_time", "-CAfile", agent.write("root.pem", root["RootCert"]),
                            agent.write("leaf.pem", leaf)], check=True)


class DataFolder(e2e.TestCase):
    def test_format_1_opens_whole(self):
        agent = e2e.Agent({"node_name": "old", "bind_addr": "127.0.15.91"})
        subprocess.run(["tar", "-xf", os.path.join(STORED, "data-format-1.tar.gz"), "--no-same-owner",
                        "-C", agent.folder], check=True)
        with agent, open(os.path.join(agent.folder, "expected.json"), encoding="utf-8") as file:
            for path, answer in as_in_0_1_0(json.load(file)).items():
                e2e.eventually(lambda: as_in_0_1_0(agent.get(path)[1]) == answer)
                self.assertEqual(as_in_0_1_0(agent.get(path)[1]), answer, path)

    def test_times_of_checks_are_read_from_snapshot_and_log(self):
        def times():
            return {check["CheckID"]: check.get("Since") for check in agent.get("/v1/lictor/node/n")[1]["Checks"]}
        agent = e2e.Agent({"server_rejoin_age_max": "876000h", "leave_on_terminate": False})
        subprocess.run(["tar", "-xf", os.path.join(STORED, "data-format-1-times.tar.gz"), "--no-same-owner",
                        "-C", agent.folder], check=True)
        with agent:
            e2e.eventually(lambda: len(times()) == 3)
            self.assertEqual(times(), {"register": 1798196371096, "snapshot": 1798196370116, "txn": 1798196371108})

    def test_format_2_opens_whole(self):
        path = os.path.join(STORED, "data-format-2")
        with open(path + ".json", encoding="utf-8") as file:
            stored = json.load(file)
        agent = e2e.Agent({"acl": ACL, "node_meta": {"opened": "again"}, "server_rejoin_age_max": "876000h"})
        subprocess.run(["tar", "-xf", path + ".tar.gz", "--no-same-owner", "-C", agent.folder], check=True)
        with agent:
            self.assertTrue(e2e.eventually(lambda: ask(agent, "GET", "acl/roles")[0] == 200), agent.log())
            for question, answer in stored["answers"].items():
                self.assertEqual(ask(agent, "GET", question), (200, answer), question)
            for name, secret in stored["secrets"].items():
                self.assertEqual(ask(agent, "GET", f"kv/{name}?raw", token=secret), (200, name))
                self.assertEqual(ask(agent, "GET", "kv/filler", token=secret)[0], 403)
            self.assertIn("no longer allowed", ask(agent, "PUT", "acl/bootstrap")[1])
            # These need the CA's key, the agent's token and the service's token.
            self.assertTrue(e2e.eventually(lambda: ask(agent, "GET", "agent/connect/ca/leaf/web")[0] == 200))
            self.assertTrue(e2e.eventually(lambda: ask(agent, "GET", "catalog/service/log?node-meta=opened:again")[1]),
                            agent.log())


if __name__ == "__main__":
    if sys.argv[1:2] == ["record"]:
        record(sys.argv[2])
    else:
        e2e.main()
