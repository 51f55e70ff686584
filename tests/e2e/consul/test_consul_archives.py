#!/usr/bin/env python3
"""Archives both ways. An archive of Consul's, live or from stored/, is restored here and written
again in its format; whoever restores either must show what that Consul showed. The keys and
secrets in the stored archive were made for this test alone."""
import gzip
import hashlib
import http.client
import io
import json
import os
import subprocess
import tarfile

from consul_peer import CONSUL, RECORDS, STORED, Consul, needs_consul, pack, unpacker
from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, main

ARCHIVE = os.path.join(STORED, "consul-1.16.snap")
ANSWERS = os.path.join(STORED, "consul-1.16.snap.json")
ROOT, APP = "root", "7c1b8e0e-2f0a-4b0c-9d55-6a1f6a0b0a01"
SECURED = {"leave_on_terminate": False, "acl": {
    "enabled": True, "default_policy": "deny",
    "tokens": {"initial_management": ROOT, "default": ROOT}}}
PUBLIC_KEY = """-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEIsYLqrfRW/1o+LzvlAGoP9nC6TaB
3RiA61ANizPoCV7vaJ5E4ddsReiRU++CpYC3zXV6es+LGIagegZx0gGTdA==
-----END PUBLIC KEY-----
"""
PATHS = ("kv/?recurse", "session/list", "query", "health/service/web", "health/connect/web",
         "operator/autopilot/configuration", "config/service-defaults", "config/service-resolver",
         "config/proxy-defaults", "connect/intentions", "connect/ca/roots",
         "connect/ca/configuration", "acl/policy/name/app", "acl/roles", "acl/auth-method/jwt",
         "acl/binding-rules", f"acl/token/self?token={APP}")


