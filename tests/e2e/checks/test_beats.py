"""Heartbeats by kernel sockets: grants, edges, bad datagrams, restarts, and `lictor beat`."""
import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import time

import lictor_e2e as e2e
from heartbeats import (CRITICAL, METRICS, PASSING, SILENT, WARNING, Sender, await_count, await_status,
                        counters, enrol, register, status_of)
from lictor_e2e import Agent, eventually

README = pathlib.Path(__file__).resolve().parents[3] / "docs/heartbeats.md"
# Never regenerate this sample: a new version of the format gets another beside it.
STORED_V1 = pathlib.Path(__file__).resolve().parents[1] / "stored/heartbeats-v1"


@contextlib.contextmanager
def running(command):
    with subprocess.Popen(e2e.DIES_WITH_TEST + command, stdin=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def paused(agent):
    agent.signal(signal.SIGSTOP)
    os.waitid(os.P_PID, agent.process.pid, os.WSTOPPED)
    try:
        yield
    finally:
        agent.signal(signal.SIGCONT)


def beat_command(agent, *arguments):
    return [e2e.BINARY, "beat", f"-http-addr=127.0.0.1:{agent.http_port}", *arguments]


def run_beat(agent, *arguments):
    return subprocess.run(beat_command(agent, *arguments), stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=e2e.PATIENCE_S, check=False)


def stop(agent, number):
    agent.signal(number)
    agent.wait()


class Datagrams(e2e.TestCase):
    @classmethod
    def setUpClass(cls):
        addresses = "127.0.0.1 ::1" if e2e.has_ipv6() else "127.0.0.1"
        cls.agent = cls.enterClassContext(Agent({**METRICS, "addresses": {"beat": addresses}}))

    def test_dns_follows_heartbeats_on_every_address(self):
        sender = enrol(self.agent, "web")
        self.assertEqual("::1" in sender.grant["Addresses"], e2e.has_ipv6())
        for address in sender.grant["Addresses"]:
            for status, wanted in ((PASSING, ["192.0.2.7"]), (CRITICAL, [])):
                sender.beat(status, address=address)
                self.assertEqual(self.agent.dig_until(wanted, "web.service.consul").data, wanted)

    def test_a_silent_check_expires_and_a_heartbeat_revives_it(self):
        sender = enrol(self.agent, "brief")
        sender.beat()
        await_status(self.agent, "brief", "passing")
        register(self.agent, "brief", "50ms")
        await_status(self.agent, "brief", "critical")
        self.assertIn("TTL expired", self.agent.get("/v1/agent/checks")[1]["brief"]["Output"])
        register(self.agent, "brief")
        sender.beat()
        await_status(self.agent, "brief", "passing")

    def test_a_heartbeat_overrides_a_status_set_over_http(self):
        sender = enrol(self.agent, "both")
        for _ in range(2):
            sender.beat()
            await_status(self.agent, "both", "passing")
            self.agent.put("/v1/agent/check/fail/both")
            await_status(self.agent, "both", "critical")

    def test_steady_heartbeats_change_nothing_in_the_catalog(self):
        def rows():
            instance, = self.agent.get("/v1/health/service/steady")[1]
            return instance["Service"], [check for check in instance["Checks"] if check["ServiceID"]]
        sender = enrol(self.agent, "steady")
        sender.beat()
        await_status(self.agent, "steady", "passing")
        before = rows()
        for load in range(100):
            sender.beat(load=load)
        self.assertTrue(eventually(
            lambda: self.agent.put("/v1/agent/check/beat/steady")["Accepted"] == sender.sequence))
        self.assertEqual(rows(), before)

    def test_bad_datagrams_are_counted_and_have_no_effect_and_no_answer(self):
        sender, gone = enrol(self.agent, "target"), enrol(self.agent, "gone")
        self.agent.put("/v1/agent/service/deregister/gone")
        old = sender.datagram()
        sender.beat(WARNING)
        await_status(self.agent, "target", "warning")
        cases = [("replayed", old), ("bad_length", b""), ("bad_length", sender.datagram()[:-1]),
                 ("bad_length", sender.datagram([PASSING]) + bytes(900)), ("malformed", sender.datagram(4)),
                 ("wrong_slot", sender.datagram(Slot=2**32 - 1)), ("deregistered", gone.datagram()),
                 ("wrong_generation", sender.datagram(Generation=0)), ("forged", sender.datagram(Key="00" * 16)),
                 ("clock_ahead", sender.datagram(Sequence=sender.sequence + 86400 * 10**6))]
        with sender.connect() as udp:
            for reason, datagram in cases:
                before = counters(self.agent)[reason]
                udp.send(datagram)
                for _ in range(50):
                    sender.send(datagram)
                await_count(self.agent, reason, before + 51)
            self.assertRaises(BlockingIOError, udp.recv, 1, socket.MSG_DONTWAIT)
        self.assertEqual(status_of(self.agent, "target"), "warning")
        sender.beat()
        await_status(self.agent, "target", "passing")

    def test_a_host_reports_several_checks_and_keeps_its_key_while_the_list_stays(self):
        path, names = "/v1/agent/beat/host/shim", ["h0", "h1", "h2"]
        for name in names:
            register(self.agent, name)
        sender = Sender(self.agent.put(path, {"Checks": names}))
        sender.beat([PASSING, SILENT, WARNING])
        for name, wanted in zip(names, ("passing", "critical", "warning")):
            await_status(self.agent, name, wanted)
        self.agent.put("/v1/agent/service/deregister/h1")
        sender.beat([PASSING] * 3)
        await_count(self.agent, "stale_members", 1)
        register(self.agent, "h1")
        self.agent.put(path, {"Checks": names})
        sender.beat([PASSING] * 3)
        await_status(self.agent, "h1", "passing")
        self.assertNotEqual(self.agent.put(path, {"Checks": names[::-1]})["Key"], sender.grant["Key"])
        slots = counters(self.agent)["slots"]
        self.agent.request("DELETE", path)
        self.assertEqual(counters(self.agent)["slots"], slots - 1)

    def test_a_revoked_check_still_expires_and_gets_a_new_key(self):
        sender = enrol(self.agent, "revoked")
        self.agent.put("/v1/agent/check/pass/revoked")
        self.assertEqual(self.agent.request("DELETE", "/v1/agent/check/beat/revoked")[0], 200)
        register(self.agent, "revoked", "50ms")
        await_status(self.agent, "revoked", "critical")
        self.assertNotEqual(enrol(self.agent, "revoked").grant["Key"], sender.grant["Key"])

    def test_bad_requests_are_refused(self):
        register(self.agent, "idle")
        self.agent.put("/v1/agent/service/maintenance/idle?enable=true")
        for path, checks, wanted in (("check/beat/nobody", None, 404), ("check/beat/", None, 404),
                                     ("check/beat/_service_maintenance:idle", None, 400),
                                     ("beat/host/", ["idle"], 400), ("beat/host/x", [], 400),
                                     ("beat/host/x", [1], 400), ("beat/host/x", ["idle", "idle"], 400),
                                     ("beat/host/x", [str(i) for i in range(1025)], 400),
                                     ("beat/host/x", ["idle", "nobody"], 404)):
            self.assertEqual(self.agent.request("PUT", f"/v1/agent/{path}", {"Checks": checks})[0], wanted, path)

    def test_the_documented_client_works(self):
        code = re.search(r"```python\n(.*?)```", README.read_text(), re.DOTALL).group(1)
        self.assertLessEqual(len(code.splitlines()), 10)
        register(self.agent, "python")
        with running(["env", "no_proxy=*", sys.executable, "-c", code, f"127.0.0.1:{self.agent.http_port}",
                      "python"]):
            await_status(self.agent, "python", "passing")

    def test_edges_of_a_client_agent_reach_the_server(self):
        join = f"127.0.0.1:{self.agent.config['ports']['serf_lan']}"
        with Agent({"server": False, "bootstrap": False, "node_name": "client", "retry_join": [join],
                    "retry_interval": "200ms", "leave_on_terminate": False}) as client:
            enrol(client, "remote").beat()
            await_status(self.agent, "remote", "passing")
            register(client, "remote", "50ms")
            await_status(self.agent, "remote", "critical")


class Lifetime(e2e.TestCase):
    def setUp(self):
        self.agent = self.enterContext(Agent({**METRICS, "leave_on_terminate": False}))
        self.journal = pathlib.Path(self.agent.config["data_dir"], "heartbeats")

    def test_nothing_is_opened_before_the_first_grant_and_a_taken_port_is_avoided(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
            other.bind(("127.0.0.1", self.agent.http_port))
            self.assertEqual(counters(self.agent), {})
            self.assertFalse(self.journal.exists())
            enrol(self.agent, "web").beat()
            await_status(self.agent, "web", "passing")
        self.assertEqual(self.journal.stat().st_mode & 0o077, 0)

    def test_grants_survive_a_crash_with_a_torn_write(self):
        enrol(self.agent, "gone")
        sender = enrol(self.agent, "web")
        host = Sender(self.agent.put("/v1/agent/beat/host/shim", {"Checks": ["gone", "web"]}))
        self.agent.request("DELETE", "/v1/agent/check/beat/gone")
        stop(self.agent, signal.SIGKILL)
        saved = self.journal.read_bytes()
        self.journal.write_bytes(saved + saved[:20])
        self.agent.start()
        self.assertEqual(counters(self.agent)["slots"], 2)
        sender.beat()
        await_status(self.agent, "web", "passing")
        host.beat([PASSING, WARNING])
        await_status(self.agent, "web", "warning")
        await_status(self.agent, "gone", "critical")

    def test_the_stored_sample_of_version_1_opens(self):
        grants = json.loads(STORED_V1.with_suffix(".json").read_text())
        for name in ("web", "db", "revoked"):
            register(self.agent, name)
        stop(self.agent, signal.SIGTERM)
        self.journal.write_bytes(STORED_V1.read_bytes())
        port = self.agent.config["ports"]["beat"] = e2e.free_port()
        self.assertEqual(counters(self.agent.start())["slots"], 3)
        host = grants["beat/host/shim"]
        Sender({**host, "Address": "127.0.0.1", "Port": port, "Sequence": host["Accepted"]}).beat([SILENT, WARNING])
        host["Accepted"] += 1
        await_status(self.agent, "db", "warning")
        for path, wanted in grants.items():
            grant = self.agent.put(f"/v1/agent/{path}", {"Checks": ["web", "db"]})
            self.assertEqual({key: grant[key] for key in wanted}, wanted)

    def test_a_newer_or_foreign_file_is_refused_and_kept(self):
        stop(self.agent, signal.SIGTERM)
        for content, text in ((b"LICTORHB\0\0\0\2", "has format version 2"), (b"LICT", "no file of heartbeat keys")):
            self.journal.write_bytes(content)
            self.assertRaisesRegex(AssertionError, text, self.agent.start)
            self.assertEqual(self.journal.read_bytes(), content)

    def test_a_restart_keeps_status_and_sequence(self):
        sender = enrol(self.agent, "web")
        old = sender.beat(WARNING)
        sender.beat()
        await_status(self.agent, "web", "passing")
        stop(self.agent, signal.SIGTERM)
        self.agent.start()
        sender.send(old)
        await_count(self.agent, "replayed", 1)
        self.assertEqual(self.agent.get("/v1/agent/checks")[1]["web"]["Status"], "passing")

    def test_a_grant_that_cannot_be_saved_is_refused_until_it_can(self):
        register(self.agent, "web")
        os.mkdir(self.journal)
        self.assertEqual(self.agent.request("PUT", "/v1/agent/check/beat/web")[0], 500)
        os.rmdir(self.journal)
        self.assertTrue(eventually(lambda: self.agent.request("PUT", "/v1/agent/check/beat/web")[0] == 200))
        self.assertIn(bytes.fromhex(self.agent.put("/v1/agent/check/beat/web")["Key"]), self.journal.read_bytes())

    def test_a_pause_is_noticed_and_a_silent_check_still_expires(self):
        enrol(self.agent, "web").beat()
        await_status(self.agent, "web", "passing")
        register(self.agent, "web", "1s")
        with paused(self.agent):
            time.sleep(1.1)
        await_count(self.agent, "pauses", 1)
        await_count(self.agent, "expired", 1)

    def test_datagrams_that_overflow_the_socket_are_counted(self):
        sender = enrol(self.agent, "web")
        with paused(self.agent), sender.connect() as udp:
            for _ in range(300):
                udp.send(bytes(60000))
        await_count(self.agent, "overflow", 1)

    def test_a_hosts_sequence_is_saved_when_its_check_expires(self):
        register(self.agent, "web")
        host = Sender(self.agent.put("/v1/agent/beat/host/shim", {"Checks": ["web"]}))
        old = host.beat([PASSING])
        await_status(self.agent, "web", "passing")
        register(self.agent, "web", "50ms")
        self.assertTrue(eventually(lambda: host.sequence.to_bytes(8, "big") in self.journal.read_bytes()))
        stop(self.agent, signal.SIGKILL)
        self.agent.start()
        host.send(old)
        await_count(self.agent, "replayed", 1)

    def test_a_hosts_grant_lasts_until_its_last_check_is_gone(self):
        path, body = "/v1/agent/beat/host/shim", {"Checks": ["a", "b"]}
        for name in "ab":
            register(self.agent, name)
        host = Sender(self.agent.put(path, body))
        self.assertTrue(eventually(lambda: run_beat(self.agent, "-check=a", "-check=b").returncode == 0))
        self.agent.put("/v1/agent/service/deregister/a")
        again = self.agent.put(path, body)
        self.assertEqual((again["Key"], again["Missing"]), (host.grant["Key"], 1))
        self.assertIn("1 of the checks", run_beat(self.agent, "-check=a", "-check=b").stderr)
        host.beat([PASSING, WARNING])
        await_status(self.agent, "b", "warning")
        self.agent.put("/v1/agent/service/deregister/b")
        self.assertEqual(self.agent.request("PUT", path, body)[0], 404)
        self.assertTrue(eventually(lambda: counters(self.agent)["slots"] == 0))

    def test_the_port_can_be_set_or_disabled(self):
        enrol(self.agent, "web")
        for port in (e2e.free_port(), -1):
            stop(self.agent, signal.SIGTERM)
            self.agent.config["ports"]["beat"] = port
            code, grant, _headers = self.agent.start().request("PUT", "/v1/agent/check/beat/web")
            self.assertEqual(grant["Port"] if port > 0 else code, port if port > 0 else 403)
        for path in ("check/beat/web", "beat/host/shim"):
            self.assertEqual(self.agent.request("DELETE", f"/v1/agent/{path}")[0], 403)


class Command(e2e.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = cls.enterClassContext(Agent({"data_dir": "", "leave_on_terminate": False}, args=["-dev"]))

    def test_one_heartbeat_renews_one_check_or_several(self):
        for name in "ab":
            register(self.agent, name)
        self.assertTrue(eventually(lambda: run_beat(self.agent, "-check", "a").returncode == 0))
        await_status(self.agent, "a", "passing")
        self.assertTrue(eventually(
            lambda: run_beat(self.agent, "-check=a", "-check=b", "-status=warning").returncode == 0))
        for name in "ab":
            await_status(self.agent, name, "warning")

    def test_a_check_passes_while_the_command_lives(self):
        register(self.agent, "job")
        for command, end, wanted in ((["read line; exit 3"], lambda process: process.stdin.close(), 3),
                                     (["cat", "--", "-u"], lambda process: process.terminate(), 143)):
            with running(beat_command(self.agent, "-check=job", "-exec", *command)) as process:
                await_status(self.agent, "job", "passing")
                end(process)
                self.assertEqual(process.wait(e2e.PATIENCE_S), wanted)
            await_status(self.agent, "job", "critical")

    def test_it_gets_a_new_key_from_an_agent_that_has_lost_the_old(self):
        register(self.agent, "loop")
        with running(beat_command(self.agent, "-check=loop", "-interval=10ms")) as process:
            await_status(self.agent, "loop", "passing")
            stop(self.agent, signal.SIGTERM)
            register(self.agent.start(), "loop")
            await_status(self.agent, "loop", "passing")
            process.terminate()
            self.assertEqual(process.wait(e2e.PATIENCE_S), 0)

    def test_a_new_key_is_used_at_once_and_for_the_last_heartbeat(self):
        register(self.agent, "slow")
        with running(beat_command(self.agent, "-check=slow", "-exec=cat")) as process:
            await_status(self.agent, "slow", "passing")
            self.agent.put("/v1/agent/service/deregister/slow")
            register(self.agent, "slow")
            await_status(self.agent, "slow", "passing")
            self.agent.request("DELETE", "/v1/agent/check/beat/slow")
            process.stdin.close()
            self.assertEqual(process.wait(e2e.PATIENCE_S), 0)
        await_status(self.agent, "slow", "critical")

    def test_an_interval_without_room_for_a_loss_gets_a_warning(self):
        register(self.agent, "rare")
        self.assertIn("half the TTL", run_beat(self.agent, "-check=rare", "-interval=40m", "-exec=true").stderr)

    def test_mistakes_are_named(self):
        register(self.agent, "c")
        for arguments, text in (([], "-check"), (["-check=nobody"], "Unknown check"),
                                (["-check=c", "-load=256"], "0 to 255"), (["-check=c", "-interval=0"], "1ms"),
                                (["-check=c", "-address=x"], "no IP address")):
            result = run_beat(self.agent, *arguments)
            self.assertEqual(result.returncode, 1, arguments)
            self.assertIn(text, result.stderr)


if __name__ == "__main__":
    e2e.main()
