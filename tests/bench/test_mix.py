#!/usr/bin/env python3
"""The everyday mix has the shares that the manual gives, judged by the messages themselves."""
import sys
import unittest
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))

import common
import mix

CATALOG = mix.Catalog(1000)
QUESTIONS = CATALOG.questions(8000)


def read(message):
    """The name, the kind, and what follows the question."""
    name, at = common.decode_name(message, 12)
    kind = "miss" if name.lower().count(".service.consul") == 2 else {1: "A", 28: "AAAA", 33: "SRV"}[message[at + 1]]
    return name, kind, message[at + 4:]


class Shares(unittest.TestCase):
    def test_services_have_their_sizes_and_distinct_names_and_nodes(self):
        self.assertEqual(Counter(len(set(one.nodes)) for one in CATALOG.services), {1: 400, 3: 350, 10: 240, 100: 10})
        self.assertEqual(len({one.name for one in CATALOG.services}), 1000)

    def test_every_size_meets_every_kind_with_and_without_edns(self):
        sizes = {one.name: len(one.nodes) for one in CATALOG.services}
        found = Counter((sizes[name.lower().split(".")[0]], kind, rest[:5])
                        for name, kind, rest in (read(one.message) for one in QUESTIONS))
        self.assertEqual(found, {(size, kind, opt): 8000 * of_size * of_kind // 20000
                                 for size, of_size in ((1, 40), (3, 35), (10, 24), (100, 1))
                                 for kind, of_kind in (("A", 40), ("AAAA", 35), ("SRV", 10), ("miss", 15))
                                 for opt in (b"", b"\0\0\x29\x04\xd0")})

    def test_cookies_mixed_case_and_ipv6(self):
        messages = [read(one.message) for one in QUESTIONS]
        self.assertEqual(Counter(kind for _, kind, rest in messages if rest[9:15] == b"\0\x0c\0\x0a\0\x08"),
                         {"A": 320, "AAAA": 280, "SRV": 80, "miss": 120})
        self.assertEqual(sum(name != name.lower() for name, _, _ in messages), 800)
        self.assertEqual(sum(one.is_ipv6 for one in QUESTIONS), 1600)

    def test_names_follow_zipfs_law(self):
        counts = Counter(one.service for one in QUESTIONS)
        harmonic = sum(1 / rank for rank in range(1, 401))
        for rank, service in enumerate(CATALOG.by_size[1], 1):
            self.assertAlmostEqual(counts[service], 3200 / harmonic / rank, delta=1)

    def test_any_count_is_dealt_whole_and_a_seed_repeats(self):
        for services, count in ((1, 1), (10, 1000), (101, 4001), (100, 0)):
            catalog = mix.Catalog(services)
            self.assertEqual((len(catalog.services), len(catalog.questions(count))), (services, count))
        self.assertEqual(CATALOG.questions(100), CATALOG.questions(100))
        self.assertNotEqual(CATALOG.questions(100), CATALOG.questions(100, seed=2))


if __name__ == "__main__":
    sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
    import cases
    cases.main()
