"""What scripts/pktgen/run asks, and how: an agent of its own on a virtual wire, or another server."""
import argparse
import contextlib
import dataclasses
import ipaddress
import os
import re
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

import common
import traffic
import trials
from catalog_client import CatalogClient
from common import say

from pktgen.options import OptionError

ROOT = Path(common.ROOT)
MEGABYTES = 64
RING, RING_MIN = 1024, 256  # of the wires below, and of any
FREE_PAGES = Path("/sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages")
MEMIF = "net_memif0,socket-abstract=no,socket={},role="
# The agent's device and the generator's; {} is their socket.
WIRES = {"vhost-user": ("net_vhost0,iface={},queues=1", "net_virtio_user0,path={},queues=1,queue_size=1024"),
         "memif": (MEMIF + "server", MEMIF + "client")}


@dataclasses.dataclass
class Target:
    title: str
    setup: trials.Setup
    api: CatalogClient | None
    is_own: bool


def build(options: argparse.Namespace) -> None:
    """Installs and builds what is missing, unless the programs were named or the checkout is another user's."""
    folder, has_agent = ROOT / "build", not options.server
    if not (options.no_build or "LICTOR_BINARY" in os.environ) and os.access(folder if folder.exists() else ROOT, os.W_OK):
        cache, flags = folder / "CMakeCache.txt", ["-DLICTOR_BENCH=ON", "--log-level=WARNING"]
        if not cache.exists():
            say("building first, which takes some minutes")
            subprocess.run([ROOT / "scripts/setup"], check=True)
            flags += ["-DLICTOR_TESTS=OFF", f"-DLICTOR_DPDK={os.environ.get('LICTOR_DPDK', 'ON')}"]
        if shutil.which("gnuplot") is None:
            subprocess.run([ROOT / "scripts/setup", "--with", "plot"], check=False)
        if not cache.exists() or "LICTOR_BENCH:BOOL=ON" not in cache.read_text(encoding="utf-8"):
            subprocess.run(["cmake", "--preset", "release", *flags], cwd=ROOT, check=True)
        subprocess.run(["cmake", "--build", folder, "--target", "bench_counted_load", *["lictor"] * has_agent], check=True)
    for path in [trials.program(), *[Path(common.BINARY)] * has_agent]:
        if not os.access(path, os.X_OK):
            raise OptionError(f"{path} is missing: cmake --preset release -DLICTOR_BENCH=ON && ninja -C build")


def memory_options() -> list[str]:
    free = int(FREE_PAGES.read_text(encoding="ascii")) if FREE_PAGES.exists() else 0
    if os.geteuid() == 0 and 2 * free >= MEGABYTES:
        return ["--no-telemetry", "-m", str(MEGABYTES)]
    lack = "root" if os.geteuid() != 0 else f"{MEGABYTES // 2} free huge pages (scripts/setup reserves them)"
    say(f"without {lack} the generator's buffers are in ordinary pages, which is a little slower")
    return ["--no-telemetry", "--no-huge", "-m", str(MEGABYTES)]


def device_options(device: str) -> tuple[str, list[str]]:
    """DPDK's name for a device, and what EAL needs for it."""
    if pci := re.fullmatch(r"([0-9a-f]{4,}:)?([0-9a-f]{2}:[0-9a-f]{2}\.[0-7])(,.*)?", device, re.IGNORECASE):
        address = ((pci[1] or "0000:") + pci[2]).lower()
        if not Path("/sys/bus/pci/devices", address).exists():
            raise OptionError(f"there is no PCI device {address}; dpdk-devbind.py --status lists the network cards")
        return address, ["-a", address + (pci[3] or "")]
    if device in (name for _, name in socket.if_nameindex()):
        if os.geteuid() != 0:
            raise OptionError(f"only root can send frames on {device}; leave out --device to ask over sockets")
        say(f"{device} is the kernel's, so frames pass a packet socket; a PCI address is much faster")
        return f"net_af_packet0,iface={device}", ["--no-pci"]
    if device.startswith("net_"):
        return device, ["--no-pci"]
    raise OptionError(f"{device!r} is no PCI address, no interface of this host, and no DPDK device such as net_tap0")


def choose_cpus(options: argparse.Namespace) -> tuple[int, int, set[int]]:
    """The generator's, the agent's worker's, and those for all else, to which this process moves."""
    cpus = sorted(os.sched_getaffinity(0))
    generator, worker = options.cpus or (cpus * 2)[-2:]
    rest = set(cpus) - {generator, worker} or {worker if options.server else generator}
    os.sched_setaffinity(0, rest)
    return generator, worker, rest


