#!/usr/bin/env python3
"""What SECURITY.md promises about web pages and secrets."""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import tarfile
import urllib.parse
import uuid

import certificates
from identity_providers import Key
from lictor_e2e import BINARY, DIES_WITH_TEST, PATIENCE_S, Agent, TestCase, eventually, free_port, main
from test_tokens import ROOT, TokenCase, ask, put

E2E = pathlib.Path(__file__).resolve().parents[1]
MARKUP = '"><img src=x onerror=alert(1)>'
FOREIGN, FRIEND = "http://foreign.test", "https://dashboard.test"


def send(agent, method, path, headers, body=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", agent.http_port, timeout=PATIENCE_S)) as link:
        link.request(method, path, body, headers)
        response = link.getresponse()
        return response.status, response.read().decode(), response.headers


class Document(TestCase):
    def test_the_tests_that_it_names_exist(self):
        named = re.findall(r"`(\w+): (\w+)`", (E2E.parents[1] / "SECURITY.md").read_text())
        self.assertTrue(named)
        for file, name in named:
            self.assertTrue(f"def test_{name}(" in "".join(path.read_text() for path in E2E.glob(f"*/test_{file}.py")), name)


class WebPages(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.plain = cls.enterClassContext(Agent({"leave_on_terminate": False}))
        cls.named = cls.enterClassContext(Agent({"leave_on_terminate": False, "http_config": {
            "allowed_hosts": ["registry.test"], "response_headers": {"Access-Control-Allow-Origin": FRIEND}}}))

    def test_another_origin_cannot_write_or_read(self):
        for agent, headers, status in (
                (self.plain, {"Origin": FOREIGN, "Content-Type": "text/plain; application/json"}, 403),
                (self.plain, {"Origin": "null"}, 403),
                (self.plain, {"Origin": "http://127.0.0.1"}, 403),
                (self.plain, {"Origin": FRIEND, "Sec-Fetch-Site": "same-site"}, 403),
                (self.named, {"Origin": FOREIGN}, 403),
                (self.named, {"Origin": FRIEND, "Sec-Fetch-Site": "cross-site"}, 200),
                (self.plain, {}, 200),
                (self.plain, {"Origin": f"http://127.0.0.1:{self.plain.http_port}"}, 200),
                # Through proxies that rewrite Host, or answer the preflight themselves.
                (self.plain, {"Origin": FRIEND, "Sec-Fetch-Site": "same-origin"}, 200),
                (self.plain, {"Origin": FRIEND, "Content-Type": "application/json; charset=utf-8"}, 200)):
            before = len(agent.get("/v1/query")[1])
            query = json.dumps({"Name": f"q{before}", "Service": {"Service": "a"}})
            self.assertEqual(send(agent, "POST", "/v1/query", headers, query)[0], status, headers)
            self.assertEqual(len(agent.get("/v1/query")[1]) - before, status == 200)
        for method in ("OPTIONS", "GET"):
            headers = send(self.plain, method, "/v1/kv/a", {"Origin": FOREIGN, "Access-Control-Request-Method": "PUT"})[2]
            self.assertNotIn("access-control", str(headers).lower())

    def test_a_rebound_name_is_refused(self):
        self.named.put("/v1/kv/a")
        # The first requests also make the agent keep the answer.
        for host in ("127.0.0.1:8500", "[::1]:8500", "localhost", "Registry.test:8500"):
            self.assertEqual(send(self.named, "GET", "/v1/kv/a", {"Host": host})[0], 200, host)
        for host in ("foreign.test", "registry", "registry.test.foreign.test", "127.0.0.1.foreign.test:8500"):
            for method in ("GET", "PUT"):
                self.assertEqual(send(self.named, method, "/v1/kv/a", {"Host": host})[0], 403, host)
            self.assertEqual(send(self.plain, "PUT", "/v1/kv/a", {"Host": host})[0], 200)

    def test_no_answer_carries_markup_as_html(self):
        name = urllib.parse.quote(MARKUP)
        self.plain.put(f"/v1/kv/{name}", MARKUP)
        for path in (f"/v1/kv/{name}", f"/v1/kv/{name}?raw", f"/v1/agent/service/{name}", f"/v1//{name}", f"/{name}",
                     f"/v1/agent/health/service/name/{name}?format=text", "/v1//?<img>"):
            _, text, headers = send(self.plain, "GET", path, {"Accept": "text/html"})
            if "<img" in text:
                self.assertRegex(headers["Content-Type"], "^(text/plain|application/json)", path)


class Secured(TokenCase):
    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(os.umask, os.umask(0))
        cls.secrets = {"management": ROOT, "gossip": base64.b64encode(os.urandom(32)).decode()}
        common = {"encrypt": cls.secrets["gossip"], "ui_config": {"enabled": True},
                  "dataplane": {"limits": {"cookie_secrets": [cls.secret("cookie", os.urandom(16).hex())]}},
                  "limits": certificates.PATIENT,
                  "acl": {"enable_token_persistence": True, "tokens": {
                      "initial_management": ROOT, "agent": ROOT, "agent_recovery": cls.secret("recovery")}}}
        cls.server = cls.start("server", tls=certificates.SERVER.strict(), raft_snapshot_threshold=16,
                               raft_snapshot_interval="1s", **common)
        cls.client = cls.start("client", cls.server, server=False, tls=certificates.CLIENT.strict(), **common)

    @classmethod
    def secret(cls, name, value=None):
        return cls.secrets.setdefault(name, value or str(uuid.uuid4()))

    def test_the_page_may_run_no_script_but_its_own(self):
        status, _page, headers = self.client.request("GET", "/ui/")
        self.assertEqual(status, 200)
        for rule in ("default-src 'none'", "script-src 'self'", "connect-src 'self'", "frame-ancestors 'none'",
                     "require-trusted-types-for 'script'", "trusted-types 'none'"):
            self.assertIn(rule, headers["Content-Security-Policy"].split("; "))

    def use_keys(self):
        signer, authority = Key(self.server.folder, "signer"), Key(self.server.folder, "authority")
        for path in (certificates.SERVER.key, certificates.CLIENT.key, authority.path):
            self.secret(path, pathlib.Path(path).read_text().splitlines()[2])
        pem = pathlib.Path(authority.path).read_text()
        for key, works in ((pem, True), (pem[:-40], False)):
            self.assertTrue(eventually(lambda: works == (ask(self.client, "PUT", "connect/ca/configuration", {
                "Provider": "consul", "Config": {"PrivateKey": key}})[0] == 200)))
        put(self.client, "acl/auth-method", {"Name": "m", "Type": "jwt", "Config": {"JWTValidationPubKeys": [signer.pem]}})
        put(self.client, "acl/binding-rule", {"AuthMethod": "m", "BindType": "service", "BindName": "web"})
        for name, jwt in (("expired JWT", signer.jwt(exp=5)), ("JWT", signer.jwt())):
            self.secret(name, jwt.split(".")[2])
            login = ask(self.client, "POST", "acl/login", {"AuthMethod": "m", "BearerToken": jwt})[1]
        self.secret("login", login["SecretID"])
        for method in ("PUT", "POST"):  # refused, then installed
            ask(self.client, method, "operator/keyring",
                {"Key": self.secret("next gossip", base64.b64encode(os.urandom(32)).decode())})

    def use_tokens(self, agent):
        login = self.secrets["login"]
        put(agent, "agent/token/dns", {"Token": self.secret("unknown")})
        self.assertEqual(ask(agent, "PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}}, login)[0], 200)
        query = {"Name": agent.config["node_name"], "Token": login, "Service": {"Service": "web"}}
        self.assertEqual(ask(agent, "POST", "query", query)[0], 200)
        for token in (login, self.secrets["unknown"], self.secrets["recovery"]):
            for path in ("kv/a?token=", "kv/a?%74oken=", "kv/a?dc=none&token=", "/kv?token=", "none?token=", "acl/info/"):
                agent.get(f"/v1/{path}{token}")
            for headers in ({"X-Consul-Token": token}, {"Authorization": f"Bearer {token}"}):
                self.assertEqual(send(agent, "GET", "/v1/kv/a", headers)[0], 403)

    def use_urls(self, agent):
        user, query = f"u:{self.secret('password')}{'x' * 200}", f'filter=a == "b"&token={self.secret("query")}'
        closed, served = (f"http://{user}@127.0.0.1:{port}/none?{query}" for port in (free_port(), agent.http_port))
        for name, url in (("closed", closed), ("served", served)):
            put(agent, "agent/check/register", {"Name": name, "HTTP": url, "Interval": "1s", "Status": "passing"})
        ask(agent, "PUT", "acl/auth-method", {"Name": "far", "Type": "jwt", "Config": {"JWKSURL": closed}})
        agent.write("agent.json", {**agent.config, "watches": [
            {"type": "nodes", "handler_type": "http", "http_handler_config": {"path": closed}}]})
        put(agent, "agent/reload")
        for text in ("critical: check=closed", "critical: check=served", "http watch handler"):
            self.assertLogged(text, agent)
        self.assertIn('Get "http://u:***@127', ask(agent, "GET", "agent/checks")[1]["closed"]["Output"])

    def command(self, agent, *words):
        process = self.enterContext(subprocess.Popen(
            DIES_WITH_TEST + [BINARY, *words], cwd=agent.folder, stdout=subprocess.DEVNULL,
            env={**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{agent.http_port}", "CONSUL_HTTP_TOKEN": ROOT}))
        self.addCleanup(process.kill)
        return process

    def found_in(self, data):
        return [name for name, secret in {**self.secrets, "PEM": "PRIVATE KEY"}.items() if secret.encode() in data]

    def test_secrets_are_only_in_private_files(self):
        captures = {agent: self.command(agent, "debug", "-output=debug") for agent in (self.server, self.client)}
        for agent in captures:
            log = pathlib.Path(agent.folder, "debug/consul.log")
            self.assertTrue(eventually(lambda: agent.is_ready() and log.exists() and log.stat().st_size))
        self.use_keys()
        for agent, capture in captures.items():
            self.use_tokens(agent)
            self.use_urls(agent)
            self.assertLogged("url=/v1/agent/reload?token=<hidden>", agent)
            capture.send_signal(signal.SIGINT)
            self.assertEqual(capture.wait(PATIENCE_S), 0)
            with tarfile.open(f"{agent.folder}/debug.tar.gz") as archive:
                shown = {entry.name: archive.extractfile(entry).read() for entry in archive if entry.isfile()}
            self.assertIn(b"DebugConfig", shown["debug/agent.json"])
            shown.update(log=agent.log().encode(), self=json.dumps(ask(agent, "GET", "agent/self")).encode())
            for name, data in shown.items():
                self.assertEqual(self.found_in(data), [], name)
        self.assertEqual(self.command(self.server, "snapshot", "save", "backup").wait(PATIENCE_S), 0)
        self.assertEqual(os.stat(f"{self.server.folder}/backup").st_mode & 0o777, 0o600)
        self.assertTrue(eventually(lambda: put(self.server, "kv/a", str(uuid.uuid4())) and
                                   "snap" in str(self.holders(self.server))))
        holders = self.holders(self.server) | self.holders(self.client)
        self.assertEqual({name for name, mode in holders if mode != 0o600}, set())
        for part in ("acl-tokens", "keyring", "services/", "raft/log"):
            self.assertIn(part, str(holders))

    def holders(self, agent):
        """The name and mode of each file with a secret, and of all of Raft's."""
        found = set()
        for folder, _, names in os.walk(agent.config["data_dir"]):
            for path in (pathlib.Path(folder, name) for name in names):
                with contextlib.suppress(FileNotFoundError):
                    if "/raft/" in str(path) or self.found_in(path.read_bytes()):
                        found.add((str(path.relative_to(agent.folder)), path.stat().st_mode & 0o777))
        return found


if __name__ == "__main__":
    main()
