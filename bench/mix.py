#!/usr/bin/env python3
"""The everyday mix: the catalog and the questions that Lictor's speed is measured by.

Scripts import this module. Run as a program, it prints the mix for bench/mix.h, which C programs include.
Shares are dealt, not drawn: they are exact for a multiple of 4,000 questions and of 100 services, and the
nearest whole numbers otherwise. The seed only decides the order and which names meet which kinds."""
import argparse
import bisect
import gc
import itertools
import random
import struct
import sys
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple, TypeVar

SERVICE_COUNT, QUESTION_COUNT = 100_000, 400_000
SIZES = {1: 40, 3: 35, 10: 24, 100: 1}  # instances: per cent of the services, and of the questions
# AAAA finds no data. A miss is NAME.service.consul.service.consul, which a search domain makes.
KINDS = {"A": 40, "AAAA": 35, "SRV": 10, "miss": 15}
EDNS_SIZE = 1232  # in half of the questions of each kind
COOKIE_ONE_IN, MIXED_CASE_ONE_IN, IPV6_ONE_IN = 5, 10, 5  # of those with EDNS; of all; of all
NODE_META = {"consul-network-segment": "", "consul-version": "1.16.4"}  # what an agent gives its node
SERVICE_PORT, CHANGED_PORT = 8080, 8081  # benchmarks that change the catalog alternate between them
SUFFIX = ".service.consul"
WORDS = ("db", "web", "auth", "cache", "orders", "billing", "payments-api", "search-frontend")
TYPE_A, TYPE_AAAA, TYPE_SRV, TYPE_OPT, OPTION_COOKIE = 1, 28, 33, 41, 10
HEADER, NAME_END, OPT = struct.Struct("!6H"), struct.Struct("!B2H"), struct.Struct("!B2HIH")

# Otherwise half of the time goes into searching a million tuples for cycles.
gc.set_threshold(1_000_000)

Item = TypeVar("Item")


class Service(NamedTuple):
    number: int  # its place in the catalog
    name: str
    nodes: tuple[int, ...]  # one for each instance


class Question(NamedTuple):
    kind: str
    service: Service
    has_edns: bool
    has_cookie: bool
    has_mixed_case: bool
    is_ipv6: bool
    message: bytes


def node_name(node: int) -> str:
    return f"node-{node:05d}"


def node_address(node: int) -> str:
    return f"10.{1 + node // 62500}.{node // 250 % 250}.{node % 250 + 1}"


def set_instance(service: Service, node: int, port: int) -> dict[str, object]:
    return {"Service": {"Verb": "set", "Node": node_name(node),
                        "Service": {"ID": service.name, "Service": service.name, "Port": port}}}


