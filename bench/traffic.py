"""DNS questions in frames and in files: pcap, pcapng and dnsperf's lists. Standard library only."""
import dataclasses
import io
import ipaddress
import random
import re
import struct
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import BinaryIO

import mix

Address = ipaddress.IPv4Address | ipaddress.IPv6Address
Query = tuple[bytes, bool]  # a message, and whether it comes by IPv6

CLIENT_MAC, SERVER_MAC = bytes.fromhex("020000000001"), bytes.fromhex("020000000002")
CLIENTS = (ipaddress.ip_address("10.99.0.1"), ipaddress.ip_address("fd00::1"))
SERVERS = (ipaddress.ip_address("10.99.0.2"), ipaddress.ip_address("fd00::2"))
TYPES = {"A": 1, "NS": 2, "CNAME": 5, "SOA": 6, "NULL": 10, "PTR": 12, "HINFO": 13, "MX": 15, "TXT": 16, "RP": 17,
         "AFSDB": 18, "SIG": 24, "KEY": 25, "AAAA": 28, "LOC": 29, "SRV": 33, "NAPTR": 35, "KX": 36, "CERT": 37,
         "A6": 38, "DNAME": 39, "DS": 43, "SSHFP": 44, "IPSECKEY": 45, "RRSIG": 46, "NSEC": 47, "DNSKEY": 48,
         "DHCID": 49, "NSEC3": 50, "NSEC3PARAM": 51, "TLSA": 52, "SMIMEA": 53, "CDS": 59, "CDNSKEY": 60,
         "OPENPGPKEY": 61, "CSYNC": 62, "ZONEMD": 63, "SVCB": 64, "HTTPS": 65, "SPF": 99, "IXFR": 251, "AXFR": 252,
         "ANY": 255, "*": 255, "URI": 256, "CAA": 257, "DLV": 32769}
TTL, UDP = 64, 17
MESSAGE_MAX = 1452  # what a frame of 1,500 bytes holds behind IPv6
RECORD_MAX = 1 << 24
PCAP_MAGIC, LINKTYPE_ETHERNET, PCAPNG_MAGIC = 0xA1B2C3D4, 1, b"\n\r\r\n"
PCAP_ORDERS = {struct.pack(order + "I", magic): order for order in "<>" for magic in (PCAP_MAGIC, 0xA1B23C4D)}
# By link type: where the EtherType is, if there is one, and where the IP header begins.
LINKS = {0: (None, 4), 1: (12, 14), 101: (None, 0), 108: (None, 4), 113: (14, 16), 228: (None, 0), 229: (None, 0),
         276: (0, 20)}


class FileError(ValueError):
    """A file that cannot be used. The text is for the user."""


def ones_sum(data: bytes) -> int:
    return int.from_bytes(data + b"\0" * (len(data) % 2), "big") % 0xFFFF


def checksum(data: bytes) -> int:
    """The Internet checksum; 0 for data that holds a right one."""
    return -ones_sum(data) % 0xFFFF


def parse_mac(text: str) -> bytes:
    if not re.fullmatch(r"[0-9a-fA-F]{1,2}(:[0-9a-fA-F]{1,2}){5}", text):
        raise ValueError(f"{text} is no MAC address")
    return bytes(int(part, 16) for part in text.split(":"))


@dataclasses.dataclass
class Framer:
    """Builds frames from one client to one server."""
    source: Address
    destination: Address
    port: int
    source_mac: bytes = CLIENT_MAC
    destination_mac: bytes = SERVER_MAC
    vlan: int | None = None

    def __post_init__(self) -> None:
        tag = b"" if self.vlan is None else struct.pack("!2H", 0x8100, self.vlan)
        self.ethernet = self.destination_mac + self.source_mac + tag
        self.addresses = self.source.packed + self.destination.packed

    def frame(self, identification: int, source_port: int, payload: bytes, has_checksum: bool = True) -> bytes:
        length = 8 + len(payload)
        total = ones_sum(self.addresses + payload) + UDP + 2 * length + source_port + self.port
        udp = struct.pack("!4H", source_port, self.port, length, has_checksum * (-total % 0xFFFF or 0xFFFF))
        if len(self.addresses) == 32:
            ip = struct.pack("!HIH2B", 0x86DD, 6 << 28, length, UDP, TTL)
        else:
            ip = struct.pack("!4H2B", 0x4500, 20 + length, identification, 0, TTL, UDP)
            ip = b"\x08\0" + ip + struct.pack("!H", checksum(ip + self.addresses))
        return self.ethernet + ip + self.addresses + udp + payload


def frames_of(queries: Iterable[Query], framers: Iterable[Framer]) -> Iterator[bytes]:
    """Each from a random port, and by its own family if there is a framer for that."""
    by_family, rng = {framer.source.version == 6: framer for framer in framers}, random.Random(1)
    for number, (message, is_ipv6) in enumerate(queries):
        framer = by_family.get(is_ipv6) or by_family[not is_ipv6]
        yield framer.frame(number % 65536, 1024 + rng.getrandbits(30) % 64512, message)


def wire_framers(port: int) -> list[Framer]:
    """For the addresses that bench/ and scripts/net give a virtual wire."""
    return [Framer(client, server, port) for client, server in zip(CLIENTS, SERVERS)]


def queries_of(questions: Iterable[mix.Question]) -> list[Query]:
    return [(question.message, question.is_ipv6) for question in questions]


def write_pcap(path: str | Path, frames: Iterable[bytes]) -> None:
    with open(path, "wb") as file:
        file.write(struct.pack("=I2H4I", PCAP_MAGIC, 2, 4, 0, 0, 65535, LINKTYPE_ETHERNET))
        file.writelines(struct.pack("=4I", *divmod(number, 1_000_000), len(frame), len(frame)) + frame
                        for number, frame in enumerate(frames))


