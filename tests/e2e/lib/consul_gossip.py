"""Memberlist's push/pull over TCP and its UDP packets, as values: taken from a real Consul, and told to an agent of ours."""
import socket
import struct
import zlib

from consul_peer import in_background, next_value, pack, unpacker
from lictor_e2e import PATIENCE_S

PING, ACK, SUSPECT, ALIVE, DEAD, PUSH_PULL, COMPOUND, USER, COMPRESSED, CHECKSUM = 0, 2, 3, 4, 5, 6, 7, 8, 9, 12
MEMBERLIST = {PING: "ping", ACK: "ack", SUSPECT: "suspect", ALIVE: "alive", DEAD: "dead"}
SERF = {0: "leave", 1: "join", 3: "event", 4: "query", 5: "response"}
LOOPBACK = "\x7f\0\0\1"


def raw(text):
    return text.encode(errors="surrogateescape")


def expand(data):
    """Go's LZW: least significant bit first, codes of 9 to 12 bits."""
    clear, end = 256, 257
    bits, out, table, previous = int.from_bytes(data, "little"), b"", [], b""
    while bits:
        if not table:
            table, previous = [bytes([byte]) for byte in range(256)] + [b"", b""], b""
        width = min(12, len(table).bit_length())
        code, bits = bits & (1 << width) - 1, bits >> width
        if code == end:
            break
        if code == clear:
            table = []
            continue
        entry = table[code] if code < len(table) else previous + previous[:1]
        if previous:
            table.append(previous + entry[:1])
        out, previous = out + entry, entry
    return out


def value_of(data):
    """Go reads bytes and texts alike."""
    stream = unpacker()
    stream.feed(data)
    value = stream.unpack()
    return {key: item.decode(errors="surrogateescape") if isinstance(item, bytes) else item for key, item in value.items()}


def messages(packet):
    """(kind, fields) of each message in a packet that is not encrypted. Tags and payloads are decoded."""
    kind, rest = packet[0], packet[1:]
    if kind == CHECKSUM:
        assert rest[:4] == struct.pack("!I", zlib.crc32(rest[4:])), packet
        yield from messages(rest[4:])
    elif kind == COMPRESSED:
        yield from messages(expand(raw(value_of(rest)["Buf"])))
    elif kind == COMPOUND:
        at = 1 + 2 * rest[0]
        for size in struct.unpack_from(f"!{rest[0]}H", rest, 1):
            yield from messages(rest[at:at + size])
            at += size
    else:
        name, fields = (SERF.get(rest[0]), value_of(rest[1:])) if kind == USER else (MEMBERLIST.get(kind), value_of(rest))
        for key in "Meta", "Payload":
            # But for Consul's events, a byte for the type or version comes first.
            if (data := raw(fields.get(key) or ""))[1:] and fields.get("Name") != "consul:new-leader":
                fields[key] = value_of(data) if name == "event" else [data[0], value_of(data[1:])]
        yield name, fields


def read_state(link):
    """The header, the members with their tags decoded, and Serf's own state."""
    stream = unpacker()
    if (kind := next_value(link, stream)) == COMPRESSED:
        stream.feed(expand(raw(next_value(link, stream)["Buf"])))
        kind = next_value(link, stream)
    assert kind == PUSH_PULL, kind
    header = next_value(link, stream)
    members = [next_value(link, stream) for _ in range(header["Nodes"])]
    for member in members:
        member["Meta"] = value_of(raw(member["Meta"])[1:])
    return {"header": header, "members": members, "serf": [next_value(link, stream), next_value(link, stream)]}


def join(consul, pool, address, port):
    """Before it has joined, an agent knows no other token than its own for recovery."""
    consul.request("PUT", f"/v1/agent/join/{address}:{port}?token=recovery" + "&wan=1" * (pool == "wan"))


def capture(consul, pool):
    """The state with which a Consul asks to join. It gets no answer."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE_S)
        in_background(join, consul, pool, *listener.getsockname())
        with listener.accept()[0] as link:
            return read_state(link)


def tell(agent, pool, state, gossip_port, server_port, host=LOOPBACK):
    """The agent's answer to a state, whose one member gets ports that the test holds."""
    member, = state["members"]
    tags = {**member["Meta"], **{name: str(port) for name, port in (("port", server_port), ("wan_join_port", gossip_port))
                                 if name in member["Meta"]}}
    member = {**member, "Addr": host, "Port": gossip_port, "Meta": b"\xff" + pack(tags)}
    serf = b"".join(map(pack, state["serf"]))
    address = agent.config.get(f"serf_{pool}", "127.0.0.1"), agent.config["ports"][f"serf_{pool}"]
    with socket.create_connection(address, PATIENCE_S) as link:
        link.sendall(pack(PUSH_PULL) + pack({**state["header"], "UserStateLen": len(serf)}) + pack(member) + serf)
        return read_state(link)
