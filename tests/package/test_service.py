"""The package's life in a fresh Debian under systemd. The tests are its steps, and run in order."""
import json
import os
import re
import shutil
import subprocess
import sys

from lictor_e2e import TestCase, eventually
from machine import SOURCE, Machine, packages, run, running

PACKAGE = "/build/packages/lictor_*.deb"
PREVIOUS = os.environ["LICTOR_PREVIOUS_PACKAGE"]
ADDRESS = "192.0.2.7"
CAP_NET_ADMIN = 1 << 12


def make_previous(machine):
    path, tree = machine.root / "previous.deb", machine.folder / "previous"
    if PREVIOUS.endswith(".deb"):
        shutil.copy(PREVIOUS, path)
        return
    run("dpkg-deb", "--raw-extract", next(packages().glob("lictor_*")), tree)
    run("sed", "-i", "s/^Version: .*/&~previous/", tree / "DEBIAN/control")
    if PREVIOUS:
        shutil.copy(PREVIOUS, tree / "usr/bin/lictor")
    run("dpkg-deb", "-Znone", "--build", tree, path)


class Service(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machine = cls.enterClassContext(Machine())
        make_previous(cls.machine)
        for package in {PACKAGE, "/previous.deb" if PREVIOUS else PACKAGE}:
            cls.machine.download(package)
        cls.machine.boot()

    def run(self, result):
        """Ends at a failed step: each later one would only wait out its patience."""
        result.failfast = True
        super().run(result)
        result.failfast = False

    def sh(self, script):
        return self.machine.sh(f"trap 'journalctl -u lictor -o cat -n 30' ERR\n{script}")

    def unit(self, name):
        return self.sh(f"systemctl show -P {name} lictor")

    def configure(self, name, **settings):
        (self.machine.root / f"etc/lictor.d/{name}.json").write_text(json.dumps(settings))

    def restart(self):
        # Without the reset, systemd refuses a sixth start within ten seconds.
        self.sh("systemctl reset-failed; systemctl restart lictor")

    def get(self, path, port=8500):
        return run(*self.machine.network, "curl", "-sS", "--noproxy", "*", f"127.0.0.1:{port}{path}", check=False)

    def expect(self, condition):
        self.assertTrue(eventually(condition, pause_s=0.1), self.sh("journalctl -u lictor -o cat -n 30"))

    def expect_answer(self, name="web", port=53):
        self.expect(lambda: self.machine.dig(f"{name}.service.consul", port) == ADDRESS)

    def expect_answer_behind(self, interface, subnet):
        """Asks SUBNET.2 from another network namespace, which gets the interface."""
        self.sh(f"systemd-run --unit peer-{interface} -p Type=exec -p PrivateNetwork=yes sleep infinity")
        peer = run("pgrep", "-nx", "-P", self.machine.init, "sleep")
        run(*self.machine.network, "ip", "link", "set", interface, "netns", peer)
        there = ["nsenter", "--net", "-t", peer]
        run(*there, "ip", "address", "add", f"{subnet}.1/24", "dev", interface)
        run(*there, "ip", "link", "set", interface, "up")
        run(*there, "ethtool", "-K", interface, "tx", "off")
        self.expect(lambda: run(*there, "dig", f"@{subnet}.2", "+short", "web.service.consul", check=False) == ADDRESS)

    def expect_handover(self):
        before = self.unit("MainPID")
        self.sh(f"lictor upgrade -pid {before}")
        self.expect(lambda: self.unit("MainPID") not in (before, "0"))
        self.assertEqual((self.unit("ActiveState"), self.unit("NRestarts")), ("active", "0"))

    def test_01_it_is_installed_but_not_started(self):
        self.assertIn("systemctl enable --now lictor", self.machine.install("/previous.deb"))
        self.assertEqual((self.unit("ActiveState"), self.unit("UnitFileState")), ("inactive", "disabled"))
        self.assertEqual(self.sh("stat -c %U:%G:%a /etc/lictor.d /var/lib/lictor /var/log/lictor").split(),
                         ["root:lictor:750", "lictor:lictor:700", "lictor:lictor:750"])

    def test_02_it_serves_as_installed(self):
        self.sh("lictor validate /etc/lictor.d; systemctl enable --now lictor")
        self.sh(f"lictor services register -name web -address {ADDRESS}")
        self.expect_answer(port=8600)
        self.sh("lictor kv put colour red")
        self.assertIn("<!doctype html>", self.get("/ui/").lower())
        status = self.sh(f"cat /proc/{self.unit('MainPID')}/status")
        self.assertNotIn("Uid:\t0", status)
        self.assertFalse(int(re.search(r"CapPrm:\t(\w+)", status)[1], 16) & CAP_NET_ADMIN)

    def test_03_port_53_and_log_files_are_a_matter_of_uncommenting(self):
        self.sh("sed -i '/^#ports/,/^#}/s/^#//; s/^#log_/log_/' /etc/lictor.d/lictor.hcl")
        self.restart()
        self.expect_answer()
        self.sh("ls /var/log/lictor/*.log")

    def test_04_an_upgrade_keeps_data_and_lookups(self):
        hands_over = "    upgrade " in self.sh("lictor -help")
        with running(*self.machine.network, sys.executable, SOURCE / "tests/package/lookups.py", ADDRESS,
                     stdout=subprocess.PIPE, text=True) as asker:
            self.assertEqual(asker.stdout.readline(), "right\n")
            self.machine.install(PACKAGE)
            self.expect_answer()
            asker.terminate()
            report = json.load(asker.stdout)
        if hands_over:
            self.assertEqual((report["lost"], report["wrong"]), (0, 0), self.sh("journalctl -u lictor -o cat -n 50"))
        print(report)
        self.expect(lambda: self.sh(f"readlink /proc/{self.unit('MainPID')}/exe || true") == "/usr/bin/lictor")
        self.assertEqual((self.unit("ActiveState"), self.unit("NRestarts")), ("active", "0"))
        self.expect(lambda: self.get("/v1/kv/colour?raw") == "red")

    def test_05_the_old_agent_serves_on_if_the_new_cannot_start(self):
        before = self.unit("MainPID")
        self.configure("test", no_such_key=1)
        self.assertIn("still running", self.sh(f"dpkg -i {PACKAGE}"))
        self.assertEqual(self.unit("MainPID"), before)
        self.expect_answer()

    def test_06_checks_and_snapshots_find_their_libraries_in_the_sandbox(self):
        self.configure("test", enable_local_script_checks=True, ports={"grpc": 8502})
        self.restart()
        checks = [{"http": "http://localhost:8500/v1/status/leader"}, {"icmp": "127.0.0.1"},
                  {"h2ping": "127.0.0.1:8502", "h2ping_use_tls": False}, {"args": ["sh", "-c", "! touch /run/lock/x"]}]
        self.configure("db", service={"name": "db", "address": ADDRESS,
                                      "checks": [{**check, "interval": "1s"} for check in checks]})
        self.sh("systemctl reload lictor")
        self.expect_answer("db")
        self.sh("lictor snapshot save /tmp/state; rm /etc/lictor.d/db.json")
        self.assertNotIn("cannot load", self.sh("journalctl -u lictor"))

    def test_07_a_second_agent_runs_with_the_flags_it_is_told(self):
        flags = re.search(r"add:\n(.*)", self.machine.sh("timeout 60 lictor agent -dev", check=False))[1]
        self.sh(f"systemd-run --unit second -p Type=notify lictor agent -dev {flags}")
        self.expect(lambda: "127.0.0.1:9300" in self.get("/v1/status/leader", 9500))
        self.sh("systemctl stop second")

    def test_08_the_unit_allows_a_dpdk_port(self):
        self.configure("test", dataplane={
            "driver": "dpdk", "eal": ["--no-pci", "--no-huge", "-m", "256"], "lcores": [max(os.sched_getaffinity(0))],
            "ports": [{"device": "net_tap0,iface=wire0", "mac": "02:00:00:00:00:02", "addresses": ["10.99.0.2/24"],
                       "exception": "lictor0"}]})
        self.restart()
        self.expect_handover()
        self.expect_answer_behind("wire0", "10.99.0")

    def test_09_the_drop_in_allows_af_xdp(self):
        for command in ("link add near0 up type veth peer name far0", "link set far0 up", "address add 10.98.0.2/24 dev near0"):
            run(*self.machine.network, "ip", *command.split())
        self.configure("test", dataplane={"driver": "auto"}, addresses={"dns": "10.98.0.2"})
        self.sh("systemctl reset-failed; sed -n 's/^#   //p' /usr/share/lictor/af_xdp.conf | sh -e")
        self.expect_handover()
        self.expect_answer_behind("far0", "10.98.0")
        self.expect(lambda: "xdp" in run(*self.machine.network, "ip", "link", "show", "near0"))

    def test_10_a_stopped_agent_has_not_failed_and_stays_stopped(self):
        self.sh(f"systemctl stop lictor; rm /etc/lictor.d/test.json; dpkg -i {PACKAGE}")
        self.assertEqual((self.unit("ActiveState"), self.unit("Result")), ("inactive", "success"))

    def test_10a_only_a_new_installation_refuses_foreign_host_names(self):
        def status():
            return run(*self.machine.network, "curl", "-so", "/dev/null", "-w", "%{http_code}", "--noproxy", "*",
                       "-H", "Host: rebound.test", "127.0.0.1:8500/v1/agent/self")
        if not PREVIOUS.endswith(".deb"):
            self.restart()
            self.assertEqual(status(), "403")
        self.sh(f"systemctl stop lictor; rm -f /etc/lictor.d/allowed-hosts.hcl; dpkg -i {PACKAGE}")
        self.restart()
        self.assertEqual(status(), "200")
        self.assertIn("allowed_hosts", self.sh("lictor doctor || true"))

    def test_11_removing_stops_it_and_keeps_the_data(self):
        self.restart()
        self.sh("dpkg --remove lictor; test -f /etc/lictor.d/lictor.hcl; test -d /var/lib/lictor/raft")
        self.assertEqual(self.machine.sh("pgrep -u lictor", check=False), "")

    def test_12_purging_leaves_nothing(self):
        self.sh("rm -rf /etc/systemd/system/lictor.service.d; dpkg --purge lictor")
        self.assertEqual(self.sh("find /etc /usr /var -xdev -name '*lictor*'"), "")
