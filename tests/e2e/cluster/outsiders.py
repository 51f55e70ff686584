#!/usr/bin/env python3
"""Three servers serve on while everything around them fails in turn: name servers and recursors that say
nothing, check targets that accept and never answer, scripts that hang, clients that send half a request, a log
that nobody reads, a full disk, and servers that are paused, killed or replaced by an empty machine.

    tests/e2e/cluster/outsiders.py                each of them once
    tests/e2e/cluster/outsiders.py --minutes 60   in random order until the time is over
    ... --seed N                                  the same order again
    ... --only name_server,full_disk              these

Every write that was acknowledged is on every server after each of the next rounds of all outsiders, and is then
deleted, so that memory and descriptors at the end can be held to those after the first round; the first server is
never killed, so that a leak adds up. Healthy checks have stayed passing. Prints the longest waits of DNS and HTTP
while each outsider failed, at servers that were not themselves at fault.

A server's memory rises by some 10 MiB in the first quarter of an hour, while bounded histories fill, above all the
16,384 changes kept for client agents. Each round prints it.
"""
import argparse
import collections
import contextlib
import fcntl
import http.client
import http.server
import json
import os
import random
import shutil
import socket
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../bench"))

from common import TYPE_A, decode_answer, encode_query  # noqa: E402 (found by the line above)
from servers import PATIENCE_S, Cluster, eventually, run  # noqa: E402
from name_server import NameServer, enter_namespace_or_skip  # noqa: E402
from soak import resident_bytes  # noqa: E402

SERVERS = 3
DISK = "600m"          # the log is kept in files of 64 MiB, made in advance
LOST_S = 10.0          # a question to a server that is killed has no answer
HANGING = 20           # checks, clients or questions at a time and server
GROWTH = 0.25          # of memory after the first round, and
GROWTH_BYTES = 32 << 20
GROWTH_DESCRIPTORS = 16
KEPT_ROUNDS = 5
FOLDERS = KEPT_ROUNDS + 2  # used in turn: each deleted name would otherwise leave a tombstone for 15 minutes
BROKEN = (OSError, ValueError, http.client.HTTPException)
RECURSOR = "127.0.0.54"


class LogReader:
    """Takes a server's log from a pipe, and can stop taking it."""

    def __init__(self, path):
        os.mkfifo(path)
        # Open for writing, too, so that a server that ends is no end of file.
        self.pipe = os.open(path, os.O_RDWR)
        fcntl.fcntl(self.pipe, fcntl.F_SETPIPE_SZ, 4096)  # soon full
        self.lines = collections.deque(maxlen=200)
        self.reading = threading.Event()
        self.reading.set()
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        while True:
            self.reading.wait()
            self.lines.append(os.read(self.pipe, 65536).decode(errors="replace"))

    def text(self):
        return "".join(self.lines)


class Worker(threading.Thread):
    """Asks one server again and again; its longest wait counts while that server is not at fault."""

    def __init__(self, soak, server, pause_s):
        super().__init__(daemon=True)
        self.soak, self.server, self.pause_s = soak, server, pause_s
        self.longest_s = 0.0

    def run(self):
        while not self.soak.ended.wait(self.pause_s):
            begin = time.monotonic()
            try:
                self.ask()
            except BROKEN as error:
                if self.soak.sound_since[self.server.number] < begin:
                    self.soak.errors.append(f"{type(self).__name__} at {self.server.address}: {error!r}")
                continue
            if self.soak.sound_since[self.server.number] < begin:
                self.longest_s = max(self.longest_s, time.monotonic() - begin)


