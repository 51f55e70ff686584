"""Data folders of each format (raft/README.md) open whole. Their secrets and keys were made for this test alone.

A stored sample is never replaced. For a new format, `test_data_folder.py record PATH` writes PATH.tar.gz and PATH.json.
"""
import glob
import json
import os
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
