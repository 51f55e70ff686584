"""BIRD and FRR as BFD peers, each in a namespace of its own, and a switch between them and agents."""
import contextlib
import json
import os
import re
import subprocess
import tempfile

from lictor_e2e import eventually
from namespaces import DIES_WITH_TEST, Namespace

FRR = "/usr/lib/frr"


class Switch(Namespace):
    """A bridge. Host N is 10.99.0.N and fd00::N."""

    def __enter__(self):
        super().__enter__()
        self.ip("link", "add", "br0", "up", "type", "bridge", "mcast_snooping", "0")
        return self

    def plug(self, namespace, host):
        self.ip("link", "add", f"host{host}", "up", "master", "br0", "type", "veth", "peer", "wire0", "netns",
                namespace.name)
        namespace.ip("link", "set", "wire0", "up")
        namespace.ip("address", "add", f"10.99.0.{host}/24", "dev", "wire0")
        for address in (f"fd00::{host}/64", f"fe80::{host}/64"):
            namespace.ip("address", "add", address, "dev", "wire0", "nodad")

    def take_tap(self, namespace):
        namespace.ip("link", "set", "wire0", "netns", self.name)
        self.ip("link", "set", "wire0", "down")
        self.ip("link", "set", "wire0", "address", "02:00:00:00:01:00", "master", "br0", "up")


class Router(contextlib.ExitStack):
    """peers: {the agent's address: the router's}."""

    def __init__(self, namespace, peers, interval_ms, multiplier):
        super().__init__()
        self.namespace, self.peers, self.interval_ms, self.multiplier = namespace, peers, interval_ms, multiplier
        self.folder = self.enter_context(tempfile.TemporaryDirectory(prefix="lictor-router-"))
        self.processes = []

    def path(self, name, content=None):
        path = os.path.join(self.folder, name)
        if content is not None:
            with open(path, "w", encoding="ascii") as file:
                file.write(content)
        return path

    def spawn(self, socket_name, *command):
        with open(self.path("log"), "ab") as log:
            process = subprocess.Popen([*DIES_WITH_TEST, "ip", "netns", "exec", self.namespace.name, *command],
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.processes.append(process)
        self.callback(process.wait)
        self.callback(process.terminate)
        assert eventually(lambda: os.path.exists(self.path(socket_name))), self.log()

    def log(self):
        with open(self.path("log"), encoding="utf-8") as file:
            return file.read()

    def await_states(self, *wanted):
        def agree():
            states = self.states()
            return all(states.get(peer) in wanted for peer in self.peers)
        assert eventually(agree, pause_s=0.05), f"not {wanted}: {self.states()}\n{self.log()}"


class Bird(Router):
    def start(self, options=""):
        neighbours = "".join(f'neighbor {peer} dev "wire0" local {own};\n' for peer, own in self.peers.items())
        config = self.path("bird.conf", f"""log stderr all; router id 10.99.0.1; protocol device {{ }}
            protocol bfd {{ debug {{ events }};
              interface "*" {{ interval {self.interval_ms} ms; multiplier {self.multiplier}; {options} }};
              {neighbours} }}""")
        self.spawn("bird.ctl", "bird", "-f", "-c", config, "-s", self.path("bird.ctl"))
        return self

    def sessions(self):
        """{address: (state, detection time in s)}"""
        text = subprocess.run(["birdc", "-s", self.path("bird.ctl"), "show bfd sessions"], capture_output=True,
                              text=True, check=False).stdout
        return {row[0]: (row[2].lower(), float(row[-1])) for row in map(str.split, text.splitlines())
                if row and row[0] in self.peers}

    def states(self):
        return {peer: session[0] for peer, session in self.sessions().items()}

    def falls(self):
        return len(re.findall("changed state from Up to", self.log()))


class Frr(Router):
    def start(self):
        os.chmod(self.folder, 0o777)  # its daemons become the user frr
        peers = "".join(f" peer {peer} local-address {own} interface wire0\n  detect-multiplier {self.multiplier}\n"
                        f"  receive-interval {self.interval_ms}\n  transmit-interval {self.interval_ms}\n exit\n"
                        for peer, own in self.peers.items())
        for name, config, more in (("zebra", "", []), ("bfdd", f"bfd\n{peers}", ["--bfdctl", self.path("bfdd.sock")])):
            self.spawn(f"{name}.vty", f"{FRR}/{name}", "-f", self.path(f"{name}.conf", config), "-P", "0",
                       "-i", self.path(f"{name}.pid"), "-z", self.path("zserv"), "--vty_socket", self.folder,
                       "--log", "stdout", *more)
        return self

    def show(self, what):
        text = subprocess.run(["vtysh", "--vty_socket", self.folder, "-d", "bfdd", "-c", f"show bfd {what} json"],
                              capture_output=True, text=True, check=False).stdout
        return json.loads(text[text.index("["):]) if "[" in text else []

    def states(self):
        return {peer["peer"]: peer["status"] for peer in self.show("peers")}

    def falls(self):
        return sum(peer["session-down"] for peer in self.show("peers counters"))
