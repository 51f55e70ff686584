#!/usr/bin/env python3
"""`lictor upgrade` on kernel sockets: every question is answered, and nothing acknowledged is lost."""
import base64
import concurrent.futures
import contextlib
import http.client
import os
import re
import signal
import socket
import subprocess
import unittest
from pathlib import Path
from unittest import mock

import lictor_e2e
from certificates import CA, SERVER, Certificate, SecureAgent, context
from followed import Front, url_of
from lictor_e2e import BINARY, PATIENCE_S, TestCase, eventually, free_port, main
from test_tls import LEADER, PING, answer, connect, secure
from upgrading import WEB, Repeated, asking, check_answer, follow, install, install_faulty, installed, question, \
    roll_back, upgrade

ZONES = {"views": [{"name": "near", "subnets": ["127.0.0.1/32"]}],
         "zones": [{"name": "test", "view": "near", "file": "zone"}]}


class Agent(lictor_e2e.Agent):
    def __init__(self, config=None, **more):
        # Leaving waits seconds for members that have ended.
        super().__init__({"leave_on_terminate": False, **(config or {})}, **more)


def register_web(agent):
    # A restart would leave this check critical for up to a day.
    agent.register("web", Address=WEB,
                   Check={"TCP": f"127.0.0.1:{agent.http_port}", "Interval": "24h", "Status": "passing"})
    agent.dig_until([WEB], "web.service.consul")


def joining(first, name, **config):
    return Agent({"node_name": name, "bootstrap": False,
                  "retry_join": [f"127.0.0.1:{first.config['ports']['serf_lan']}"], **config})


def ask_by_tcp(agent):
    message = question("web.service.consul", 1)
    with socket.create_connection(("127.0.0.1", agent.dns_port), PATIENCE_S) as tcp:
        tcp.sendall(len(message).to_bytes(2, "big") + message)
        check_answer(tcp.recv(4096)[2:])


def probe(agent):
    with socket.create_connection(("127.0.0.1", agent.config["ports"]["health"]), PATIENCE_S) as tcp:
        tcp.sendall(b"web\n")
        return tcp.recv(99)


def exchange_cookie(agent, cookie):
    return re.search(r"COOKIE: (\w{48})", agent.dig("web.service.consul", "A", f"+cookie={cookie}").text)[1]


@contextlib.contextmanager
def blocking(agent):
    """Blocking queries that have to be answered by the end of a with block."""
    with contextlib.ExitStack() as stack:
        connections = []
        for path in ("health/service/web", "catalog/nodes", "session/list", "config/service-defaults"):
            connections.append(http.client.HTTPConnection("127.0.0.1", agent.http_port, timeout=PATIENCE_S))
            stack.callback(connections[-1].close)
            connections[-1].request("GET", f"/v1/{path}?wait=9m&index=999999")
        agent.get("/v1/status/leader")  # accepted after them
        yield
        for connection in connections:
            response = connection.getresponse()
            assert response.status == 200 and len(response.headers.get_all("X-Consul-Index")) == 1, response.read()


