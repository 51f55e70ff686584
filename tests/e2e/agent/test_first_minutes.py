"""What a newcomer runs into: a mistyped flag, ports that are taken, a library that is not installed."""
import os
import re
import shlex
import signal
import subprocess
import tempfile
from unittest import mock

from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, main


def run(*arguments):
    return subprocess.run([BINARY, *arguments], capture_output=True, text=True, timeout=PATIENCE_S)


class FirstMinutes(TestCase):
    def test_a_mistyped_flag_is_answered_with_the_nearest(self):
        for typed, meant in (("dve", "dev"), ("data_dir", "data-dir"), ("Server", "server"), ("datac", "datacenter"),
                             ("x", None), ("frobnicate", None), ("d" * 64, None), ("d" * 65, None)):
            self.assertEqual(run("agent", f"-{typed}").stderr.splitlines(), [
                f"flag provided but not defined: -{typed}", *([f"Did you mean -{meant}?"] if meant else []),
                "Usage: lictor agent [options] (-help lists the options)"])

    def test_a_second_agent_is_told_of_all_that_is_taken(self):
        with Agent() as first:
            for flags, more in (([], ["-data-dir"]), ([f"-data-dir={first.folder}/second"], [])):
                done = run("agent", "-config-file", first.config_path, *flags)
                advised = shlex.split(re.search(r"add:\n(.*)", done.stderr)[1])
                self.assertEqual([flag.split("=")[0] for flag in advised],
                                 ["-http-port", "-dns-port", "-server-port", "-serf-lan-port", "-serf-wan-port", *more])
                self.assertEqual(done.returncode, 1)

    def test_sigterm_is_no_failure_to_a_service_manager(self):
        for is_managed in (True, False):
            agent = Agent({"leave_on_terminate": False})
            with mock.patch.dict(os.environ, NOTIFY_SOCKET=f"{agent.folder}/notify" if is_managed else ""), agent:
                self.assertLogged("reserves two files of 64 MiB", agent)
                agent.signal(signal.SIGTERM)
                self.assertEqual(agent.wait(), 0 if is_managed else 1)

    def test_a_missing_library_is_named_by_its_package(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        with open(os.path.join(os.path.dirname(BINARY), "dlopen_libraries.txt")) as file:
            late = {macro: names for macro, *names in map(str.split, file)}
        if not late:
            self.skipTest("the build links every library")
        sonames, (curl, archive, cares) = zip(*(late[f"DLOPEN_{name}"] for name in ("CURL", "ARCHIVE", "CARES")))
        for name in sonames:
            open(os.path.join(folder, name), "wb").close()
        with mock.patch.dict(os.environ, LD_LIBRARY_PATH=folder), Agent() as agent:
            address = f"127.0.0.1:{agent.http_port}"
            for command, *rest in (["members"], ["lock", "key", "true"], ["exec", "true"], ["watch", "-type=nodes"]):
                done = run(command, f"-http-addr={address}", *rest)
                self.assertIn(f"install {curl}", done.stderr.splitlines()[-1], command)
            self.assertIn(f"install {archive}", agent.get("/v1/snapshot")[1])
            for package, check in ((curl, {"HTTP": f"http://{address}/"}),
                                   (cares, {"TCP": f"agent.localhost:{agent.http_port}"})):
                agent.put("/v1/agent/check/register", {"Name": package, "Interval": "1s", **check})
                self.assertIn(f"install {package}", eventually(lambda: agent.get("/v1/agent/checks")[1][package]["Output"]))


if __name__ == "__main__":
    main()