def apportion(count: int, weights: Mapping[Item, int]) -> dict[Item, int]:
    """Whole numbers in proportion to the weights that add up to count, by largest remainders."""
    total = sum(weights.values())
    parts = {key: count * weight // total for key, weight in weights.items()}
    for key in sorted(weights, key=lambda key: -(count * weights[key] % total))[:count - sum(parts.values())]:
        parts[key] += 1
    return parts


def deal(one_in: int, rng: random.Random) -> Iterator[bool]:
    """Endless: true once in each run of one_in, at a random place."""
    runs = [[i == place for i in range(one_in)] for place in range(one_in)]
    return itertools.chain.from_iterable(itertools.cycle(rng.choices(runs, k=1009)))


def shuffled(items: Iterable[Item], rng: random.Random) -> list[Item]:
    return sorted(items, key=lambda _: rng.random())  # quicker than rng.shuffle


class Catalog:
    """The services, by size and then by popularity. A node has about twenty instances."""

    def __init__(self, service_count: int = SERVICE_COUNT) -> None:
        rng = random.Random(0)
        self.node_count = max(service_count // 4, max(SIZES))
        self.services: list[Service] = []
        self.by_size: dict[int, list[Service]] = {}
        labels = shuffled(range(service_count), rng)  # a name does not tell its rank
        for size, count in apportion(service_count, SIZES).items():
            for rank in range(count):
                number = len(self.services)
                first, step = rng.getrandbits(30), 1 + rng.getrandbits(30) % (self.node_count // size)
                nodes = tuple([node % self.node_count for node in range(first, first + size * step, step)])
                self.services.append(Service(number, f"{WORDS[rank % len(WORDS)]}-{labels[number]:05d}", nodes))
            if count > 0:
                self.by_size[size] = self.services[-count:]

    def add(self, name: str, size: int) -> None:
        """A service that the mix does not ask for."""
        number = len(self.services)
        self.services.append(Service(number, name, tuple((number + i) % self.node_count for i in range(size))))

    def by_name(self) -> dict[str, Service]:
        return {service.name: service for service in self.services}

    def instance_count(self) -> int:
        return sum(len(service.nodes) for service in self.services)

    def operations(self) -> Iterator[dict[str, object]]:
        """What registers the catalog through /v1/txn. Services come in the order of their names."""
        for node in range(self.node_count):
            yield {"Node": {"Verb": "set", "Node": {"Node": node_name(node), "Address": node_address(node),
                                                    "Meta": NODE_META}}}
        for service in sorted(self.services, key=lambda one: one.name):
            for node in service.nodes:
                yield set_instance(service, node, SERVICE_PORT)

    def popular(self, size: int, count: int, rng: random.Random) -> list[Service]:
        """count services of a size in random order, each as often as Zipf's law says."""
        services = self.by_size[size]
        sums = list(itertools.accumulate(1 / rank for rank in range(1, len(services) + 1)))
        return shuffled([services[bisect.bisect(sums, (i + 0.5) / count * sums[-1])] for i in range(count)], rng)

    def questions(self, count: int = QUESTION_COUNT, seed: int = 1) -> list[Question]:
        rng = random.Random(seed)
        cells = apportion(count, {(kind, has_edns, size): share * SIZES[size] for kind, share in KINDS.items()
                                  for has_edns in (False, True) for size in self.by_size})
        services = {size: iter(self.popular(size, sum(n for cell, n in cells.items() if cell[2] == size), rng))
                    for size in self.by_size}
        cookies, cases, families = (deal(n, rng) for n in (COOKIE_ONE_IN, MIXED_CASE_ONE_IN, IPV6_ONE_IN))
        questions = []
        for (kind, has_edns, size), cell_count in cells.items():
            suffix = encode_labels(SUFFIX * (2 if kind == "miss" else 1))
            types = {"A": [TYPE_A], "AAAA": [TYPE_AAAA], "SRV": [TYPE_SRV], "miss": [TYPE_A, TYPE_AAAA]}[kind]
            for service, rtype in zip(itertools.islice(services[size], cell_count), itertools.cycle(types)):
                has_cookie, has_mixed_case = has_edns and next(cookies), next(cases)
                name = b"%c%s%s" % (len(service.name), service.name.encode(), suffix)
                message = encode_question(rng.getrandbits(16), mix_case(name, rng) if has_mixed_case else name, rtype,
                                          EDNS_SIZE if has_edns else None, rng.randbytes(8) if has_cookie else b"")
                questions.append(Question(kind, service, has_edns, has_cookie, has_mixed_case, next(families),
                                          message))
        return shuffled(questions, rng)


def mix_case(name: bytes, rng: random.Random) -> bytes:
    """A name in wire format with its first letter, and any other by chance, in upper case."""
    letters = int.from_bytes(name, "little") ^ int.from_bytes(name.upper(), "little")
    flipped = letters & (rng.getrandbits(8 * len(name)) | 0x2000)
    return (int.from_bytes(name, "little") ^ flipped).to_bytes(len(name), "little")


def encode_labels(name: str) -> bytes:
    """A name in wire format, without the root's label."""
    return b"".join(b"%c%s" % (len(label), label) for label in name.encode().split(b".") if label)


def encode_question(ident: int, labels: bytes, rtype: int, edns_size: int | None = None, cookie: bytes = b"") -> bytes:
    """A query that desires recursion, as a stub resolver's does."""
    message = HEADER.pack(ident, 0x0100, 1, 0, 0, edns_size is not None) + labels + NAME_END.pack(0, rtype, 1)
    if edns_size is None:
        return message
    options = struct.pack("!2H", OPTION_COOKIE, len(cookie)) + cookie if cookie else b""
    return message + OPT.pack(0, TYPE_OPT, edns_size, 0, len(options)) + options


def lines(catalog: Catalog, questions: list[Question]) -> Iterator[str]:
    yield f"{len(NODE_META)} {catalog.node_count} {len(catalog.services)} {len(questions)} {SERVICE_PORT}\n"
    for key, value in NODE_META.items():
        yield f"{key} ={value}\n"
    for node in range(catalog.node_count):
        yield f"{node_name(node)} {node_address(node)}\n"
    for service in catalog.services:
        yield f"{service.name} {len(service.nodes)} {' '.join(map(str, service.nodes))}\n"
    kinds = list(KINDS)
    for one in questions:
        yield (f"{kinds.index(one.kind)} {one.service.number} {one.has_edns:d} {one.is_ipv6:d} "
               f"{one.message.hex()}\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("services", type=int)
    parser.add_argument("questions", type=int)
    arguments = parser.parse_args()
    if arguments.services < 1 or arguments.questions < 0:
        parser.error("needs at least one service")
    catalog = Catalog(arguments.services)
    sys.stdout.write("".join(lines(catalog, catalog.questions(arguments.questions))))


if __name__ == "__main__":
    main()