def has_ipv6_loopback() -> bool:
    try:
        with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as udp:
            udp.bind(("::1", 0))
    except OSError:
        return False
    return True


def loopback_framers(port: int) -> list[traffic.Framer]:
    addresses = map(ipaddress.ip_address, ["127.0.0.1", *["::1"] * has_ipv6_loopback()])
    return [traffic.Framer(address, address, port) for address in addresses]


def open_other(options: argparse.Namespace, setup: trials.Setup) -> Target:
    sources = {address.version: address for address in options.source}
    setup.framers = [traffic.Framer(sources.get(address.version, address), address, port, vlan=options.vlan,
                                    destination_mac=options.server_mac or traffic.SERVER_MAC)
                     for address, port in options.server]
    address, port = min(options.server, key=lambda server: int(server[0].version))
    if options.device:
        setup.device, eal = device_options(options.device)
        setup.eal = [*eal, *memory_options(), *options.eal]
        setup.next_hop = "" if options.server_mac else str(options.gateway or address)
        setup.ring = RING_MIN * setup.device.startswith(("net_virtio_user", "net_memif", "net_vhost"))
    how = f"from {setup.device.partition(',')[0]}" if options.device else "over sockets"
    title = re.sub(r"[^\w .:-]", "", f"{address} port {port} {how}")
    return Target(title, setup, CatalogClient(options.register) if options.register else None, is_own=False)


def start_on_wire(stack: contextlib.ExitStack, wire: str, setup: trials.Setup, worker: int,
                  cpus: str) -> common.Lictor:
    path = os.path.join(stack.enter_context(tempfile.TemporaryDirectory(prefix="lictor-wire-")), "s")
    ours, theirs = (device.format(path) for device in WIRES[wire])
    agent: common.Lictor = stack.enter_context(common.Lictor({"dataplane": {
        "driver": "dpdk", "eal": ["--no-pci", "--no-huge", "--no-telemetry", "-m", str(MEGABYTES)], "lcores": [worker],
        "idle": "poll", "ports": [{"device": ours, "mac": traffic.SERVER_MAC.hex(":"),
                                   "addresses": [f"{traffic.SERVERS[0]}/24", f"{traffic.SERVERS[1]}/64"]}]}}, cpus))
    setup.framers, setup.device, setup.ring = traffic.wire_framers(agent.dns_port), theirs, RING
    setup.eal = ["--no-pci", *memory_options()]
    return agent


def open_own(stack: contextlib.ExitStack, options: argparse.Namespace, setup: trials.Setup, worker: int,
             rest: set[int]) -> Target:
    wire, agent, setup.naps = options.wire or "vhost-user", None, setup.cpu == worker
    if setup.naps and wire != "sockets":
        if options.wire:
            raise OptionError(f"both ends of {wire} poll, so it needs two processors; --wire sockets does with one")
        say("there is one processor, and a DPDK wire needs two: asking over sockets instead")
    elif wire != "sockets":
        try:
            agent = start_on_wire(stack, wire, setup, worker, ",".join(map(str, rest | {worker})))
        except SystemExit:  # the agent's own words have been printed
            if options.wire:
                raise OptionError(f"the agent cannot serve {wire}") from None
            say("the agent cannot use DPDK here: asking over sockets instead")
    if agent is None:
        wire, setup.framers = "sockets", loopback_framers(common.free_port())
        addresses = {"addresses": {"dns": " ".join(str(framer.destination) for framer in setup.framers)}}
        agent = stack.enter_context(common.Lictor(addresses, str(worker), setup.framers[0].port))
    if setup.cpu in rest:
        say("no processor is left for the control plane; where it interrupts the generator, latency shows that")
    return Target(f"Lictor on one core over {wire}", setup,
                  CatalogClient(f"127.0.0.1:{agent.http_port}", is_own=True), is_own=True)


def open_target(stack: contextlib.ExitStack, options: argparse.Namespace) -> Target:
    generator, worker, rest = choose_cpus(options)
    setup = trials.Setup([], generator, options.clients, patience_s=options.patience)
    target = open_other(options, setup) if options.server else open_own(stack, options, setup, worker, rest)
    say(f"asking {target.title}, from processor {generator} of this {common.cpu_model()}")
    return target