def fill(agent):
    node = {"Node": "n", "Address": "10.0.0.1", "NodeMeta": {"rack": "7"}}
    assert eventually(lambda: agent.get("/v1/agent/connect/ca/leaf/first")[0] == 200)
    agent.put("/v1/catalog/register", {
        **node, "Service": {"Service": "web", "Port": 80, "Tags": ["v1"], "Meta": {"a": "b"}},
        "Check": {"Name": "up", "ServiceID": "web", "Status": "passing",
                  "Definition": {"HTTP": "http://10.0.0.1/", "Interval": "10s"}}})
    agent.put("/v1/catalog/register", {**node, "Service": {
        "Kind": "connect-proxy", "Service": "web-proxy", "Port": 81,
        "Proxy": {"DestinationServiceName": "web",
                  "Upstreams": [{"DestinationName": "db", "LocalBindPort": 9191}]}}})
    session = agent.put("/v1/session/create", {"Node": "n", "NodeChecks": ["up"]})["ID"]
    agent.request("POST", "/v1/query", {"Name": "q", "Service": {"Service": "web"}})
    for path, body in (
            (f"kv/lock?acquire={session}&flags={2**64 - 1}", "held"), ("kv/empty", None),
            ("operator/autopilot/configuration", {"CleanupDeadServers": False}),
            ("config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"n": 1, "t": "x"}}),
            ("config", {"Kind": "service-defaults", "Name": "db", "Protocol": "http"}),
            ("config", {"Kind": "service-resolver", "Name": "db", "ConnectTimeout": "3s"}),
            ("connect/intentions/exact?source=web&destination=db", {"Action": "allow"}),
            ("connect/ca/configuration", {"Provider": "consul", "Config": {
                "PrivateKeyType": "ec", "PrivateKeyBits": 384, "IntermediateCertTTL": "8760h",
                "RootCertTTL": "876000h"}}),
            ("acl/policy", {"Name": "app", "Rules": 'key "lock" { policy = "read" }'}),
            ("acl/role", {"Name": "app", "Policies": [{"Name": "app"}]}),
            ("acl/token", {"SecretID": APP, "Roles": [{"Name": "app"}],
                           "ServiceIdentities": [{"ServiceName": "web"}]}),
            ("acl/auth-method", {"Name": "jwt", "Type": "jwt", "MaxTokenTTL": "5m",
                                 "Config": {"JWTValidationPubKeys": [PUBLIC_KEY]}}),
            ("acl/binding-rule", {"AuthMethod": "jwt", "BindType": "role", "BindName": "app"})):
        agent.put("/v1/" + path, body)


def transfer(agent, method, query="", body=None):
    link = http.client.HTTPConnection("127.0.0.1", agent.http_port, timeout=PATIENCE_S)
    link.request(method, "/v1/snapshot" + query, body)
    with link.getresponse() as response:
        answer = response.status, response.read(), response.getheader("X-Lictor-Left-Out", "")
    link.close()
    return answer


def essence(value, indexes=True):
    """Without what the programs need not show alike: empty members, hashes, nanoseconds, and
    retired roots, which go with time."""
    if isinstance(value, list):
        return [essence(item, indexes) for item in value
                if not (isinstance(item, dict) and item.get("Active") is False)]
    if not isinstance(value, dict):
        return value
    return {key: kept for key, item in value.items()
            if key not in ("Hash", "RotatedOutAt")
            and (kept := essence(item, indexes)) and (indexes or not key.endswith("Index"))}


def answers(agent):
    # The authority is one document here, and has its indexes.
    return {path: essence(agent.get("/v1/" + path)[1], "/ca/" not in path) for path in PATHS}


def member(archive, name):
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        return tar.extractfile(name).read()


def records(archive, kind):
    stream = unpacker()
    stream.feed(member(archive, "state.bin"))
    values = list(stream)
    return [value for found, value in zip(values[1::2], values[2::2]) if found == kind]


def repacked(archive, more=b"", **changes):
    state = member(archive, "state.bin") + more
    meta = {**json.loads(member(archive, "meta.json")), "Size": len(state), **changes}
    files = {"meta.json": json.dumps(meta).encode(), "state.bin": state}
    files["SHA256SUMS"] = "".join(f"{hashlib.sha256(data).hexdigest()}  {name}\n"
                                  for name, data in files.items()).encode()
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))
        end = tar.offset + 2 * tarfile.BLOCKSIZE  # no padding may follow
    return gzip.compress(out.getvalue()[:end])


