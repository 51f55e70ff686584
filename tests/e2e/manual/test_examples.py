#!/usr/bin/env python3
"""The commands and configurations of the README and the guides, as they stand. CONTRIBUTING.md has the kinds of blocks."""
import functools
import os
import re
import shlex
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pages
from lictor_e2e import BINARY, DIES_WITH_TEST, TestCase, main

from cases import flatten  # isort: skip (lictor_e2e has put it on the path)

UNSHARE = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--mount", "--net", "--uts", "--pid", "--kill-child"]
ENVIRONMENT = {name: value for name, value in os.environ.items() if name == "PATH" or name.endswith("SAN_OPTIONS")}


def run(*command, **options):
    return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          env=ENVIRONMENT, timeout=200, **options)


def validate(text, extension="hcl"):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "0.hcl").write_text('data_dir = "/var/lib/lictor"\nbind_addr = "127.0.0.1"\n')
        Path(folder, f"1.{extension}").write_text(text)
        return run(BINARY, "validate", folder)


@functools.cache
def has_dpdk():
    port = '{ device = "net_tap0", addresses = ["10.0.0.1/8"] }'
    return validate(f'dataplane {{ driver = "dpdk", lcores = "auto", ports = [{port}] }}').returncode == 0


@functools.cache
def has_namespaces():
    return run(*UNSHARE, "--mount-proc", "true").returncode == 0


@functools.cache
def flags_by_command():
    """From the reference, which test_reference.py holds to the program."""
    _, *parts = re.split(r"^#+ (.*)\n", (pages.REFERENCE / "commands.md").read_text(), flags=re.M)
    texts = dict(zip(parts[::2], parts[1::2]))
    flags = {title: set(re.findall(r"^\| `-([\w-]+)", text, re.M)) for title, text in texts.items()}
    return {title: own | {"help"} | (flags["Common flags"] if "#common-flags" in texts[title] else set())
            for title, own in flags.items()}


def faults_of_call(line):
    """The subcommands and flags of `lictor` in a line that the program does not have."""
    known = flags_by_command()
    for call in re.findall(r"""(?:^|sudo |-u lictor |build/|\$\(|\| )lictor ((?:'[^']*'|"[^"]*"|[^|;&#)])+)""", line):
        command, words = "lictor", re.sub(r"""'[^']*'|"[^"]*\"""", "TEXT", call).split()
        while words and any(f"{name} ".startswith(f"{command} {words[0]} ") for name in known):
            command += f" {words.pop(0)}"
        if words and words[0].islower() and words[0][0] != "-" and any(name.startswith(f"{command} ") for name in known):
            yield f"{command} {words[0]}"
        elif command != "lictor":
            yield from (f"{command} {word}" for word in words
                        if re.match(r"--?[a-z]", word) and word.lstrip("-").partition("=")[0] not in known.get(command, {"help"}))


def steps(blocks):
    for i, block in enumerate(blocks):
        if block.kind == "sh alone" or i == 0:
            yield f"step {block.line} 'systemctl {'stop' if block.kind == 'sh alone' else 'start'} lictor'"
        for command, line in pages.commands(block):
            command, _, text = command.partition("# prints ")
            command = re.sub(r"&\s+#.*$", "&", command).rstrip()
            yield shlex.join(["expect", str(line), command, text] if text else ["step", str(line), command])


class Examples(TestCase):
    """A case for each page. Their agents mostly wait, so several pages are tried at once."""

    trials = {}

    def check_calls(self, page):
        for line in re.findall(r"`((?:sudo .*?)?lictor [^`]*)`", pages.prose(page)):
            self.assertEqual(list(faults_of_call(line)), [])
        for block in pages.blocks(page):
            if block.kind == "sh check":
                self.assertEqual(run("bash", "-nc", block.text).stdout, "")
                for command, line in pages.commands(block):
                    self.assertEqual(list(faults_of_call(command)), [], f"line {line}")
                    for script in re.findall(r"(?:^|sudo )((?:scripts|bench)/\S+)", command):
                        self.assertTrue(os.access(pages.SOURCE / script, os.X_OK), f"line {line}: {script}")

    def run_commands(self, blocks):
        if not has_namespaces():
            self.skipTest("needs root or user namespaces")
        if any("net_tap" in block.text for block in blocks) and not os.access("/dev/net/tun", os.W_OK):
            self.skipTest("needs access to /dev/net/tun")
        with tempfile.TemporaryDirectory(prefix="lictor-manual-") as folder:
            Path(folder, "steps").write_text("\n".join(steps(blocks)) + "\n")
            done = run(*DIES_WITH_TEST, *UNSHARE, Path(__file__).resolve().with_name("sandbox"), folder, pages.SOURCE, BINARY)
        self.assertEqual(done.returncode, 0, done.stdout)

    def try_page(self, page):
        blocks = pages.blocks(page)
        self.assertNotRegex(pages.prose(page), r"\n\n {4}", "an indented block would escape this test: fence it")
        self.assertEqual({block.kind for block in blocks if re.match(r"$|(ba)?sh|console", block.kind)}
                         - {"sh", "sh alone", "sh check"}, set())
        self.check_calls(page)
        if any('"dpdk"' in block.text for block in blocks) and not has_dpdk():
            self.skipTest("the program was built without DPDK")
        for block in blocks:
            if block.kind in ("hcl", "json"):
                done = validate(block.text, block.kind)
                self.assertEqual(done.returncode, 0, f"line {block.line}: {done.stdout}")
                self.assertNotRegex(done.stdout, "deprecated|no effect", f"line {block.line}")
        if runnable := [block for block in blocks if block.kind in ("sh", "sh alone")]:
            self.run_commands(runnable)

    def test_a_wrong_example_is_found(self):
        self.assertEqual(list(faults_of_call("sudo lictor kv get -recurse -deep a | lictor snapshot keep")),
                         ["lictor kv get -deep", "lictor snapshot keep"])
        with self.assertRaisesRegex(AssertionError, "line 8: curl"):
            self.run_commands([pages.Block("sh", "lictor kv put a b\ncurl http://127.0.0.1:8500/v1/kv/b\n", 7)])


CASES = {"test_" + re.sub(r"\W", "_", str(page.relative_to(pages.SOURCE).with_suffix(""))): page for page in pages.GUIDES}
for name in CASES:
    setattr(Examples, name, lambda self, name=name: self.trials[name]() if name in self.trials else self.try_page(CASES[name]))


def load_tests(_loader, selected, _pattern):
    pool = ThreadPoolExecutor(6)
    for case in flatten(selected):
        if (name := case.id().rpartition(".")[2]) in CASES:
            Examples.trials[name] = pool.submit(case.try_page, CASES[name]).result
    return selected


if __name__ == "__main__":
    main()
