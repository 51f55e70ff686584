"""What tests of `lictor upgrade` share: an agent that changes its process, and questions that are all counted."""
import collections
import contextlib
import ctypes
import os
import re
import signal
import socket
import struct
import subprocess
import threading
from unittest import mock

import lictor_e2e
from lictor_e2e import BINARY, PATIENCE_S, eventually

PR_SET_CHILD_SUBREAPER = 36
WEB = "192.0.2.7"

# A successor becomes this process's child, as it would a service manager's.
ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


class Successor:
    """As much of subprocess.Popen as an Agent uses."""

    def __init__(self, pid):
        self.pid, self.returncode = pid, None

    def poll(self):
        if self.returncode is None:
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            self.returncode = os.waitstatus_to_exitcode(status) if pid else None
        return self.returncode

    def wait(self, within_s=PATIENCE_S):
        assert eventually(lambda: self.poll() is not None, within_s), "the agent does not end"
        return self.returncode

    def send_signal(self, number):
        os.kill(self.pid, number)

    def kill(self):
        self.send_signal(signal.SIGKILL)


def install(agent, script=None):
    """Makes the real program, or a shell command, the one that the agent finds at its next upgrade."""
    path = os.path.join(agent.folder, "lictor")
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    if script is None:
        os.symlink(BINARY, path)
    else:
        os.chmod(agent.write("lictor", f"#!/bin/sh\n{script}\n"), 0o755)
    return path


def install_faulty(agent, step, fault):
    install(agent, f"exec python3 -S {os.path.dirname(os.path.abspath(__file__))}/faulty_successor.py {step} {fault}")


@contextlib.contextmanager
def installed(agent, script=None):
    """Runs the agent from a path that install() can replace."""
    with contextlib.ExitStack() as stack:
        with mock.patch.object(lictor_e2e, "BINARY", install(agent, script)):
            stack.enter_context(agent)
        yield agent


def follow(agent, pid):
    old, agent.process = agent.process, Successor(pid)
    assert old.wait(PATIENCE_S) == 0, agent.log()


def upgrade(agent, *flags, status=0, after_switch=lambda: None):
    """Runs the command, and follows the agent to its new process if there is one. returns what was printed."""
    with agent.namespace.entered() if hasattr(agent, "namespace") else contextlib.nullcontext():
        result = subprocess.run([BINARY, "upgrade", f"-pid={agent.process.pid}", *flags], stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, timeout=3 * PATIENCE_S)
    if found := re.search(r"pid=(\d+)", result.stdout):
        after_switch()
        follow(agent, int(found[1]))
    assert result.returncode == status, f"{result.returncode}: {result.stdout}{agent.log()}"
    return result.stdout


def roll_back(agent):
    install_faulty(agent, "prepared", "die")
    said = upgrade(agent, status=1)
    assert "rolled back" in said, said
    install(agent)


class Repeated(threading.Thread):
    """Calls a function before, during and after a with block, which fails if a call does."""

    def __init__(self, step):
        super().__init__(daemon=True)
        self.step, self.count, self.error, self.ended = step, 0, None, threading.Event()

    def run(self):
        try:
            while not self.ended.wait(0.002):
                self.step()
                self.count += 1
        except Exception as error:
            self.error = error

    def await_step(self):
        before = self.count
        eventually(lambda: self.count > before + 1 or self.error, 2 * PATIENCE_S)

    def __enter__(self):
        self.start()
        self.await_step()
        return self

    def __exit__(self, kind, *_):
        if kind is None:
            self.await_step()
        self.ended.set()
        if kind is None:
            self.join()
            if self.error:
                raise self.error


def question(name, number):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack(">6H", number, 0x100, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, 1, 1)


def check_answer(answer):
    assert answer[3] & 15 == 0 and socket.inet_aton(WEB) in answer, f"a wrong answer: {answer}"


@contextlib.contextmanager
def asking(agent, name="web.service.consul", host="127.0.0.1"):
    """Every question has to be answered with WEB. A burst waits for the last, so no queue overflows under load."""
    numbers = collections.deque(range(65536))

    def burst():
        numbers.rotate(16)
        waiting = {numbers[i] for i in range(16)}
        for number in waiting:
            udp.send(question(name, number))
        while waiting:
            answer = udp.recv(4096)
            check_answer(answer)
            waiting.discard(int.from_bytes(answer[:2], "big"))

    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.settimeout(PATIENCE_S)
        udp.connect((host, agent.dns_port))
        with Repeated(burst):
            yield
