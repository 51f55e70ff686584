"""scripts/setup on systems without apt, whose tools are played by small scripts."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import cases

SETUP = Path(__file__).resolve().parents[2] / "scripts/setup"
LACKING = 'case "$*" in *{0}*) exit 1 ;; esac'


class Setup(unittest.TestCase):
    def run_with(self, environment=None, **tools):
        """Runs it as root with only these tools beside the shell's. Returns the status and all output."""
        with tempfile.TemporaryDirectory() as folder:
            for name in ("bash", "dirname", "awk", "env"):
                os.symlink(shutil.which(name), f"{folder}/{name}")
            present = dict.fromkeys(("cc", "c++", "cmake", "ninja", "dig", "curl", "ip", "ps", "python3"), ":")
            for name, text in {**present, "id": "echo 0", **tools}.items():
                path = Path(folder, name.replace("_", "-"))
                path.write_text(f"#!/bin/sh\n{text}\n")
                path.chmod(0o755)
            done = subprocess.run([SETUP], env={"PATH": folder, "LICTOR_HUGEPAGES": "0", **(environment or {})},
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        return done.returncode, done.stdout

    def test_dnf_installs_only_what_is_missing(self):
        status, said = self.run_with(rpm=LACKING.format("jansson"), dnf='echo "dnf $*"', pkg_config=":")
        self.assertEqual(status, 0, said)
        self.assertIn("dnf install -y jansson-devel\n", said)

    def test_a_failure_of_dnf_names_the_repositories(self):
        status, said = self.run_with(rpm=LACKING.format("jansson"), dnf="exit 1", pkg_config=":")
        self.assertEqual(status, 1)
        self.assertRegex(said, "jansson-devel.*CRB.*EPEL")

    def test_a_dpdk_from_elsewhere_is_used(self):
        status, said = self.run_with(rpm=LACKING.format("dpdk"), dnf="exit 1", pkg_config=":")
        self.assertEqual(status, 0, said)

    def test_another_system_goes_on_when_all_is_there(self):
        status, said = self.run_with(pkg_config=":")
        self.assertEqual(status, 0, said)

    def test_another_system_is_told_what_it_lacks(self):
        status, said = self.run_with(pkg_config=LACKING.format("libdpdk"))
        self.assertEqual(status, 1)
        self.assertIn("libdpdk", said)
        self.assertNotIn("jansson", said)

    def test_a_build_without_dpdk_does_not_want_it(self):
        status, said = self.run_with({"LICTOR_DPDK": "OFF"}, pkg_config=LACKING.format("libdpdk"))
        self.assertEqual(status, 0, said)


if __name__ == "__main__":
    cases.main()