def pcap_packets(file: BinaryIO) -> Iterator[tuple[int, bytes]]:
    """Each packet with its link type. A capture that was cut off ends with its last whole packet."""
    head = file.read(24)
    order = PCAP_ORDERS[head[:4]]
    while len(record := file.read(16)) == 16:
        length = struct.unpack(order + "4I", record)[2]
        if length > RECORD_MAX:
            raise FileError("the capture is damaged")
        if len(packet := file.read(length)) == length:
            yield struct.unpack_from(order + "I", head, 20)[0] & 0xFFFF, packet


def pcapng_packets(file: BinaryIO) -> Iterator[tuple[int, bytes]]:
    order = "<"
    links: list[int] = []
    while len(head := file.read(12)) == 12:
        if head[:4] == PCAPNG_MAGIC:
            order, links = "<" if head[8] == 0x4D else ">", []
        kind, length = struct.unpack_from(order + "2I", head)
        if not 12 <= length <= RECORD_MAX:
            raise FileError("the capture is damaged")
        body = head[8:] + file.read(length - 12)
        if len(body) < max(length - 8, 12):
            continue
        if kind == 1:  # an interface
            links.append(struct.unpack_from(order + "H", body)[0])
        elif kind == 3 and links:  # a simple packet
            yield links[0], body[4:-4]
        elif kind == 6 and len(body) >= 24:  # an enhanced packet
            interface, captured = struct.unpack_from(order + "I8xI", body)
            if interface < len(links):
                yield links[interface], body[20:20 + captured]


def ip_packet(link: int, packet: bytes) -> bytes:
    """What follows the link's header and VLAN tags; empty unless that is IP."""
    if link not in LINKS:
        raise FileError(f"the link type {link} is not known; capture on Ethernet, loopback or \"any\"")
    type_at, at = LINKS[link]
    if type_at is None:
        return packet[at:]
    while packet[type_at:type_at + 2] in (b"\x81\0", b"\x88\xa8"):
        type_at, at = at + 2, at + 4
    return packet[at:] if packet[type_at:type_at + 2] in (b"\x08\0", b"\x86\xdd") else b""


def udp_datagram(ip: bytes) -> bytes:
    """The whole UDP datagram in an IP packet, or nothing."""
    if len(ip) >= 48 and ip[0] >> 4 == 6 and ip[6] == UDP:
        udp = ip[40:]
    elif len(ip) >= 28 and ip[0] >> 4 == 4 and ip[9] == UDP and not int.from_bytes(ip[6:8], "big") & 0x3FFF:
        udp = ip[4 * (ip[0] & 15):]
    else:
        return b""
    length = int.from_bytes(udp[4:6], "big")
    return udp[:length] if 8 <= length <= len(udp) else b""


def is_query(message: bytes) -> bool:
    """A standard query with one question. Updates and notifications are not to be played again."""
    if not 17 <= len(message) <= MESSAGE_MAX or message[2] & 0xF8 or message[4:8] != b"\0\1\0\0":
        return False
    at = 12
    while at < len(message) and 0 < message[at] < 64:
        at += 1 + message[at]
    return at + 5 <= len(message) and message[at] == 0


def parse_name(text: bytes) -> bytes:
    """A name as zone files write it, in wire format without the root's label."""
    if text == b".":
        return b""
    written = re.findall(rb"(?:[^.\\]|\\.)+", text)
    if not written or text not in (b".".join(written), b".".join(written) + b"."):
        raise ValueError("has an empty label")
    labels = [re.sub(rb"\\([01]\d\d|2[0-4]\d|25[0-5])|\\(.)", lambda m: m[2] or bytes([int(m[1])]), label)
              for label in written]
    if max(map(len, labels)) > 63 or sum(map(len, labels)) + len(labels) > 254:
        raise ValueError("is too long, or one of its labels is")
    return b"".join(bytes([len(label)]) + label for label in labels)


def parse_type(text: str) -> int:
    if (numbered := re.fullmatch(r"TYPE([0-9]{1,5})", text.upper())) and int(numbered[1]) < 65536:
        return int(numbered[1])
    if text.upper() not in TYPES:
        raise ValueError(f"has the unknown type {text[:20]!r}; any type can be written as TYPE and its number")
    return TYPES[text.upper()]


def listed_queries(lines: Iterable[str]) -> Iterator[Query]:
    """dnsperf's format: a name and a type on each line."""
    for number, line in enumerate(lines, 1):
        words = line.split()
        if not words or words[0][0] in ";#":
            continue
        try:
            if len(words) < 2 or not line.strip().replace("\t", " ").isprintable() or len(words[0]) > 1024:
                raise ValueError("is not a name and a type, as in \"web.service.consul SRV\", and the file is no pcap")
            yield mix.encode_question(0, parse_name(words[0].encode()), parse_type(words[1])), False
        except ValueError as error:
            raise FileError(f"line {number}: {line.strip()[:60]!r} {error}") from None


def read_queries(path: str | Path) -> Iterator[Query]:
    """The queries over UDP in a capture, or those of a list. Raises FileError or OSError."""
    with open(path, "rb") as file:
        magic = file.peek(4)[:4]
        if magic in PCAP_ORDERS or magic == PCAPNG_MAGIC:
            for link, packet in (pcapng_packets if magic == PCAPNG_MAGIC else pcap_packets)(file):
                if is_query(message := udp_datagram(ip := ip_packet(link, packet))[8:]):
                    yield message, ip[0] >> 4 == 6
        else:
            encoding = "utf-16" if magic[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig"
            yield from listed_queries(io.TextIOWrapper(file, encoding, errors="surrogateescape"))
