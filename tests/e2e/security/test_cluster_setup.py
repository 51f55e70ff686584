"""`lictor cluster`: its files make a protected cluster as they are, for an unprivileged user who starts in /."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from lictor_e2e import BINARY, DIES_WITH_TEST, Answer, TestCase, eventually, main, skip

ADDRESSES = {"s1": "127.0.0.11", "s2": "127.0.0.12", "s3": "127.0.0.13", "c1": "127.0.0.21", "c2": "127.0.0.22"}
# The hosts share one loopback interface, and should notice a failure soon.
SHARED_HOST = 'client_addr = "%s" performance { raft_multiplier = 2 } gossip_lan { probe_interval = "300ms" suspicion_mult = 2 }'
AS_HOST = ('mount --bind "$1/etc" "$0/etc" && mount --bind "$1/data" "$0/data" && shift && '
           'exec setpriv --reuid=nobody --regid=nogroup --clear-groups --pdeathsig KILL "$@"')


class Setup(TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lictor-it's-")))
        self.shared = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lictor-setup-")))
        self.shared.chmod(0o755)
        for name in "etc", "data":
            (self.shared / name).mkdir()
        self.program = shutil.copy(BINARY, self.shared)
        self.agents = {}

    def tearDown(self):
        for process in self.agents.values():
            process.kill()
            process.wait()

    def sh(self, script):
        return subprocess.run(["sh", "-ec", script], cwd=self.top, capture_output=True, text=True, timeout=120, check=False,
                              env={**os.environ, "PATH": f"{self.shared}:{os.environ['PATH']}"})

    def on_terminal(self, *arguments):
        ours, theirs = os.openpty()
        with open(ours, "rb", buffering=0) as screen, open(theirs, "wb") as terminal:
            subprocess.run([self.program, *arguments], stderr=terminal, timeout=120, check=False)
            os.set_blocking(ours, False)
            return eventually(lambda: screen.read(4096)).decode()

    def operator(self, script):
        return self.sh(f". lictor-cluster/operator/env; cd /; {script}")

    def create(self, *names):
        hosts = " ".join(f"-{'server' if name[0] == 's' else 'client'} {name}={ADDRESSES[name]}" for name in names)
        return self.sh(f"umask 077; lictor cluster create -config-dir={self.shared}/etc -data-dir={self.shared}/data {hosts}")

    def start(self, name):
        host = self.shared / name
        self.assertEqual(self.sh(
            f"install -d -m 750 {host}/etc; install -d -m 700 -o nobody {host}/data; "
            f"umask 077; cp -r lictor-cluster/{name}/* {host}/etc/; "
            f"chown -R root:nogroup {host}/etc && chmod -R g+rX {host}/etc").stderr, "")
        with open(self.top / f"{name}.log", "w", encoding="utf-8") as log:
            self.agents[name] = subprocess.Popen(
                [*DIES_WITH_TEST, "unshare", "--mount", "sh", "-c", AS_HOST, self.shared, host, self.program, "agent",
                 f"-config-dir={self.shared}/etc", "-hcl", SHARED_HOST % ADDRESSES[name],
                 "-hcl", f'addresses {{ grpc_tls = "{ADDRESSES[name]}" }}'], cwd="/", stdout=log, stderr=log)

    def expect(self, condition):
        if not eventually(condition, pause_s=0.2):
            self.fail("".join(log.read_text() for log in self.top.glob("*.log")))

    def resolves(self, at, node):
        said = self.sh(f"dig +tries=1 +time=1 -p 8600 @{ADDRESSES[at]} {node}.node.consul")
        return Answer(said.stdout).data == [ADDRESSES[node]]

    def findings(self, script, topic):
        report = json.loads(self.operator(f"lictor doctor -format=json {script} || true").stdout)
        return " ".join(found["Text"] for found in report["Findings"] if (found["Topic"], found["Level"]) == (topic, "failure"))

    def test_copy_start_done(self):
        self.assertEqual(self.create("s1", "s2", "s3", "c1").returncode, 0)
        self.assertEqual(self.sh("find lictor-cluster -perm /o=rwx").stdout, "")
        self.assertIn("Start the servers first", self.sh("lictor cluster add -client c2=127.0.0.22").stderr)
        self.assertFalse((self.top / "lictor-cluster/c2").exists())
        for name in "c1", "s1", "s2", "s3":
            self.start(name)
        self.expect(lambda: self.resolves("c1", "s3") and self.resolves("s2", "c1"))
        self.expect(lambda: self.operator("lictor operator raft list-peers").stdout.count("true") == 3)
        self.assertEqual(self.operator("lictor kv put a b").stderr, "")

        self.assertIn("403", self.sh("lictor kv get -http-addr=127.0.0.21:8500 a").stderr)
        self.assertIn("CONSUL_HTTP_TOKEN", self.on_terminal("members", "-http-addr=127.0.0.21:8500"))
        self.assertIn("no longer allowed", self.sh("lictor acl bootstrap -http-addr=127.0.0.11:8500").stderr)
        manager = (self.top / "lictor-cluster/operator/token").read_text().strip()
        self.assertEqual(self.sh(f"grep -rl {manager} lictor-cluster/c1").stdout, "")
        shown = json.loads(self.sh(f"curl -s --noproxy '*' -H 'X-Consul-Token: {manager}' 127.0.0.21:8500/v1/agent/self").stdout)
        self.assertEqual(shown["Stats"]["serf_lan"]["encrypted"], "true")
        self.assertTrue(shown["DebugConfig"]["TLS"]["InternalRPC"]["VerifyServerHostname"])

        self.assertEqual(self.sh("lictor cluster add -client c2=127.0.0.22").stderr, "")
        self.start("c2")
        self.expect(lambda: self.resolves("c2", "c1") and self.resolves("s1", "c2"))
        self.expect(lambda: self.operator("lictor catalog nodes -detailed").stdout.count("lan_ipv4") == 5)

        # A new leader does not bring back a token that was deleted.
        def accessors():
            return [token["AccessorID"] for token in json.loads(self.operator("lictor acl token list -format=json").stdout)
                    if token["Description"] == "Agent of c1"]
        self.operator(f"lictor acl token delete -id {accessors()[0]}")
        self.expect(lambda: self.operator("lictor operator raft transfer-leader").returncode == 0)
        self.expect(lambda: self.operator("lictor kv put a c").returncode == 0)
        self.assertEqual(accessors(), [])

        self.assertEqual(self.findings("", "files"), "")
        (self.shared / "s1/etc/tls/agent-key.pem").chmod(0o600)
        self.assertIn("agent-key.pem: Permission denied", self.findings("", "files"))
        for name in "s2", "s3":
            self.agents[name].send_signal(signal.SIGKILL)
        self.expect(lambda: "majority is lost: 1 of 3 servers" in self.findings("", "cluster"))

    def test_the_doctor_sees_a_forgotten_chown_before_the_start(self):
        self.create("s1")
        self.sh(f"cp -r lictor-cluster/s1/* {self.shared}/etc/; chown nobody {self.shared}/data")
        self.assertIn("lictor.hcl: Permission denied", self.findings(f"-config-dir={self.shared}/etc", "files"))
        self.sh(f"chown -R root:nogroup {self.shared}/etc")
        self.assertEqual(self.findings(f"-config-dir={self.shared}/etc", "files"), "")

    def test_bad_hosts_and_paths_write_nothing(self):
        for flags, why in [("", "name the servers"), ("-client c=10.0.0.1", "name the servers"),
                           ("-server ../x=10.0.0.1", "lower-case"), ("-server operator=10.0.0.1", "taken"),
                           ("-server a=host", "IP address"), ("-server a=0.0.0.0", "IP address"),
                           ("-server a=10.0.0.1 -client b=10.0.0.1", "another host"),
                           ("-server a=::1 -config-dir=etc", "absolute"), ("-server a=::1 -data-dir='/\"'", "quotes"),
                           ("-server a=::1 -domain='a\"b'", "DNS names"), ("-server a=::1 -days=0", "-days")]:
            said = self.sh(f"lictor cluster create {flags}")
            self.assertIn(why, said.stderr)
            self.assertEqual((said.returncode, os.listdir(self.top)), (1, []))
        self.create("s1")
        self.assertIn("it exists", self.create("s2").stderr)


if __name__ == "__main__":
    if "LICTOR_UNSHARED" not in os.environ:
        if subprocess.run(["unshare", "--net", "--mount", "true"], check=False).returncode != 0:
            skip("needs root, for network namespaces")
        os.execvpe("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv],
                   {**os.environ, "LICTOR_UNSHARED": "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    main()