class LoneServer(TestCase):
    def start(self, **config):
        agent = self.enterContext(installed(Agent(config, files={"zone": "www CNAME web.service.consul.\n"})))
        register_web(agent)
        return agent

    def test_questions_and_writes_go_on(self):
        agent = self.start(pid_file="pid", dns_config=ZONES)
        agent.request("POST", "/v1/query", {"Name": "any-", "Template": {"Type": "name_prefix_match"},
                                            "Service": {"Service": "${name.suffix}"}})
        writer = Repeated(lambda: agent.put(f"/v1/kv/{writer.count}", 1))
        with asking(agent), asking(agent, "any-web.query.consul"), asking(agent, "www.test"), \
                Repeated(lambda: ask_by_tcp(agent)), writer:
            upgrade(agent)
            agent.write("agent.json", {**agent.config, "dataplane": {"socket_workers": 3}})
            upgrade(agent)
        self.assertEqual(len(agent.get("/v1/kv/?keys")[1]), writer.count)
        self.assertEqual(Path(agent.folder, "pid").read_text(), str(agent.process.pid))

    def test_unix_sockets_stay_until_the_last_process_ends(self):
        agent = Agent()
        paths = [Path(agent.folder, name) for name in ("http", "grpc")]
        agent.config["addresses"] = {path.name: f"127.0.0.1 unix://{path}" for path in paths}
        agent.config["ports"]["grpc"] = free_port()
        upgrade(self.enterContext(agent))
        for path in paths:
            with socket.socket(socket.AF_UNIX) as client:
                client.connect(str(path))
        agent.signal(signal.SIGTERM)
        agent.wait()
        self.assertFalse(any(path.exists() for path in paths))

    def test_what_fails_early_changes_nothing(self):
        agent = self.start(dns_config=ZONES)
        with asking(agent):
            agent.write("zone", "www A nonsense\n")
            self.assertRegex(upgrade(agent, status=1), "zone:1.*unchanged")
            for settings, reason in (({"no_such_key": 1}, "no_such_key"), ({"data_dir": "other"}, "needs a restart")):
                agent.write("agent.json", {**agent.config, **settings})
                self.assertRegex(upgrade(agent, status=1), f"(?s){reason}.*unchanged")
            install(agent, "exec sleep 600")
            self.assertRegex(upgrade(agent, "-timeout=100ms", status=1), "in time.*unchanged")
            os.unlink(install(agent))
            self.assertRegex(upgrade(agent, status=1), "cannot start.*unchanged")

    def test_a_program_that_fails_late_is_rolled_back(self):
        agent = self.start()
        with asking(agent):
            for step, fault in (("prepared", "die"), ("caught_up", "garble"), ("claim", "die")):
                install_faulty(agent, step, fault)
                self.assertIn("rolled back", upgrade(agent, status=1))
                agent.put(f"/v1/kv/{step}", 1)
            install_faulty(agent, "claim", "hang")
            self.assertIn("in time", upgrade(agent, "-timeout=700ms", status=1))
            install(agent)
            upgrade(agent)
        self.assertEqual(agent.get("/v1/kv/?keys")[1], ["caught_up", "claim", "prepared"])

    def test_settings_that_fail_late_are_rolled_back_to_those_in_force(self):
        agent = self.start()
        taken = self.enterContext(socket.create_server(("127.0.0.1", free_port())))
        agent.config["ports"]["http"] = taken.getsockname()[1]
        agent.write("agent.json", {**agent.config, "service": {"name": "reloaded", "address": WEB}})
        agent.put("/v1/agent/reload")
        agent.dig_until([WEB], "reloaded.service.consul")
        with asking(agent, "reloaded.service.consul"):
            self.assertRegex(upgrade(agent, status=1), "already in use.*rolled back")
        self.assertIn("reloaded", agent.get("/v1/agent/services")[1])

    def test_rollbacks_keep_what_a_reload_has_applied(self):
        first = Certificate("server.dc1.consul", CA)
        agent = self.enterContext(installed(SecureAgent(first.settings())))
        for key in first.settings():
            del agent.config[key]
        agent.reload(tls=SERVER.strict(), dataplane={"limits": {"cookies": True}},
                     dns_config={"zones": [{"name": "test", "records": [f"www A {WEB}"]}]})
        for _ in range(2):
            roll_back(agent)
            self.assertEqual(answer(lambda: connect(agent.ports["server"]), PING), b"")
            self.assertEqual(answer(lambda: secure(agent.ports["https"], context(None)), LEADER), b"")
            self.assertEqual(agent.dig("www.test").data, [WEB])
            exchange_cookie(agent, "0123456789abcdef")
            Path(first.key).unlink(missing_ok=True)

    def test_a_reload_after_the_new_process_has_read_the_files_is_repeated(self):
        agent = self.start()
        # The new process waits here, with agent.json behind it.
        pipe = Path(agent.folder, "pipe.json")
        os.mkfifo(pipe)
        install(agent, f'exec {BINARY} "$@" -config-file {pipe}')
        with concurrent.futures.ThreadPoolExecutor() as pool:
            upgraded = pool.submit(upgrade, agent)
            with pipe.open("w") as held:
                os.replace(agent.write("empty.json", {}), pipe)
                agent.write("agent.json", {**agent.config, "node_meta": {"reloaded": "yes"}})
                agent.put("/v1/agent/reload")
                held.write("{}")
            upgraded.result()
        self.assertTrue(eventually(lambda: "reloaded" in agent.get("/v1/agent/self")[1]["Meta"]))

    def test_gossip_keys_without_a_file_are_kept_until_another_is_configured(self):
        first, second, third = (base64.b64encode(os.urandom(32)).decode() for _ in range(3))
        agent = self.start(encrypt=first, disable_keyring_file=True)
        for method, key in (("POST", second), ("PUT", second), ("DELETE", first)):
            self.assertEqual(agent.request(method, "/v1/operator/keyring", {"Key": key})[0], 200)
        for configured, used in ((first, second), (third, third)):
            agent.write("agent.json", {**agent.config, "encrypt": configured})
            upgrade(agent)
            self.assertEqual([ring["Keys"] for ring in agent.get("/v1/operator/keyring")[1]], [{used: 1}] * 2)
        self.assertLogged("not among the gossip keys in use", agent)

    def test_a_removed_gossip_key_does_not_return_when_the_keyring_file_is_turned_off_and_on(self):
        first, second = (base64.b64encode(os.urandom(32)).decode() for _ in range(2))
        agent = self.start(encrypt=first)
        for method, key in (("POST", second), ("PUT", second), ("DELETE", first)):
            self.assertEqual(agent.request(method, "/v1/operator/keyring", {"Key": key})[0], 200)
        for disabled in (True, False):
            agent.write("agent.json", {**agent.config, "disable_keyring_file": disabled})
            upgrade(agent)
            self.assertEqual([ring["Keys"] for ring in agent.get("/v1/operator/keyring")[1]], [{second: 1}] * 2)

    def test_cookies_and_the_status_of_checks_are_kept_and_ttls_expire_afterwards(self):
        agent = self.start(dataplane={"limits": {"cookies": True}})
        cookie = exchange_cookie(agent, "0123456789abcdef")
        for name, ttl in (("long", "1h"), ("beaten", "1h"), ("short", "1s")):
            agent.put("/v1/agent/check/register", {"Name": name, "TTL": ttl})
            agent.put(f"/v1/agent/check/warn/{name}?note=kept")
        port = agent.put("/v1/agent/check/beat/beaten")["Port"]
        upgrade(agent)
        self.assertEqual(agent.put("/v1/agent/check/beat/beaten")["Port"], port)
        self.assertEqual(exchange_cookie(agent, cookie), cookie)
        check = agent.get("/v1/agent/checks")[1]["long"]
        self.assertEqual((check["Status"], check["Output"]), ("warning", "kept"))
        self.assertTrue(eventually(lambda: agent.get("/v1/agent/checks")[1]["short"]["Status"] == "critical"))

    def test_the_service_manager_learns_of_the_new_process(self):
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(f"\0lictor-test-manager-{os.getpid()}")
        manager.settimeout(PATIENCE_S)
        with mock.patch.dict(os.environ, NOTIFY_SOCKET=f"@lictor-test-manager-{os.getpid()}"):
            agent = self.start()
        self.assertEqual(manager.recv(99), b"READY=1")
        agent.signal(signal.SIGUSR2)
        follow(agent, int(re.match(rb"MAINPID=(\d+)", manager.recv(99))[1]))
        self.assertEqual(manager.recv(99), b"READY=1")
        manager.setblocking(False)
        self.assertRaises(BlockingIOError, manager.recv, 99)

    @unittest.skipUnless(os.geteuid() == 0, "needs root, to be another user")
    def test_another_user_is_refused(self):
        agent = self.start()
        result = subprocess.run(["setpriv", "--reuid=nobody", "--inh-caps=+dac_override", "--ambient-caps=+dac_override",
                                 BINARY, "upgrade", f"-pid={agent.process.pid}"], capture_output=True, text=True)
        self.assertIn("only root and the agent's user", result.stderr)

    def test_a_unit_that_would_end_needs_a_restart(self):
        agent = Agent()
        with installed(agent, f'SYSTEMD_EXEC_PID=$$ exec {BINARY} "$@"'):
            agent.signal(signal.SIGUSR2)
            self.assertLogged("Not upgraded", agent)
            self.assertIn("Type=notify", upgrade(agent, status=2))

    def test_a_development_agent_needs_a_restart(self):
        with Agent(args=["-dev"]) as agent:
            self.assertIn("memory", upgrade(agent, status=2))


