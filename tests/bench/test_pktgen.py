#!/usr/bin/env python3
"""scripts/pktgen/run and its generator, against an agent and against servers with known faults."""
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))

import mix
import trials
from pktgen.targets import loopback_framers

ROOT = Path(__file__).resolve().parents[2]
SMALL = "--no-build --services 100 --count 400 --seconds 0.05 --resolution 50 --max-rate 1000 --patience 5"


class Fixture(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def serve(self, copies=lambda message: 1):
        """A server that sends so many refusals. Returns its port."""
        udp = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        udp.bind(("127.0.0.1", 0))

        def run():
            while (received := udp.recvfrom(2048))[0]:
                for _ in range(copies(received[0])):
                    udp.sendto(received[0][:2] + b"\x81\x05" + received[0][4:], received[1])

        thread = threading.Thread(target=run)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(udp.sendto, b"", udp.getsockname())
        return udp.getsockname()[1]


class Generator(Fixture):
    def start(self, port, patience_s):
        setup = trials.Setup(loopback_framers(port)[:1], min(os.sched_getaffinity(0)), 4, naps=True, patience_s=patience_s)
        queries = [(mix.encode_question(0, b"\1" + name, 1), False) for name in (b"a", b"b", b"c", b"d")]
        return self.enterContext(trials.Generator(setup, queries, {}))

    def test_a_duplicate_does_not_make_up_for_a_loss(self):
        generator = self.start(self.serve(lambda message: {b"a": 0, b"b": 2}.get(message[13:14], 1)), 1)
        generator.begin(400, 0.1, catch_up_rate=1e6)
        trial = generator.result()
        self.assertEqual((trial.lost, trial.rcodes[5], trial.limit()[0]),
                         (-(-trial.sent // 4), trial.answered, "server"))
        self.assertEqual((trial.faults, trial.verified), ([], trial.answered))

    def test_a_stalled_generator_shows_in_the_latency(self):
        asked = threading.Event()
        generator = self.start(self.serve(lambda _: asked.set() or 1), 5)
        generator.begin(100, 1, catch_up_rate=1e6)
        asked.wait(30)
        generator.process.send_signal(signal.SIGSTOP)
        time.sleep(0.8)
        generator.process.send_signal(signal.SIGCONT)
        trial = generator.result()
        self.assertGreater(trial.latency_us["75"], trial.stall_ms * 1000 / 4)
        self.assertGreater(trial.stall_ms, 500)


class Command(Fixture):
    def run_it(self, arguments, status=0):
        done = subprocess.run([ROOT / "scripts/pktgen/run", *SMALL.split(), "--output", self.folder, *arguments.split()],
                              capture_output=True, text=True, cwd=self.folder, timeout=300, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertNotIn("Traceback", done.stderr)
        return done.stdout + done.stderr

    def cases(self):
        return json.loads((self.folder / "lossless.json").read_bytes())["cases"]

    def test_an_agent_of_its_own_in_three_cases(self):
        text = self.run_it("--changes 100 --heartbeats 500")
        self.assertRegex(text, r"15\.\d% NXDOMAIN|14\.\d% NXDOMAIN")
        self.assertIn("verified against the catalog; 0 were wrong", text)
        self.assertNotIn("accepted at most 0.0%", text)
        self.assertEqual([(case["name"], list(case["loads"])) for case in self.cases()],
                         [(name, ["10", "50", "90"]) for name in ("alone", "catalog changes", "heartbeats")])
        self.assertEqual((self.folder / "lossless.png").exists(), shutil.which("gnuplot") is not None)

    def test_another_server_with_a_list_of_questions(self):
        (self.folder / "list").write_text("example.org MX\n")
        self.assertIn("100.0% REFUSED", self.run_it(f"--server 127.0.0.1:{self.serve()} --questions list"))
        self.assertEqual([case["name"] for case in self.cases()], ["alone"])

    def test_wrong_arguments_are_explained(self):
        (self.folder / "empty").touch()
        silent = f"--server 127.0.0.1:{self.serve(lambda _: 0)}"
        for arguments, words in (("--questions none", "none: No such file"), ("--questions empty", "holds no DNS question"),
                                 ("--server 127.0.0.1:99999", "port from 1 to 65535"), ("--device eth0", "needs --server"),
                                 (f"{silent} --patience 0.05", "no answer from 127.0.0.1"),
                                 (f"{silent} --source 127.0.0.2 --device ffff:ff:1f.7", "no PCI device"),
                                 (f"{silent} --source 127.0.0.2 --device nothing0", "no interface of this host")):
            self.assertIn(words, self.run_it(arguments, 2))


if __name__ == "__main__":
    sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
    import cases
    cases.main()
