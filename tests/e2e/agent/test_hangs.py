#!/usr/bin/env python3
"""An agent answers while what it writes, reads and checks hangs."""
import base64
import contextlib
import fcntl
import os
import signal
import socket
import subprocess
import unittest
from unittest import mock

from lictor_e2e import DIES_WITH_TEST, PATIENCE_S, Agent, TestCase, eventually, main

# Lays a /dev over the system's in which syslog's socket is that of the test; "$0" is its folder.
OWN_DEV = """
mkdir "$0/dev" && mount -t tmpfs tmpfs "$0/dev" && touch "$0/dev/log" && mount --bind "$0/syslog" "$0/dev/log"
for name in null zero random urandom; do touch "$0/dev/$name"; mount --bind /dev/$name "$0/dev/$name"; done
mount --move "$0/dev" /dev && exec "$@"
"""


def may_mount():
    return subprocess.run(["unshare", "--mount", "mount", "-t", "tmpfs", "tmpfs", "/mnt"],
                          capture_output=True).returncode == 0


def agent_with_config_dir(config=None):
    agent = Agent(config, files={"conf/a.json": {}})
    agent.args = ["-config-dir", os.path.join(agent.folder, "conf")]
    return agent


@contextlib.contextmanager
def disk_hangs(agent):
    """Keeps the only thread of the agent's pool reading a named pipe."""
    path = os.path.join(agent.folder, "conf/b.json")
    os.mkfifo(path)
    agent.signal(signal.SIGHUP)
    with open(path, "w", encoding="utf-8") as pipe:
        os.unlink(path)
        yield
        pipe.write("{}")


class Hangs(TestCase):
    def check_answers(self, agent):
        self.assertEqual(agent.get("/v1/status/leader")[0], 200)
        agent.put("/v1/kv/key", "value")
        agent.put("/v1/catalog/register", {"Node": "other", "Address": "10.2.0.1", "Service": {"Service": "web"}})
        self.assertEqual(agent.dig_until(["10.2.0.1"], "web.service.consul").data, ["10.2.0.1"])
        agent.put("/v1/catalog/deregister", {"Node": "other"})
        self.assertEqual(agent.dig_until([], "web.service.consul").status, "NXDOMAIN")

    def test_a_log_that_nobody_reads(self):
        agent = Agent({"log_level": "trace"})
        os.mkfifo(agent.log_path)
        reader = os.open(agent.log_path, os.O_RDONLY | os.O_NONBLOCK)
        size = fcntl.fcntl(reader, fcntl.F_SETPIPE_SZ, 4096)
        with agent:
            # More than fits.
            for i in range(size // 64):
                agent.put("/v1/agent/maintenance?enable=" + ("false" if i % 2 else "true"))
            self.check_answers(agent)
            # Its end does not wait for a reader either.
            agent.signal(signal.SIGTERM)
            agent.wait()
            os.unlink(agent.log_path)
            agent.write("log", "")
        os.close(reader)

    @unittest.skipUnless(may_mount(), "needs the right to mount a /dev of its own")
    def test_a_syslog_daemon(self):
        agent = Agent({"enable_syslog": True, "log_level": "trace"})
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as daemon, \
                mock.patch("lictor_e2e.DIES_WITH_TEST", ["unshare", "--mount", "sh", "-c", OWN_DEV, agent.folder,
                                                         *DIES_WITH_TEST]):
            daemon.bind(os.path.join(agent.folder, "syslog"))
            with agent:
                self.assertIn(b"lictor", daemon.recv(1000))
                # More than the socket's queue takes.
                for i in range(700):
                    agent.put("/v1/kv/key", i)
                self.check_answers(agent)

    def test_a_disk(self):
        """Whoever opens a named pipe waits for the other side, as for a disk that hangs."""
        agent = Agent(files={"conf/a.json": {"service": {"name": "before"}}, "data/serf/empty": ""})
        agent.args = ["-config-dir", os.path.join(agent.folder, "conf")]
        added = os.path.join(agent.folder, "conf/b.json")
        os.mkfifo(os.path.join(agent.folder, "data/serf/local.snapshot.new"))
        with agent:
            os.mkfifo(added)
            agent.signal(signal.SIGHUP)
            self.check_answers(agent)
            self.assertNotIn("Reloading configuration", agent.log())
            with open(added, "w", encoding="utf-8") as file:
                file.write('{"service": {"name": "after"}}')
            self.assertTrue(eventually(lambda: "after" in agent.get("/v1/agent/services")[1]))
            # It ends although the pipe of gossip's snapshot still has no reader.

    @mock.patch.dict(os.environ, UV_THREADPOOL_SIZE="1")
    def test_a_gossip_key_counts_once_it_is_on_the_disk(self):
        old, new, lost = (base64.b64encode(bytes([i]) * 32).decode() for i in range(3))
        agent = agent_with_config_dir({"encrypt": old})
        agent.config["ports"]["serf_wan"] = -1
        path = os.path.join(agent.folder, "data/serf/local.keyring")

        def has_keys(*keys):
            status, rings = agent.get("/v1/operator/keyring")
            return status == 200 and set(rings[0]["Keys"]) == set(keys)
        with agent:
            with disk_hangs(agent):
                self.assertEqual(agent.request("POST", "/v1/operator/keyring", {"Key": new})[0], 500)
                self.assertTrue(eventually(lambda: has_keys(old)))
                self.check_answers(agent)
            self.assertTrue(eventually(lambda: has_keys(old, new)))
            with open(path, encoding="utf-8") as file:
                self.assertIn(new, file.read())
            os.mkdir(path + ".tmp")
            self.assertTrue(eventually(lambda: "could not be saved" in agent.request(
                "POST", "/v1/operator/keyring", {"Key": lost})[1]))
            self.assertTrue(eventually(lambda: has_keys(old, new)))

    @mock.patch.dict(os.environ, UV_THREADPOOL_SIZE="1")
    def test_an_upload_is_read_no_faster_than_the_disk_takes_it(self):
        size, piece = 96 << 20, bytes(1 << 20)
        heads = {"http": b"PUT /v1/snapshot HTTP/1.0\r\nContent-Length: %d\r\n\r\n" % size,
                 "server": b"\5\x81\xa2Op\1"}

        def send(connection, left, timeout_s):
            connection.settimeout(timeout_s)
            with contextlib.suppress(TimeoutError):
                while left:
                    left -= connection.send(piece[:left])
            return left
        for port, head in heads.items():
            with self.subTest(port), agent_with_config_dir() as agent:
                address = ("127.0.0.1", agent.config["ports"][port])
                with socket.socket() as patient, socket.socket() as leaving:
                    with disk_hangs(agent):
                        for connection in (leaving, patient):
                            connection.connect(address)
                            connection.sendall(head)
                            left = send(connection, size, 0.3)
                            self.assertGreater(left, 0)
                        leaving.close()
                        self.check_answers(agent)
                    self.assertEqual(send(patient, left, PATIENCE_S), 0)
                    if port == "server":
                        patient.shutdown(socket.SHUT_WR)
                    self.assertIn(b"gzip: invalid header", patient.recv(4096, socket.MSG_WAITALL))

    def test_the_target_of_a_check(self):
        with socket.create_server(("127.0.0.1", 0), backlog=1) as silent, Agent() as agent:
            port = silent.getsockname()[1]
            for i in range(20):
                agent.put("/v1/agent/check/register", {
                    "Name": f"check{i}", "HTTP": f"http://127.0.0.1:{port}/", "Interval": "1s", "Timeout": "60s"})
            self.check_answers(agent)


if __name__ == "__main__":
    main()
