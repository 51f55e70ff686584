"""A name server of one's own, in a namespace where the system's settings name it. Standard library only."""
import contextlib
import os
import socket
import struct
import subprocess
import sys
import tempfile
import threading

from lictor_e2e import skip

ADDRESS = "127.0.0.53"
SETTINGS = {"resolv.conf": f"nameserver {ADDRESS}\n", "nsswitch.conf": "hosts: files dns\n",
            "hosts": "127.0.0.1 localhost\n"}
FOLDER = "LICTOR_TEST_ETC"


def enter_namespace_or_skip():
    """Starts the test again where only the loopback interface is, and files of its own lie over /etc."""
    if FOLDER in os.environ:
        run("ip", "link", "set", "lo", "up")
        for name in SETTINGS:
            run("mount", "--bind", f"{os.environ[FOLDER]}/{name}", f"/etc/{name}")
        return
    command = ["unshare", "--net", "--mount"] + ([] if os.geteuid() == 0 else ["--map-root-user"])
    if subprocess.run(command + ["true"], capture_output=True).returncode != 0:
        skip("needs root, or user namespaces")
    with tempfile.TemporaryDirectory(prefix="lictor-etc-") as folder:
        for name, text in SETTINGS.items():
            with open(f"{folder}/{name}", "w", encoding="utf-8") as file:
                file.write(text)
        sys.exit(subprocess.run(command + [sys.executable] + sys.argv,
                                env={**os.environ, FOLDER: folder}).returncode)


def run(*command):
    subprocess.run(command, check=True)


@contextlib.contextmanager
def settings(**files):
    """Other texts for resolv.conf (resolv=...) or hosts (hosts=...), for the length of a with block."""
    def write(texts):
        for name, text in texts.items():
            with open(f"/etc/{name}", "w", encoding="utf-8") as file:
                file.write(text)
    changed = {"hosts" if name == "hosts" else f"{name}.conf": text for name, text in files.items()}
    write(changed)
    try:
        yield
    finally:
        write({name: SETTINGS[name] for name in changed})


class NameServer:
    """Knows the addresses it is given, denies other names, and never answers for those below silent.test."""

    def __init__(self, names, address=ADDRESS, ttl_s=300):
        self.names, self.ttl_s = names, ttl_s
        self.asked = []  # (name, type)
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        self.thread = threading.Thread(target=self.serve, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_error):
        self.socket.sendto(b"", self.socket.getsockname())
        self.thread.join()
        self.socket.close()

    def serve(self):
        while True:
            question, client = self.socket.recvfrom(512)
            if not question:
                return
            answer = self.answer(question)
            if answer:
                self.socket.sendto(answer, client)

    def answer(self, question):
        labels, at = [], 12
        while question[at]:
            labels.append(question[at + 1:at + 1 + question[at]].decode())
            at += 1 + question[at]
        name = ".".join(labels).lower()
        kind = {1: "A", 28: "AAAA"}[struct.unpack_from("!H", question, at + 1)[0]]
        self.asked.append((name, kind))
        if name.endswith("silent.test"):
            return None
        records = b""
        found = [a for a in self.names.get(name, []) if (":" in a) == (kind == "AAAA")]
        for address in found:
            data = socket.inet_pton(socket.AF_INET6 if ":" in address else socket.AF_INET, address)
            records += struct.pack("!HHHIH", 0xc00c, 1 if kind == "A" else 28, 1, self.ttl_s,
                                   len(data)) + data
        return (question[:2] + struct.pack("!HHHHH", 0x8180 | (0 if name in self.names else 3), 1,
                                           len(found), 0, 0) + question[12:at + 5] + records)