class Dns(Worker):
    def ask(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asking:
            asking.settimeout(LOST_S)
            asking.connect((self.server.address, self.server.cluster.ports["dns"]))
            asking.send(encode_query("steady.service.consul", TYPE_A, 7))
            _ident, code, _name, _kind, records = decode_answer(asking.recv(4096))
        if code != 0 or not records:
            raise ValueError(f"rcode {code}, {records}")


class Http(Worker):
    def ask(self):
        status, text = self.server.request("GET", "/v1/catalog/service/steady?stale", timeout_s=PATIENCE_S)
        if status != 200 or not json.loads(text):
            raise ValueError(f"{status} {text[:200]}")


class Writer(threading.Thread):
    """Writes keys through one server, and remembers which were acknowledged."""

    def __init__(self, soak, server):
        super().__init__(daemon=True)
        self.soak, self.server, self.acknowledged = soak, server, []

    def run(self):
        counts = collections.Counter()
        while not self.soak.ended.wait(0.05):
            round_number = self.soak.round
            counts[round_number] += 1
            key = f"soak/{round_number % FOLDERS}/{self.server.number}-{counts[round_number]}"
            with contextlib.suppress(*BROKEN):
                if self.server.request("PUT", f"/v1/kv/{key}", key)[0] == 200:
                    self.acknowledged.append((round_number, key))


class Silent:
    """A TCP port that accepts and says nothing."""

    def __init__(self):
        self.socket = socket.create_server(("127.0.0.1", 0), backlog=1024)
        self.port = self.socket.getsockname()[1]


class Quick(http.server.BaseHTTPRequestHandler):
    """The target of the check that has to stay passing."""

    def do_GET(self):
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_arguments):
        pass


