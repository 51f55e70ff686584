"""Open vSwitch with its datapath in user space, which needs no kernel module. Standard library only."""
import subprocess
import tempfile
from contextlib import ExitStack

from namespaces import DIES_WITH_TEST, PATIENCE_S, eventually, lictor_e2e


def succeeds(namespace, *command):
    return subprocess.run(["ip", "netns", "exec", namespace.name, *command], capture_output=True,
                          check=False).returncode == 0


def await_echo(namespace, address, *options):
    assert eventually(lambda: succeeds(namespace, "ping", "-n", "-c1", "-W0.2", *options, address),
                      PATIENCE_S), f"no echo from {address} {options}"


def cable(here, there, name, mtu=1500):
    """A veth pair with the same name at both ends."""
    here.ip("link", "add", name, "type", "veth", "peer", "name", name, "netns", there.name)
    for namespace in (here, there):
        namespace.run("ethtool", "-K", name, "tx", "off")
        namespace.ip("link", "set", name, "mtu", str(mtu), "up")


class Switch(ExitStack):
    """The bridge br0 in a namespace, for the length of a with block."""

    def __init__(self, namespace):
        lictor_e2e.need_programs("ovs-vswitchd")
        super().__init__()
        self.namespace = namespace
        self.folder = self.enter_context(tempfile.TemporaryDirectory())
        self.env = ["env"] + [f"OVS_{kind}DIR={self.folder}" for kind in ("RUN", "DB", "LOG")]

    def __enter__(self):
        # The namespace's kernel sees the frames of the switch's ports, too.
        self.run("sysctl", "-w", "net.ipv4.conf.all.arp_ignore=1")
        self.run("ovsdb-tool", "create")
        self.spawn("ovsdb-server", f"--remote=punix:{self.folder}/db.sock")
        assert eventually(lambda: succeeds(self.namespace, *self.env, "ovs-vsctl", "--no-wait", "init"), PATIENCE_S)
        self.spawn("ovs-vswitchd", "--pidfile", "--disable-system")
        self.vsctl("add-br br0 -- set bridge br0 datapath_type=netdev")
        return self

    def spawn(self, *command):
        process = self.enter_context(subprocess.Popen(
            DIES_WITH_TEST + ["ip", "netns", "exec", self.namespace.name, *self.env, *command, "-voff"]))
        self.callback(process.kill)

    def run(self, *command):
        return self.namespace.run(*self.env, *command)

    def vsctl(self, words):
        return self.run("ovs-vsctl", *words.split())

    def add_host(self, vlan):
        """The interface vN, with 10.N.0.1 and fd00:N::1; VLAN 0 is the untagged network."""
        name = f"v{vlan}"
        self.vsctl(f"add-port br0 {name} tag={vlan} -- set interface {name} type=internal")
        self.namespace.ip("address", "add", f"10.{vlan}.0.1/24", "dev", name)
        self.namespace.ip("address", "add", f"fd00:{vlan}::1/64", "dev", name, "nodad")
        self.namespace.ip("link", "set", name, "up")


def network(vlan, **more):
    """The entry of "vlans" that goes with Switch.add_host."""
    return {"id": vlan, "addresses": [f"10.{vlan}.0.2/24", f"fd00:{vlan}::2/64"], **more}
