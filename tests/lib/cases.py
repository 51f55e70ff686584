"""Runs unittest cases and reports them as scripts/test counts them.

Each skipped case gets a line `skipped: NAME: REASON`, and the last line is `N passed, M failed, K skipped`.
"""
import inspect
import sys
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
ALL_SKIPPED = 77  # the exit status that ctest shows as a skip

running = False


def flatten(suite):
    for test in suite:
        if isinstance(test, unittest.TestSuite):
            yield from flatten(test)
        else:
            yield test


def name_of(path):
    path = Path(path).resolve()
    return str(path.relative_to(TESTS)) if path.is_relative_to(TESTS) else path.name


def name_of_case(case):
    return f"{name_of(inspect.getfile(type(case)))}::{'.'.join(case.id().split('.')[-2:])}"


def concerned(test, cases):
    """The cases that an outcome is about: unittest also reports subtests, and the set-up of classes and modules."""
    test = getattr(test, "test_case", test)
    if isinstance(test, unittest.TestCase):
        return [test]
    fixture, owner = test.id().rstrip(")").split(" (")
    return [case for case in cases if fixture.startswith("setUp") and case.id().startswith(owner + ".")]


def report(passed, failed, skipped):
    """Prints the closing lines and returns the exit status. `skipped` holds (name, reason)."""
    sys.stderr.flush()
    for name, reason in skipped:
        print(f"skipped: {name}: {' '.join(str(reason).split())}")
    print(f"{passed} passed, {failed} failed, {len(skipped)} skipped", flush=True)
    return 1 if failed or not (passed or skipped) else 0 if passed else ALL_SKIPPED


class Runner(unittest.TextTestRunner):
    def run(self, test):
        global running
        cases, running = list(flatten(test)), True
        result = super().run(test)
        running = False
        bad = [test for test, _ in result.failures + result.errors] + result.unexpectedSuccesses
        failed = {case.id() for test in bad for case in concerned(test, cases) or [test]}
        skipped = {case.id(): (name_of_case(case), reason) for test, reason in result.skipped
                   for case in concerned(test, cases) if case.id() not in failed}
        passed = sum(case.id() not in failed and case.id() not in skipped for case in cases)
        result.status = report(passed, len(failed), list(skipped.values()))
        return result


def run_suite(suite):
    """Returns 0, also when all was skipped, or 1."""
    return int(Runner(sys.stdout, verbosity=2).run(suite).status == 1)


def main():
    """unittest.main() with this report."""
    sys.exit(unittest.main(testRunner=Runner, verbosity=2, exit=False).result.status)


def skip(reason):
    """Skips the case that runs; before main(), every case of the program."""
    if running:
        raise unittest.SkipTest(reason)
    cases = flatten(unittest.defaultTestLoader.loadTestsFromModule(sys.modules["__main__"]))
    sys.exit(report(0, 0, [(name, reason) for name in list(map(name_of_case, cases)) or [name_of(sys.argv[0])]]))
