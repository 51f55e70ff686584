#!/usr/bin/env python3
"""What scripts/pktgen/run is made of: files of questions, the verdict on answers, and the search."""
import socket
import struct
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))

import answers
import mix
import traffic
import trials

WEB = b"\3web\7service\6consul"
QUERY = mix.encode_question(7, WEB, 1)
FRAME4, FRAME6 = (framer.frame(0, 4000, QUERY) for framer in traffic.wire_framers(53))


def read(data):
    with tempfile.NamedTemporaryFile() as file:
        file.write(data)
        file.flush()
        return list(traffic.read_queries(file.name))


def pcap(link, packets, order="<", magic=0xA1B2C3D4):
    return struct.pack(order + "I2H4I", magic, 2, 4, 0, 0, 65535, link) + b"".join(
        struct.pack(order + "4I", 0, 0, len(one), len(one)) + one for one in packets)


def block(kind, body):
    body += bytes(-len(body) % 4)
    return struct.pack("<2I", kind, len(body) + 12) + body + struct.pack("<I", len(body) + 12)


class Files(unittest.TestCase):
    def test_lists_as_people_save_them(self):
        text = "; comment\r\n\r\nweb.service.consul. a\r\n web.service.consul\tTYPE33\r\n. NS\r\na\\.b\\032.c ANY"
        for encoding in ("ascii", "utf-8-sig", "utf-16"):
            self.assertEqual([message[12:-2] for message, _ in read(text.encode(encoding))],
                             [WEB + b"\0\0\1", WEB + b"\0\0\x21", b"\0\0\2", b"\4a.b \1c\0\0\xff"])

    def test_a_wrong_line_is_named(self):
        for line, words in ((b"web", "not a name and a type"), (b"web AX", "unknown type"), (b"a..b A", "empty label"),
                            (b"x" * 64 + b" A", "too long"), (b"\x1f\x8b\x08 \xff", "no pcap")):
            with self.assertRaisesRegex(traffic.FileError, f"line 2: .*{words}"):
                read(b"a A\n" + line)

    def test_captures_of_each_kind(self):
        ips = [FRAME4[14:], FRAME6[14:]]
        for data in (pcap(1, [FRAME4 + bytes(4), FRAME6[:12] + b"\x81\0\0\7" + FRAME6[12:]]),
                     pcap(1, [FRAME4, FRAME6, FRAME4], ">", 0xA1B23C4D)[:-1], pcap(101, ips),
                     pcap(113, [bytes(2) + FRAME4, bytes(2) + FRAME6]),
                     pcap(276, [one[12:14] + bytes(18) + one[14:] for one in (FRAME4, FRAME6)]),
                     block(0x0A0D0D0A, struct.pack("<I2Hq", 0x1A2B3C4D, 1, 0, -1)) +
                     block(1, struct.pack("<2HI", 101, 0, 0)) + block(4, bytes(4)) +
                     b"".join(block(6, struct.pack("<5I", 0, 0, 0, len(ip), len(ip)) + ip) for ip in ips)):
            self.assertEqual(read(data), [(QUERY, False), (QUERY, True)])

    def test_only_whole_queries_are_taken_from_a_capture(self):
        frame = traffic.wire_framers(53)[0].frame
        others = [QUERY[:2] + b"\x81" + QUERY[3:], QUERY[:2] + b"\x28" + QUERY[3:], QUERY[:-1], b""]
        self.assertEqual(read(pcap(1, [*(frame(0, 1, one) for one in others), FRAME4[:-3], bytes(60), b""])), [])
        self.assertRaisesRegex(traffic.FileError, "link type 105", read, pcap(105, [FRAME4]))

    def test_a_changed_bit_spoils_a_frame(self):
        for frame in (FRAME4, FRAME6):
            self.assertEqual(answers.message_in(frame), QUERY)
            for at in (26, len(frame) - 1):
                self.assertEqual(answers.message_in(frame[:at] + bytes([frame[at] ^ 1]) + frame[at + 1:]), b"")


class Verdicts(unittest.TestCase):
    def test_answers_are_compared_with_the_catalog(self):
        def answer(nodes, rcode=0, name=WEB):
            return (struct.pack("!6H", 7, 0x8400 | rcode, 1, len(nodes), 0, 0) + name + b"\0\0\1\0\1" + b"".join(
                b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(mix.node_address(node)) for node in nodes))

        services = {"web": mix.Service(0, "web", (1, 2, 3, 4))}
        self.assertIsNone(answers.fault(QUERY, answer([4, 1, 2]), services))
        self.assertIsNone(answers.fault(QUERY, answer([], rcode=3), {}))
        for wrong, words in ((answer([1, 2, 5]), "another service"), (answer([1, 2, 2]), "twice"),
                             (answer([1, 2]), "2 records"), (answer([], rcode=3), "NXDOMAIN"),
                             (answer([1, 2, 3], name=b"\2db" + WEB[4:]), "another question"),
                             (answer([1, 2, 3])[:-1], "malformed")):
            self.assertIn(words, answers.fault(QUERY, wrong, services))


def trial(rate, sent=100, answered=100, overruns=0, blocked_s=0):
    return trials.Trial(rate, 100, sent, answered, 0, overruns, 0, 1, blocked_s, 0, 0, "", [], {})


class Search(unittest.TestCase):
    def search(self, limit, final_limit, guess, ceiling=1e9):
        return trials.search(lambda rate, is_final: trial(rate, answered=100 - (rate > (final_limit if is_final else limit))),
                             guess, ceiling, 0.02)

    def test_it_ends_just_below_the_limit_from_any_guess(self):
        for guess in (0, 900, 5e6):
            best, failed = self.search(1000, 1000, guess)
            self.assertTrue(980 <= best.rate <= 1000 < failed.rate, (best.rate, failed.rate))

    def test_the_longer_trial_decides(self):
        best, failed = self.search(1000, 800, 1000)
        self.assertTrue(600 < best.rate <= 800 < failed.rate)

    def test_a_ceiling_and_a_server_that_always_loses(self):
        self.assertEqual(self.search(1000, 1000, 100, ceiling=500), (trial(500), None))
        self.assertIsNone(self.search(0, 0, 1000)[0])

    def test_who_was_the_limit(self):
        for fields, who in (({"answered": 99}, "server"), ({"answered": 99, "overruns": 1}, "generator"),
                            ({"sent": 50, "answered": 50, "blocked_s": 0.9}, "server"),
                            ({"sent": 50, "answered": 50}, "generator")):
            self.assertEqual(trial(100, **fields).limit()[0], who)


if __name__ == "__main__":
    sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
    import cases
    cases.main()