class Cluster(TestCase):
    def test_a_leader_hands_over_first(self):
        settings = {"bootstrap": False, "bootstrap_expect": 3}
        first = Agent(settings)
        servers = [first, joining(first, "s2", **settings), joining(first, "s3", **settings)]
        with mock.patch.object(Agent, "is_ready", lambda agent: "agent running" in agent.log()):
            for server in servers:
                self.enterContext(server)
        register_web(first)
        for server in servers:
            server.dig_until([WEB], "web.service.consul")
        address = eventually(lambda: first.get("/v1/status/leader")[1])
        for server in sorted(servers, key=lambda s: not address.endswith(f":{s.config['ports']['server']}"))[:2]:
            with asking(server), blocking(server):
                upgrade(server)
        self.assertEqual(len(first.get("/v1/status/peers")[1]), 3)

    def test_a_client_keeps_the_token_it_was_given_and_waits_for_servers(self):
        acl = {"enabled": True, "default_policy": "deny"}
        server = self.enterContext(Agent({"acl": {**acl, "tokens": {"initial_management": "root", "default": "root"}}}))
        client = joining(server, "client", server=False, acl={**acl, "tokens": {"default": "other"}})
        client.config["ports"]["health"] = free_port()
        self.enterContext(client)
        eventually(lambda: client.request("PUT", "/v1/agent/token/default?token=root", {"Token": "root"})[0] == 200)
        register_web(client)
        server.put("/v1/kv/lictor/drain/web")
        eventually(lambda: b"drain" in probe(client))
        with asking(client), asking(server), blocking(client), blocking(server), \
                Repeated(lambda: self.assertIn(b"drain", probe(client))):
            upgrade(client)
            upgrade(server)
        self.assertLogged('"default" token present in both', client)
        server.signal(signal.SIGSTOP)
        self.addCleanup(server.signal, signal.SIGCONT)
        os.waitpid(server.process.pid, os.WUNTRACED)
        self.assertIn("unchanged", upgrade(client, "-timeout=200ms", status=1))

    def test_questions_that_need_servers_wait_for_the_new_process(self):
        other = self.enterContext(Agent({"datacenter": "dc2"}))
        server = self.enterContext(Agent({"retry_join_wan": [f"127.0.0.1:{other.config['ports']['serf_wan']}"]}))
        client = self.enterContext(joining(server, "client", server=False, dns_config={"allow_stale": False}))
        register_web(other)
        register_web(client)
        for agent, name in ((client, "web.service.consul"), (server, "web.service.dc2.consul")):
            agent.dig_until([WEB], name)
            with asking(agent, name):
                upgrade(agent)

    def test_an_agent_that_follows(self):
        server = self.enterContext(Agent())
        register_web(server)
        token_file = server.write("token", "any")
        front = self.enterContext(installed(Front(url_of(server), token_file=token_file))).await_copy()
        front.dig_until([WEB], "web.service.consul")
        with asking(front):
            upgrade(front)
        front.write("agent.json", {**front.config, "follow": {}})
        front.put("/v1/agent/reload")
        os.unlink(token_file)
        roll_back(front)


if __name__ == "__main__":
    main()
