"""The RPMs, as far as Debian can try them: without rpm's check of dependencies and without its systemd macros."""
import shutil
import tempfile
import unittest
from pathlib import Path

from lictor_e2e import TestCase, eventually
from machine import BUILD, SOURCE, Machine, packages, run


@unittest.skipUnless(shutil.which("rpmbuild"), "needs rpmbuild")
class Rpm(TestCase):
    @classmethod
    def setUpClass(cls):
        paths = run(SOURCE / "scripts/package", "--rpm", BUILD).splitlines()
        cls.packages = {Path(path).name.rsplit("-", 2)[0]: path for path in paths if path.endswith(".rpm")}

    def query(self, name, option):
        return run("rpm", "--query", "--package", option, self.packages[name])

    def test_the_configuration_is_marked(self):
        self.assertEqual(self.query("lictor", "--configfiles"), "/etc/lictor.d/lictor.hcl")

    def test_libraries_loaded_late_are_required(self):
        self.assertRegex(self.query("lictor", "--requires"), r"libcurl.*\.so\.4\(\)\(64bit\)")

    def test_the_answer_library_needs_no_dpdk(self):
        for name in ("lictor-answer", "lictor-answer-devel"):
            self.assertNotRegex(self.query(name, "--requires"), "librte|dpdk|dataplane")
        self.assertIn("/usr/include/lictor/answer.h", self.query("lictor-answer-devel", "--list"))
        self.assertNotIn("responder.h", self.query("lictor-answer-devel", "--list"))

    def test_the_packaged_program_runs(self):
        with tempfile.TemporaryDirectory() as root:
            run("sh", "-c", 'rpm2archive - <"$0" | tar -xz', self.packages["lictor"], cwd=root)
            self.assertEqual(run(f"{root}/usr/bin/lictor", "version"), run(BUILD / "lictor", "version"))

    def test_it_installs_serves_hands_over_and_goes(self):
        with Machine() as machine:
            needs = run("dpkg-deb", "--field", next(packages().glob("lictor_*")), "Depends")
            names = " ".join(need.split()[0] for need in needs.split(",")) + " rpm"
            machine.download(names)
            run("rpm", "--root", machine.root, "--dbpath=/var/lib/rpm", "--install", "--nodeps", self.packages["lictor"])
            shutil.copy(self.packages["lictor"], machine.root / "lictor.rpm")
            machine.boot()
            machine.install(names)
            self.assertEqual(machine.sh("stat -c %U:%G:%a /etc/lictor.d /var/lib/lictor /var/log/lictor").split(),
                             ["root:lictor:750", "lictor:lictor:700", "lictor:lictor:750"])
            machine.sh("systemctl start lictor; lictor services register -name web -address 192.0.2.7")
            self.assertTrue(eventually(lambda: machine.dig("web.service.consul", 8600) == "192.0.2.7"))

            main_pid = "systemctl show -P MainPID lictor"
            before = machine.sh(main_pid)
            machine.sh("rpm --dbpath=/var/lib/rpm --reinstall --nodeps /lictor.rpm")
            self.assertTrue(eventually(lambda: machine.sh(main_pid) not in (before, "0")))
            self.assertEqual(machine.dig("web.service.consul", 8600), "192.0.2.7")

            machine.sh("rpm --dbpath=/var/lib/rpm --erase --nodeps lictor; test ! -e /usr/bin/lictor")
            self.assertEqual(machine.sh(main_pid), "0")
            machine.sh("test -d /var/lib/lictor/raft")
