"""The RPMs, as far as a host of another family can try them: without their scriptlets and dependencies."""
import shutil
import tempfile
import unittest
from pathlib import Path

from lictor_e2e import TestCase
from machine import BUILD, SOURCE, run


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