class Soak:
    def __init__(self, cluster, seed):
        self.cluster, self.random = cluster, random.Random(seed)
        self.ended = threading.Event()
        self.errors, self.sound_since, self.round = [], [0.0] * SERVERS, 0
        self.silent = Silent()
        self.writers = [Writer(self, server) for server in cluster.servers]
        self.workers = [kind(self, server, 0.05) for server in cluster.servers for kind in (Dns, Http)]
        self.target = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Quick)
        threading.Thread(target=self.target.serve_forever, daemon=True).start()

    def put(self, server, path, body=None):
        status, text = server.request("PUT", path, json.dumps(body) if body is not None else None,
                                      timeout_s=PATIENCE_S)
        if status != 200:
            raise AssertionError(f"{path} at {server.address}: {status} {text}")

    # --- Outsiders: each fails while its with block lasts.

    @contextlib.contextmanager
    def checks(self, **targets):
        """Checks at every server whose targets never answer."""
        names = [f"hang-{kind}-{i}" for kind in targets for i in range(HANGING)]
        for server in self.cluster.servers:
            for name in names:
                _hang, kind, number = name.split("-")
                self.put(server, "/v1/agent/check/register",
                         {"ID": name, "Name": name, "ServiceID": "lost", "Interval": "1s", "Timeout": "1s",
                          kind: targets[kind](number)})
        yield
        for server in self.cluster.servers:
            for name in names:
                self.put(server, f"/v1/agent/check/deregister/{name}")

    def name_server(self):
        return self.checks(HTTP=lambda i: f"http://h{i}.silent.test/", TCP=lambda i: f"t{i}.silent.test:80",
                           GRPC=lambda i: f"g{i}.silent.test:80")

    def check_targets(self):
        port = self.silent.port
        return self.checks(HTTP=lambda i: f"http://127.0.0.1:{port}/{i}", GRPC=lambda i: f"127.0.0.1:{port}/s{i}")

    def scripts(self):
        return self.checks(Args=lambda i: ["sleep", f"100{i}"])

    @contextlib.contextmanager
    def recursor(self):
        """Foreign names are asked for, and the recursor says nothing."""
        sockets = [socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in self.cluster.servers]
        for server, asking in zip(self.cluster.servers, sockets):
            for i in range(HANGING):
                asking.sendto(encode_query(f"f{i}.silent.test", TYPE_A, i),
                              (server.address, self.cluster.ports["dns"]))
        yield
        for asking in sockets:
            asking.close()

    @contextlib.contextmanager
    def clients(self):
        """HTTP clients that stop in the middle of a request."""
        with contextlib.ExitStack() as stack:
            for server in self.cluster.servers:
                for _ in range(HANGING):
                    client = stack.enter_context(socket.create_connection(
                        (server.address, self.cluster.ports["http"]), PATIENCE_S))
                    client.sendall(b"PUT /v1/kv/half HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nhal")
            yield

    @contextlib.contextmanager
    def log(self):
        for server in self.cluster.servers:
            server.reader.reading.clear()
        yield
        for server in self.cluster.servers:
            server.reader.reading.set()

    @contextlib.contextmanager
    def faulty(self, first=0):
        """One server that is itself at fault until it serves again."""
        server = self.random.choice(self.cluster.servers[first:])
        self.sound_since[server.number] = float("inf")
        yield server
        if not eventually(lambda: self.serves(server)):
            raise AssertionError(f"{server.address} does not serve again:\n{server.log()}")
        self.sound_since[server.number] = time.monotonic()

    @staticmethod
    def serves(server):
        try:
            status, text = server.request("GET", "/v1/catalog/service/steady")
            return status == 200 and json.loads(text)
        except BROKEN:
            return False

    @contextlib.contextmanager
    def full_disk(self):
        with self.faulty() as server:
            filler = os.path.join(server.folder, "filler")
            with open(filler, "wb", buffering=0) as file, contextlib.suppress(OSError):
                while True:
                    file.write(bytes(1 << 16))
            yield
            os.unlink(filler)

    @contextlib.contextmanager
    def pause(self):
        with self.faulty() as server:
            server.pause()
            yield
            server.resume()

    @contextlib.contextmanager
    def crash(self):
        with self.faulty(first=1) as server:
            server.kill()
            yield
            server.start()

    @contextlib.contextmanager
    def empty_machine(self):
        """A server comes back under its name and address with nothing on its disk."""
        with self.faulty(first=1) as server:
            server.kill()
            shutil.rmtree(server.data_dir)
            yield
            server.start()
            eventually(lambda: self.serves(server))
            self.register(server)
            # Until it votes, the loss of another disk would be that of the majority.
            if not eventually(lambda: self.all_vote(server)):
                raise AssertionError(f"{server.address} has not become one of {SERVERS} voters")

    @staticmethod
    def all_vote(server):
        status, text = server.request("GET", "/v1/operator/raft/configuration", timeout_s=PATIENCE_S)
        return status == 200 and [one["Voter"] for one in json.loads(text)["Servers"]] == [True] * SERVERS

    OUTSIDERS = (name_server, check_targets, scripts, recursor, clients, log, full_disk, pause, crash,
                 empty_machine)

    # --- The run.

    def register(self, server):
        self.put(server, "/v1/agent/service/register", {"Name": "lost"})
        self.put(server, "/v1/agent/service/register",
                 {"Name": "steady", "ID": f"steady-{server.number}", "Address": "10.9.8.7",
                  "Check": {"HTTP": f"http://127.0.0.1:{self.target.server_port}/", "Interval": "1s",
                            "Timeout": "30s", "Status": "passing"}})

    def begin(self):
        for server in self.cluster.servers:
            self.register(server)
        if not eventually(lambda: all(map(self.serves, self.cluster.servers))):
            raise AssertionError("the service is not known everywhere")
        for worker in self.writers + self.workers:
            worker.start()

    def turn(self, outsider, seconds):
        for worker in self.workers:
            worker.longest_s = 0.0
        written = self.written()
        with outsider(self):
            time.sleep(seconds)
        waits = {kind: max(w.longest_s for w in self.workers if isinstance(w, kind)) for kind in (Dns, Http)}
        print(f"{outsider.__name__:14} {self.written() - written:6} writes, longest waits: "
              f"DNS {1000 * waits[Dns]:6.1f} ms, HTTP {1000 * waits[Http]:6.1f} ms", flush=True)
        if self.errors:
            raise AssertionError("\n".join(self.errors[:10]))
        return waits

    def written(self):
        return sum(len(writer.acknowledged) for writer in self.writers)

    def check_writes(self):
        wanted = {key for writer in self.writers for number, key in list(writer.acknowledged)
                  if number > self.round - KEPT_ROUNDS}
        for server in self.cluster.servers:
            def lost():
                status, text = server.request("GET", "/v1/kv/soak/?keys&stale", timeout_s=PATIENCE_S)
                return wanted - set(json.loads(text) if status == 200 else ())
            if not eventually(lambda: not lost()):
                raise AssertionError(f"{server.address} has lost {sorted(lost())[:20]}")

    def end_round(self):
        self.check_writes()
        self.round += 1
        oldest = f"/v1/kv/soak/{(self.round - KEPT_ROUNDS) % FOLDERS}/?recurse"
        if not eventually(lambda: self.cluster.servers[0].request("DELETE", oldest, timeout_s=PATIENCE_S)[0] == 200):
            raise AssertionError(f"cannot delete {oldest}")
        print(f"round {self.round}:", ", ".join(f"{size >> 10} KiB" for size, _ in self.usage()), flush=True)

    def usage(self):
        """(resident bytes, descriptors) of each server."""
        return [(resident_bytes(s.process.pid), len(os.listdir(f"/proc/{s.process.pid}/fd")))
                for s in self.cluster.servers]

    def judge(self, before):
        """Nothing acknowledged is lost; nothing is kept of what has failed."""
        self.ended.set()
        for writer in self.writers:
            writer.join()
        self.check_writes()
        for number, (memory, descriptors) in enumerate(before):
            def within():
                now = self.usage()[number]
                return now[0] <= memory * (1 + GROWTH) + GROWTH_BYTES and \
                    now[1] <= descriptors + GROWTH_DESCRIPTORS
            if not eventually(within):
                raise AssertionError(f"server {number} had {memory} bytes and {descriptors} descriptors, "
                                     f"now {self.usage()[number]}")
            now = self.usage()[number]
            print(f"server {number}: {memory >> 20} MiB and {descriptors} descriptors after the first round, "
                  f"{now[0] >> 20} MiB and {now[1]} now")

    def run(self, outsiders, seconds, each_s):
        self.begin()
        worst, begin, before = collections.Counter(), time.monotonic(), None
        while before is None or time.monotonic() - begin < seconds:
            self.random.shuffle(outsiders)
            for outsider in outsiders:
                for kind, wait_s in self.turn(outsider, each_s).items():
                    worst[kind] = max(worst[kind], wait_s)
            self.end_round()
            before = before or self.usage()
        self.judge(before)
        print(f"{self.written()} acknowledged writes, none lost; longest waits: "
              f"DNS {1000 * worst[Dns]:.1f} ms, HTTP {1000 * worst[Http]:.1f} ms")


