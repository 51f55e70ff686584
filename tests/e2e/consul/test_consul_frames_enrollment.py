#!/usr/bin/env python3
"""auto_encrypt and auto_config from recordings: a client of ours at Consul's server, and Consul's client at a server of ours."""
import base64
import json
import os
import ssl
import subprocess

from certificates import CA, SERVER, Certificate
from consul_peer import RECORDS, Consul
from consul_recording import openssl
from consul_replay import ACL, KEY, KEYED, ROOT, OurServer, Replay, TheirServer, client, new_key
from lictor_e2e import PATIENCE_S, Agent, eventually, free_port, main

TRUST = {"defaults": {"ca_file": CA.cert, "verify_outgoing": True}, "internal_rpc": {"verify_server_hostname": True}}
SERVING = {"auto_encrypt": {"allow_tls": True}, **KEYED}
YEAR_2200 = 7258118400


def introductions():
    """A public key, and JWTs that it verifies: the node's own, another node's, and one for another audience."""
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    def jwt(node, audience):
        claims = {"sub": node, "aud": audience, "nbf": 1, "exp": YEAR_2200}
        signed = b".".join(encode(json.dumps(part).encode()) for part in ({"alg": "RS256"}, claims))
        signature = subprocess.run(["openssl", "dgst", "-sha256", "-sign", key], input=signed, capture_output=True, check=True)
        return (signed + b"." + encode(signature.stdout)).decode()
    key = Certificate("issuer", key=("rsa:2048",)).key
    return {"key": openssl("rsa", "-in", key, "-pubout", given=""),
            "own": jwt("edge", "agents"), "node": jwt("other", "agents"), "audience": jwt("edge", "people")}


def authorization(key):
    return {"authorization": {"enabled": True, "static": {
        "jwt_validation_pub_keys": [key], "bound_audiences": ["agents"], "claim_mappings": {"sub": "node"},
        "claim_assertions": ['value.node == "${node}"']}}}


class Scenarios(Replay):
    def newcomer(self, **config):
        agent = self.CLIENT(client(tls=TRUST, connect={"test_ca_leaf_root_change_spread": "1ms"}, **config))
        agent.config["ports"].update(server=self.port, https=free_port())
        os.mkdir(agent.config["data_dir"])  # Consul does not make it for auto_config
        return agent

    def is_refused(self, agent, why):
        self.step()
        self.addCleanup(agent.clean)
        self.addCleanup(agent.kill)
        agent.is_ready = lambda: True
        self.assertLogged(why, agent.start())
        agent.kill()

    def is_enrolled(self, agent):
        """The server port takes no call without a certificate."""
        self.step()
        self.start_alone(agent)
        self.introduce()
        self.comes_to(200, "acl/token/self?token=" + ROOT)
        self.assertEqual(self.ask("GET", "connect/ca/configuration?token=" + ROOT)["Provider"], "consul")

    def renews(self):
        def shown():
            return ssl.get_server_certificate(("127.0.0.1", self.agent.config["ports"]["https"]), timeout=PATIENCE_S)

        def active_root():
            return next(root["RootCert"] for root in self.live_server().get("/v1/connect/ca/roots")[1]["Roots"] if root["Active"])
        before, key = shown(), self.recording.note("next key", new_key)
        self.ask("PUT", "connect/ca/configuration?token=" + ROOT, {
            "Provider": "consul", "Config": {"PrivateKey": key, "RootCertTTL": "876000h"}})
        root = self.recording.note("next authority", lambda: {"CAkey": key, "CA": active_root()})["CA"]
        self.tls.load_verify_locations(cadata=root)
        self.assertTrue(eventually(lambda: shown() != before, pause_s=0.1))
        self.assertEqual(openssl("x509", "-noout", "-issuer_hash", given=shown()),
                         openssl("x509", "-noout", "-subject_hash", given=root))

    def auto_encrypt(self):
        def with_token(token):
            return self.newcomer(auto_encrypt={"tls": True, "dns_san": ["a.example"]},
                                 retry_join=[f"127.0.0.1:{self.gossip_port}"],
                                 acl={"enabled": True, "tokens": {"agent": token, "agent_recovery": "recovery"}})
        self.is_refused(with_token("anonymous"), "lacks permission 'node:write'")
        self.is_enrolled(with_token(ROOT))
        self.renews()

    def auto_config(self):
        def with_jwt(name):
            return self.newcomer(acl={"tokens": {"agent_recovery": "recovery"}}, auto_config={
                "enabled": True, "intro_token": self.jwts[name], "server_addresses": [f"127.0.0.1:{self.port}"]})
        self.is_refused(with_jwt("node"), "Failed JWT claim assertion")
        self.is_refused(with_jwt("audience"), "Failed JWT authorization")
        self.is_enrolled(with_jwt("own"))
        self.ask("GET", "agent/self", status=403)
        with open(self.agent.folder + "/data/serf/local.keyring", encoding="ascii") as file:
            self.assertEqual(json.load(file), [KEY])
        self.has_called("Catalog.Register", '"edge"')
        self.renews()


class OurAgents(Scenarios, TheirServer):
    CLIENT = Agent

    def live_server(self):
        return self.consul

    def test_auto_encrypt(self):
        self.serve("auto-encrypt", SERVER, acl=ACL, **SERVING)
        self.play(self.auto_encrypt)

    def test_auto_config(self):
        made = RECORDS and introductions()
        self.serve("auto-config", SERVER, acl=ACL, auto_config=RECORDS and authorization(made["key"]), **SERVING)
        self.jwts = self.recording.note("introductions", lambda: made)
        self.play(self.auto_config)
        self.assertLogged("ACL Enabled: true", self.agent)


class TheirAgents(Scenarios, OurServer):
    CLIENT = Consul

    def live_server(self):
        return self.server

    def has_called(self, method, *_texts):
        self.assertTrue(eventually(lambda: any(line.get("method") == method for line in self.recording.lines)))

    def test_auto_encrypt(self):
        self.prepare("auto-encrypt", SERVER, acl=ACL, **SERVING)
        self.serve_apart()
        self.play(self.auto_encrypt)

    def test_auto_config(self):
        self.prepare("auto-config", SERVER, acl=ACL, **SERVING)
        self.jwts = self.recording.note("introductions", introductions)
        self.server.config["auto_config"] = authorization(self.jwts["key"])
        self.serve_apart()
        self.play(self.auto_config)


if __name__ == "__main__":
    main()
