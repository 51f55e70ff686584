"""The program and the libraries of a build folder are hardened. usage: test_hardening.py BUILD_FOLDER"""
import json
import subprocess
import sys
import unittest
from pathlib import Path

BUILD = Path(sys.argv.pop(1))


def readelf(path, *options):
    return subprocess.check_output(["readelf", "--wide", *options, path], text=True, env={"PATH": "/usr/bin:/bin"})


class Hardening(unittest.TestCase):
    def test_the_program_and_shared_libraries(self):
        self.assertIn("PIE", readelf(BUILD / "lictor", "--dynamic"))
        for path in (BUILD / "lictor", BUILD / "dataplane/liblictor-answer.so", *BUILD.glob("dataplane/*-dataplane.so")):
            text = readelf(path, "--dyn-syms", "--dynamic", "--program-headers")
            for wanted in ("__stack_chk_fail", r"_chk@", "GNU_RELRO", "BIND_NOW", r"GNU_STACK.* RW  "):
                with self.subTest(path=path, wanted=wanted):
                    self.assertRegex(text, wanted)

    # A linked file loses the mark if one of the system's objects lacks it, so the archives are read.
    def test_control_flow_is_protected_in_every_member_of_the_archives(self):
        archives = list(BUILD.glob("*/liblictor-*.a"))
        self.assertTrue(archives)
        for archive in archives:
            members = readelf(archive, "--notes").split("File: ")[1:]
            self.assertEqual([text.split()[0] for text in members if "IBT" not in text and "BTI" not in text], [])

    @unittest.skipUnless((BUILD / "compile_commands.json").exists(), "needs CMAKE_EXPORT_COMPILE_COMMANDS")
    def test_no_file_is_exempt(self):
        wanted = ["-fstack-protector-strong", "-fstack-clash-protection"]
        if "LICTOR_FORTIFIED_ALREADY:INTERNAL=1" not in (BUILD / "CMakeCache.txt").read_text():
            wanted.append("-D_FORTIFY_SOURCE=")
        for entry in json.loads((BUILD / "compile_commands.json").read_text()):
            with self.subTest(entry["file"]):
                self.assertEqual([flag for flag in wanted if flag not in entry["command"]], [])
                self.assertRegex(entry["command"], "-fcf-protection|-mbranch-protection")
                self.assertNotRegex(entry["command"], "-fno-stack-|-protection=none")


if __name__ == "__main__":
    sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
    import cases
    cases.main()
