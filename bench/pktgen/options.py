"""The command line of scripts/pktgen/run."""
import argparse
import ipaddress
import os
import re
import shlex
import socket
from collections.abc import Callable
from pathlib import Path

import common
import mix
import traffic
import trials

DNS_PORT = 8600


class OptionError(Exception):
    """What was asked for cannot be done. The text is for the user."""


def within(kind: Callable[[str], float], low: float, high: float) -> Callable[[str], float]:
    def number(text: str) -> float:
        if not low <= kind(text) <= high:
            raise argparse.ArgumentTypeError(f"{text} is not from {low:,} to {high:,}")
        return kind(text)
    return number


def unicast(text: str) -> traffic.Address:
    try:
        address = ipaddress.ip_address(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text!r} is no IP address") from None
    if address.is_multicast or address.is_unspecified or str(address) == "255.255.255.255" or "%" in text:
        raise argparse.ArgumentTypeError(f"{text} is not the address of one host, or has a zone")
    return address


def endpoint(text: str) -> tuple[traffic.Address, int]:
    """HOST, HOST:PORT, or an IPv6 address, which is in brackets before a port."""
    parts = re.fullmatch(r"\[([^]]+)\](?::(.*))?", text) or re.fullmatch(r"([^:]*):([^:]*)", text)
    host, port = (parts[1], parts[2]) if parts else (text, None)
    if port is not None and not (re.fullmatch(r"[0-9]{1,5}", port) and 0 < int(port) < 65536):
        raise argparse.ArgumentTypeError(f"{text!r} is not HOST or HOST:PORT, with a port from 1 to 65535")
    if re.fullmatch(r"[\w.-]*[a-zA-Z][\w.-]*", host):
        try:
            host = str(min(socket.getaddrinfo(host, None, type=socket.SOCK_DGRAM))[4][0])
        except (OSError, UnicodeError) as error:
            raise argparse.ArgumentTypeError(f"{host!r} has no address: {error}") from None
    return unicast(host), int(port or DNS_PORT)


def add_targets(parser: argparse.ArgumentParser) -> None:
    own = parser.add_argument_group("with an agent of its own")
    own.add_argument("--wire", choices=("vhost-user", "memif", "sockets"), help="(vhost-user, or else sockets)")
    other = parser.add_argument_group("as a generator alone")
    other.add_argument("--server", type=endpoint, action="append", default=[], metavar="HOST[:PORT]",
                       help=f"the port is {DNS_PORT} unless given; twice for an IPv4 and an IPv6 address")
    other.add_argument("--register", metavar="URL", help="its HTTP API, to fill and change its catalog. The services "
                       "stay, so take a server for tests. Reads CONSUL_HTTP_TOKEN and CONSUL_CACERT")
    other.add_argument("--device", help="a PCI address, a DPDK virtual device, or a kernel interface; else sockets")
    other.add_argument("--source", type=unicast, action="append", default=[], metavar="ADDRESS",
                       help="the device's own, one for each --server")
    other.add_argument("--gateway", type=unicast, metavar="ADDRESS", help="the IPv4 router to the server")
    other.add_argument("--server-mac", type=traffic.parse_mac, metavar="MAC", help="instead of asking by ARP")
    other.add_argument("--vlan", type=within(int, 1, 4094))
    other.add_argument("--eal", type=shlex.split, default=[], metavar="ARGUMENTS",
                       help="further ones for DPDK, as --eal='--iova-mode va'")


def make_parser(description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("run", description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--questions", metavar="FILE", help="a list in dnsperf's format, a pcap or a pcapng, instead of the mix")
    add("--services", type=within(int, 1, 10**7), default=mix.SERVICE_COUNT, help="in the catalog (%(default)s)")
    add("--count", type=within(int, 1, 10**7), default=100_000, help="questions of the mix, asked in a circle (%(default)s)")
    add("--clients", type=within(int, 1, 50_000), default=200, help="source ports (%(default)s)")
    add("--seconds", type=within(float, 0.01, 3600), default=1, help="of a trial (%(default)s; RFC 2544 has 60)")
    add("--resolution", type=within(float, 0.1, 50), default=2, metavar="PERCENT", help="of the search (%(default)s)")
    add("--max-rate", type=within(float, trials.RATE_MIN, 10**9), default=trials.UNLIMITED, metavar="RATE",
        help="the highest that a trial is given, in questions a second")
    add("--patience", type=within(float, 0.01, 60), default=0.3, metavar="SECONDS",
        help="how long missing answers are awaited after a trial (%(default)s)")
    add("--changes", type=within(float, 0, 10**6), default=1000, metavar="RATE", help="a second (%(default)s; 0: none)")
    add("--heartbeats", type=within(float, 0, 10**8), metavar="RATE",
        help="a second (100000, over sockets 10000; 0: none)")
    add("--cpus", type=int, nargs=2, metavar=("GENERATOR", "AGENT"), help="that poll (the last two)")
    add("--output", type=Path, default=Path(common.RESULTS), metavar="FOLDER", help="(bench/results)")
    add("--no-build", action="store_true", help="install and build nothing first")
    add("--turn", "--quick", action="store_true", help="a run of some seconds, with 10,000 services")
    add_targets(parser)
    return parser


def contradiction(options: argparse.Namespace) -> str | None:
    families = sorted(address.version for address, _ in options.server)
    for name, needed in (("register", "server"), ("device", "server"), ("source", "device"), ("gateway", "device"),
                         ("server_mac", "device"), ("vlan", "device")):
        if getattr(options, name) and not getattr(options, needed):
            return f"--{name.replace('_', '-')} needs --{needed}"
    if options.wire and options.server:
        return "--wire is for an agent of its own, not for --server"
    if len(set(families)) < len(families):
        return "--server takes at most one IPv4 and one IPv6 address"
    if options.device and sorted(address.version for address in options.source) != families:
        return "--device needs one --source of the family of each --server"
    if options.device and not options.server_mac and (4 not in families or getattr(options.gateway, "version", 4) != 4):
        return "without IPv4 there is no ARP: give --server-mac"
    if not set(options.cpus or ()) <= os.sched_getaffinity(0):
        return f"--cpus: this process may use {', '.join(map(str, sorted(os.sched_getaffinity(0))))}"
    return None


def parse_options(description: str) -> argparse.Namespace:
    parser = make_parser(description)
    if parser.parse_args().turn:
        parser.set_defaults(services=10_000, count=20_000, seconds=0.2, resolution=5)
    options = parser.parse_args()
    if text := contradiction(options):
        parser.error(text)
    return options
