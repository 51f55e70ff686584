"""The end-to-end cases of HTTPS, with a libcurl that uses OpenSSL as that of Fedora and RHEL does."""
import os
import re
import tempfile
import unittest
from pathlib import Path

from lictor_e2e import TestCase
from machine import BUILD, SOURCE, run

CASES = {
    "checks_run": ["https"],
    "cli": ["variables_of_tls"],
    "follow": ["https_is_verified", "certificate_for_clients"],
    "logins": ["discovered_keys", "source_of_keys", "kubernetes_reviews"],
    "tls": ["commands_refuse", "checks_show_the_agents_certificate", "https_alone"],
}


class OpenSsl(TestCase):
    @classmethod
    def setUpClass(cls):
        run("cmake", "--build", BUILD, "--target", "lictor")
        soname = re.search(r"DLOPEN_CURL (\S+)", (BUILD / "dlopen_libraries.txt").read_text())
        library = re.search(r"libcurl\.so\.4 .*=> (.*)", run("/sbin/ldconfig", "-p"))
        if not soname or not library:
            raise unittest.SkipTest("needs libcurl4, and a build that loads libcurl late")
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        Path(folder, soname[1]).symlink_to(library[1])
        cls.env = {**os.environ, "LD_LIBRARY_PATH": folder, "LICTOR_BINARY": BUILD / "lictor", "PYTHONDONTWRITEBYTECODE": "1"}

    def test_the_program_loads_that_library(self):
        said = run("env", "LD_DEBUG=libs", BUILD / "lictor", "info", f"-http-addr=unix://{BUILD}/none", check=False, env=self.env)
        self.assertRegex(said, r"calling init: .*libssl\.so")

    def test_https_is_verified_as_with_gnutls(self):
        for name, patterns in CASES.items():
            with self.subTest(name):
                script = next(SOURCE.glob(f"tests/e2e/*/test_{name}.py"))
                said = run(SOURCE / "tests/e2e/run", script, *(f"-k{text}" for text in patterns), env=self.env)
                self.assertGreaterEqual(int(re.search(r"^Ran (\d+)", said, re.M)[1]), len(patterns))