class Archives(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = cls.enterClassContext(Agent(SECURED))
        if CONSUL:
            with Consul(SECURED) as consul:
                assert eventually(lambda: 'stopped routine: routine="virtual IP' in consul.log())
                fill(consul)
                cls.archive, cls.shown = transfer(consul, "GET")[1], answers(consul)
        else:
            with open(ARCHIVE, "rb") as archive, open(ANSWERS, encoding="ascii") as shown:
                cls.archive, cls.shown = archive.read(), json.load(shown)
        if RECORDS:
            with open(ARCHIVE, "wb") as archive, open(ANSWERS, "w", encoding="ascii") as shown:
                archive.write(cls.archive)
                json.dump(cls.shown, shown, indent=1)

    def restore(self, agent, archive):
        self.assertTrue(eventually(lambda: agent.get("/v1/acl/token/self")[0] == 200))
        # A Consul that is still making its authority would write it over the restored one.
        self.assertTrue(eventually(lambda: "CERTIFICATE" in str(agent.get("/v1/connect/ca/roots"))))
        status, text, left_out = transfer(agent, "PUT", body=archive)
        self.assertEqual(status, 200, text)
        return left_out

    def save(self, agent):
        path = os.path.join(agent.folder, "back.snap")
        subprocess.run([BINARY, "snapshot", "save", "-consul",
                        f"-http-addr=127.0.0.1:{agent.http_port}", path], check=True)
        with open(path, "rb") as file:
            return file.read()

    def assertWorks(self, agent, shown):
        for path, value in answers(agent).items():
            with self.subTest(path):
                self.assertEqual(value, shown[path])
        self.assertEqual(agent.get(f"/v1/kv/lock?token={APP}")[0], 200)
        self.assertEqual(agent.get(f"/v1/kv/empty?token={APP}")[0], 403)
        self.assertEqual(agent.request("PUT", "/v1/acl/bootstrap")[0], 403)
        self.assertEqual(agent.dig_until(["240.0.0.2"], "db.virtual.consul").data, ["240.0.0.2"])
        leaf = f"/v1/agent/connect/ca/leaf/s{os.urandom(4).hex()}"
        self.assertTrue(eventually(lambda: agent.get(leaf)[0] == 200), agent.get(leaf))

    def check_round_trip(self, kind):
        self.assertEqual(self.restore(self.agent, self.archive), "")
        self.assertWorks(self.agent, self.shown)
        back = self.save(self.agent)
        for number in 2, 3, 7, 9, 13, 15, 25, 32:
            self.assertCountEqual(*(essence(records(a, number), number < 13) for a in (back, self.archive)))
        self.assertIn(essence(records(back, 14), False)[0], essence(records(self.archive, 14), False))
        with kind(SECURED) as other:
            self.restore(other, back)
            self.assertWorks(other, self.shown)

    def test_consul_s_state_comes_and_is_written_again(self):
        self.check_round_trip(Agent)

    @needs_consul
    def test_consul_s_state_comes_and_goes_back(self):
        self.check_round_trip(Consul)

    def check_own_state(self, kind):
        with Agent(SECURED) as agent, kind(SECURED) as consul:
            fill(agent)
            self.restore(consul, self.save(agent))
            self.assertWorks(consul, answers(agent))

    def test_a_state_made_here_survives_consul_s_format(self):
        self.check_own_state(Agent)

    @needs_consul
    def test_a_state_made_here_works_in_consul(self):
        self.check_own_state(Consul)

    def test_a_peer_s_services_are_left_out(self):
        imported = {"Node": "p", "Address": "10.0.0.2", "PeerName": "peer",
                    "Service": {"ID": "web", "Service": "web", "PeerName": "peer"}}
        archive = repacked(self.archive, b"\0" + pack(imported))
        self.assertEqual(self.restore(self.agent, archive), "Register 1")
        self.assertEqual(len(self.agent.get("/v1/catalog/service/web")[1]), 1)

    def test_zero_and_empty_values_of_users_are_kept(self):
        meta, config = {"flag": ""}, {"timeout_ms": 0, "on": False, "list": [0, 1], "map": {}}
        row = {"Node": "z", "Address": "10.0.0.3", "NodeMeta": meta, "Service": {
            "Kind": "connect-proxy", "ID": "z", "Service": "z", "Port": 1, "Meta": meta,
            "Proxy": {"DestinationServiceName": "web", "Config": config}}}
        self.restore(self.agent, repacked(self.archive, b"\0" + pack(row)))
        found, = self.agent.get("/v1/catalog/service/z")[1]
        self.assertEqual((found["NodeMeta"], found["ServiceMeta"], found["ServiceProxy"]["Config"]),
                         (meta, meta, config))

    def test_bad_input_changes_nothing(self):
        self.restore(self.agent, self.archive)
        self.agent.put("/v1/kv/mark", 1)
        for archive, text in ((repacked(self.archive, Version=7), b"unsupported snapshot version 7"),
                              (repacked(self.archive, b"\x11\x81"), b"damaged: record of type 17"),
                              (self.archive[:-99], b"failed to read snapshot file")):
            status, answer, _left_out = transfer(self.agent, "PUT", body=archive)
            self.assertEqual((status, text in answer), (500, True), answer)
        self.assertEqual(transfer(self.agent, "GET", "?format=zip")[0], 400)
        self.assertEqual(self.agent.get("/v1/kv/mark?raw"), (200, 1))


if __name__ == "__main__":
    main()
