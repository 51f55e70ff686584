#!/usr/bin/env python3
"""bench/run: its arithmetic, and the program in a checkout whose parts report fixed figures."""
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

BENCH = Path(__file__).resolve().parents[2] / "bench"
sys.path.insert(0, str(BENCH))

from runner.comparison import compare
from runner.figures import Figure, decode, encode
from runner.parts import interleave
from runner.plots import plot_visibility

# The "agent" is a file that holds the rate.
HTTP = """rate=$(cat "$LICTOR_BINARY") && echo $rate "$@" >>calls
echo '{"figures": [{"what": "kv", "value": '$rate', "unit": "k/s", "better": "higher"}]}' >"$LICTOR_RESULTS/http.json"
"""
# Never ends by itself.
# The library is the last argument; here it holds the cycles.
KINDS = """for case in "the everyday mix" "A of 3"; do
echo '{"bench": "kinds", "case": "'$case'", "cycles": '$(cat $3)', "per_second": 1, "table_bytes_per_name": 200}'
echo "$case" >&2
done"""
FRAMES = """echo '{"bench": "frames", "names": 100000, "stage": "all", "cycles": %d}'"""


def turns(values, better="higher"):
    return [[] if value is None else [Figure("x", value, "s", better)] for value in values]


class Arithmetic(unittest.TestCase):
    def test_the_ratio_is_the_median_of_paired_ratios(self):
        [result] = compare(turns([20, 30, 80]), turns([10, 30, 40]))
        self.assertEqual((result.ratio, result.ratios, result.this.value, result.other.value), (2, [2, 1, 2], 30, 30))

    def test_a_verdict_needs_enough_turns_that_all_agree(self):
        for values, better, verdict in (([3] * 5, "higher", "better"), ([3] * 5, "lower", "worse"),
                                        ([1] * 5, "lower", "better"), ([3] * 4, "higher", ""),
                                        ([3, 3, 1, 3, 3], "higher", "within the spread")):
            self.assertEqual(compare(turns(values, better), turns([2] * len(values), better))[0].verdict, verdict)

    def test_missing_figures_and_zeros(self):
        for this, other, ratios in (([1], [None], []), ([None], [1], []), ([1], [0], []), ([0], [0], [1]),
                                    ([1, 6], [None, 2], [3])):
            self.assertEqual(compare(turns(this), turns(other))[0].ratios, ratios)

    def test_ambiguous_figures_are_refused(self):
        for figures in (turns([1])[0] * 2, turns([1], "more")[0]):
            self.assertRaises(ValueError, decode, encode(figures))

    def test_turns_advance_step_by_step(self):
        steps = []

        def turn(name, count):
            for _ in range(count):
                yield steps.append(name)
            return count

        self.assertEqual(interleave({"a": turn("a", 2), "b": turn("b", 4)}), {"a": 2, "b": 4})
        self.assertEqual("".join(steps), "ababbb")


class Plots(unittest.TestCase):
    def test_an_apostrophe_does_not_end_a_title(self):
        [(_name, script)] = plot_visibility({"client_lcore": {"samples_us": [1, 2]}})
        self.assertIn("a client agent's lcore", shlex.split(script))


class Program(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(BENCH / "runner", self.root / "bench/runner")
        for name in ("run", "common.py"):
            shutil.copy(BENCH / name, self.root / "bench")
        self.script("bench/http", HTTP)
        self.script("build/bench/micro/kinds", KINDS)
        for build, rate in (("build", 30), ("old/build", 20)):
            for name in ("answer", "clients", "zones"):
                self.script(f"{build}/bench/micro/{name}", "")
            (self.root / build / "dataplane").mkdir()
            (self.root / build / "dataplane/liblictor-dataplane.so").write_text(str(6000 // rate))
            self.script(f"{build}/bench/micro/frames", FRAMES % (3000 // rate))
            (self.root / build / "lictor").write_text(str(rate))

    def script(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)

    def bench(self, arguments, status=0):
        done = subprocess.run([sys.executable, "bench/run", "--no-build", *arguments.split()], cwd=self.root,
                              env={"PATH": os.environ["PATH"]}, capture_output=True, encoding="utf-8")
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def table(self):
        return (self.root / "bench/results/table.md").read_text(encoding="utf-8")

    def test_one_part_writes_its_table_and_is_compared_with_its_last_run(self):
        self.assertNotIn("last run", self.bench("http"))
        self.assertIn("| http: kv | 30 k/s |", self.table())
        (self.root / "build/lictor").write_text("60")
        for arguments in ("http", "--report"):
            self.assertIn("| 2.00 | higher | http: kv | 60 k/s | 30 k/s |", self.bench(arguments))

    def test_builds_alternate_and_ratios_come_first(self):
        self.bench("http --against old")
        self.assertEqual((self.root / "calls").read_text().splitlines(),
                         [f"{rate} --turn" for rate in (20, 30, 30, 20, 20, 30, 30, 20, 20, 30)])
        self.assertEqual(self.table().splitlines()[4],
                         "| 1.50 | 1.50 to 1.50 in 5 turns | better | http: kv | 30 k/s | 20 k/s |")

    def test_micro_measures_each_builds_library_and_runs_its_programs(self):
        text = self.bench("micro --against old/build --turns 1")
        self.assertRegex(text, r"0\.67 .* the everyday mix")
        self.assertRegex(text, r"0\.67 .* frame to frame")
        self.assertRegex(text, r"0\.67 .* A of 3")

    def test_a_failed_part_and_unusable_results_spoil_no_other(self):
        self.script("build/bench/micro/kinds", "echo no memory >&2; exit 1")
        self.script("bench/results/wal.json", "no JSON")
        (self.root / "bench/results/wire.json").write_text('{"cpu": "any"}')
        self.assertIn("ended early: no memory", self.bench("micro http --against old --turns 1", status=1))
        self.assertIn("| http: kv | 30 k/s |", self.table())
        self.assertIn("wire.json has no figures", self.table())

    def test_wrong_arguments_are_explained(self):
        for arguments, text in (("htp", "no part htp"), ("--against bench", "nothing is built"),
                                ("--against old --turns 0", "at least 1")):
            self.assertIn(text, self.bench(arguments, status=2))


if __name__ == "__main__":
    sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
    import cases
    cases.main()