def prepare(server, stack):
    """A disk that can be filled, and a log that can be left unread."""
    run("mount", "-t", "tmpfs", "-o", f"size={DISK}", "tmpfs", server.folder)
    stack.callback(run, "umount", "-l", server.folder)
    server.reader = LogReader(server.log_path)
    server.log = server.reader.text


def main():
    names = {outsider.__name__: outsider for outsider in Soak.OUTSIDERS}
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n", maxsplit=1)[0])
    parser.add_argument("--minutes", type=float, default=0)
    parser.add_argument("--each", type=float, default=2, help="seconds that each of them fails")
    parser.add_argument("--only", default=",".join(names), help="names, with commas")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    options = parser.parse_args()
    enter_namespace_or_skip()
    print(f"seed {options.seed}", flush=True)
    settings = {"log_level": "debug", "enable_script_checks": True, "recursors": [RECURSOR],
                "autopilot": {"cleanup_dead_servers": False, "server_stabilization_time": "1s"},
                "raft_snapshot_threshold": 2000, "raft_trailing_logs": 2000}
    with contextlib.ExitStack() as stack:
        stack.enter_context(NameServer({}))
        deaf = stack.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        deaf.bind((RECURSOR, 53))
        cluster = Cluster(SERVERS, settings=settings)
        for server in cluster.servers:
            prepare(server, stack)
        with cluster:
            Soak(cluster, options.seed).run([names[name] for name in options.only.split(",")],
                                            60 * options.minutes, options.each)
    return 0


if __name__ == "__main__":
    sys.exit(main())
