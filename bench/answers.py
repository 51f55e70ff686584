"""Whether an answer is right: by its form, and by the catalog of the mix where the question names a service of it."""
import socket
import struct
from collections.abc import Mapping
from typing import NamedTuple

import common
import mix
import traffic

NOERROR, NXDOMAIN = 0, 3
RCODES = {0: "NOERROR", 1: "FORMERR", 2: "SERVFAIL", 3: "NXDOMAIN", 4: "NOTIMP", 5: "REFUSED"}
PORTS = (mix.SERVICE_PORT, mix.CHANGED_PORT)
RECORDS_MIN = 3  # Consul's default limit without EDNS


class Record(NamedTuple):
    owner: str
    rtype: int
    value: str  # an A record's address, or an SRV record's target
    port: int


def read_name(message: bytes, at: int) -> tuple[str, int]:
    name, end = common.decode_name(message, at)
    return name.lower(), end


def read_question(message: bytes) -> tuple[str, int, int]:
    """The name, the type, and where the question ends."""
    name, at = read_name(message, 12)
    return name, struct.unpack_from("!2H", message, at)[0], at + 4


def read_sections(message: bytes, at: int) -> list[list[Record]]:
    sections: list[list[Record]] = [[], [], []]
    for records, count in zip(sections, struct.unpack_from("!3H", message, 6)):
        for _ in range(count):
            owner, at = read_name(message, at)
            rtype, length = struct.unpack_from("!H6xH", message, at)
            value, port, at = "", 0, at + 10
            if rtype == mix.TYPE_A and length == 4:
                value = socket.inet_ntoa(message[at:at + 4])
            elif rtype == mix.TYPE_SRV:
                value, port = read_name(message, at + 6)[0], struct.unpack_from("!H", message, at + 4)[0]
            records.append(Record(owner, rtype, value, port))
            at += length
    if at != len(message):
        raise ValueError("the records do not end with the message")
    return sections


def records_fault(service: mix.Service, rtype: int, sections: list[list[Record]], is_truncated: bool) -> str | None:
    records, addresses = sections[0], {mix.node_name(node): mix.node_address(node) for node in service.nodes}
    if rtype == mix.TYPE_AAAA:
        return "records where there are none" if records else None
    found = [record.value.partition(".node.")[0] for record in records]
    if len(set(found)) < len(found) or set(found) - set(addresses if rtype == mix.TYPE_SRV else addresses.values()):
        return "a record twice, or one of another service"
    if len(records) < min(len(addresses), RECORDS_MIN) and not is_truncated:
        return f"{len(records)} records for {len(addresses)} instances"
    if rtype == mix.TYPE_SRV and any(record.port not in PORTS for record in records):
        return "a wrong port"
    if any(record.rtype == mix.TYPE_A and record.value != addresses.get(record.owner.partition(".node.")[0])
           for record in sections[2] if ".node." in record.owner):
        return "a target with a wrong address"
    return None


def message_fault(question: bytes, answer: bytes, services: Mapping[str, mix.Service]) -> str | None:
    name, rtype, end = read_question(question)
    rcode, is_truncated = answer[3] & 15, bool(answer[2] & 2)
    label, _, rest = name.partition(".")
    service = services.get(label) if rtype in (mix.TYPE_A, mix.TYPE_AAAA, mix.TYPE_SRV) else None
    wanted = {mix.SUFFIX[1:] + ".": NOERROR, mix.SUFFIX[1:] + mix.SUFFIX + ".": NXDOMAIN}.get(rest) if service else None
    if wanted not in (None, rcode):
        return f"{RCODES.get(rcode, rcode)}"
    if answer[4:6] == b"\0\0" and rcode not in (NOERROR, NXDOMAIN):
        return None  # a refusal need not repeat the question
    if answer[4:6] != b"\0\1" or read_question(answer) != (name, rtype, end):
        return "the answer to another question"
    if question[10:12] == b"\0\0" and len(answer) > 512:
        return f"{len(answer)} bytes without EDNS"
    sections = read_sections(answer, end)
    return records_fault(service, rtype, sections, is_truncated) if service and wanted == NOERROR else None


def fault(question: bytes, answer: bytes, services: Mapping[str, mix.Service]) -> str | None:
    """What is wrong with an answer, for the user, or None."""
    try:
        text = message_fault(question, answer, services)
    except (ValueError, IndexError, OSError, struct.error):
        text = "a malformed message"
    return text and f"{read_question(question)[0]!r}, type {read_question(question)[1]}: {text}"


def message_in(frame: bytes) -> bytes:
    """The payload of a frame with UDP. Empty if there is none, or if a checksum is wrong."""
    ip = traffic.ip_packet(traffic.LINKTYPE_ETHERNET, frame)
    if not (udp := traffic.udp_datagram(ip)):
        return b""
    is_ipv4 = ip[0] >> 4 == 4
    if is_ipv4 and traffic.checksum(ip[:4 * (ip[0] & 15)]) != 0:
        return b""
    pseudo_header = (ip[12:20] if is_ipv4 else ip[8:40]) + struct.pack("!2H", traffic.UDP, len(udp))
    return udp[8:] if is_ipv4 and udp[6:8] == b"\0\0" or traffic.checksum(pseudo_header + udp) == 0 else b""
