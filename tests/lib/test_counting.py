"""Whatever way a case is skipped or fails, it is counted as that."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import cases

HERE = Path(__file__).resolve().parent
HEAD = f"import sys, unittest\nsys.path.insert(0, {str(HERE)!r})\nimport cases\n"
TWO = "class A(unittest.TestCase):\n    def test_a(self): pass\n    def test_b(self): pass\n"
PROGRAMS = {  # text: status, closing line
    TWO: (0, "2 passed, 0 failed, 0 skipped"),
    "": (1, "0 passed, 0 failed, 0 skipped"),
    "@unittest.skip('why')\n" + TWO: (77, "0 passed, 0 failed, 2 skipped"),
    TWO + "cases.skip('why')\n": (77, "0 passed, 0 failed, 2 skipped"),
    "cases.skip('why')\n": (77, "0 passed, 0 failed, 1 skipped"),
    TWO + "    def test_c(self): cases.skip('why')\n": (0, "2 passed, 0 failed, 1 skipped"),
    TWO + "    @classmethod\n    def setUpClass(cls): cases.skip('why')\n": (77, "0 passed, 0 failed, 2 skipped"),
    TWO + "def setUpModule(): cases.skip('why')\n": (77, "0 passed, 0 failed, 2 skipped"),
    TWO + "    @classmethod\n    def setUpClass(cls): 1 / 0\n": (1, "0 passed, 2 failed, 0 skipped"),
    TWO + "    @classmethod\n    def tearDownClass(cls): 1 / 0\n": (1, "2 passed, 1 failed, 0 skipped"),
    TWO + "    def test_c(self):\n        for i in 1, 2:\n            with self.subTest(i): 1 / 0\n":
        (1, "2 passed, 1 failed, 0 skipped"),
}


class Counting(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def program(self, name, text):
        (self.folder / name).write_text(HEAD + text + "cases.main()\n")
        return self.folder / name

    def check(self, command, status, closing):
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        lines = done.stdout.splitlines()
        self.assertEqual((done.returncode, lines[-1]), (status, closing))
        self.assertEqual(sum(line.startswith("skipped: ") for line in lines), int(closing.split()[-2]))

    def test_cases_of_a_program(self):
        for text, outcome in PROGRAMS.items():
            with self.subTest(text):
                self.check([sys.executable, self.program("one.py", text)], *outcome)

    def test_cases_under_ctest(self):
        mixed = self.program("mixed.py", TWO + "    def test_c(self): cases.skip('why')\n")
        (self.folder / "CTestTestfile.cmake").write_text(f"""
            add_test(mixed "{sys.executable}" "{mixed}")
            add_test(plain true)
            add_test(silent sh -c "exit 77")
            set_tests_properties(silent PROPERTIES SKIP_RETURN_CODE 77)
            add_test(bad_end sh -c "echo 2 passed, 0 failed, 0 skipped; exit 1")
            add_test(bad_path "{self.folder}/absent")""")
        for selection, *outcome in (("mixed|plain|silent", 0, "3 passed, 0 failed, 2 skipped"),
                                    ("bad", 1, "2 passed, 2 failed, 0 skipped"),
                                    ("nothing", 1, "0 passed, 1 failed, 0 skipped")):
            with self.subTest(selection):
                self.check([HERE / "ctest_cases", self.folder, "-R", selection], *outcome)


if __name__ == "__main__":
    cases.main()
