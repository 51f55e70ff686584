"""A sender of heartbeats, written from the layout in docs/internals/protocols.md."""
import hashlib
import socket
import struct

from lictor_e2e import eventually

SILENT, PASSING, WARNING, CRITICAL = range(4)
METRICS = {"telemetry": {"prometheus_retention_time": "60s"}}


class Sender:
    def __init__(self, grant):
        self.grant = grant
        self.sequence = grant["Sequence"]

    def datagram(self, status=PASSING, load=0, **changes):
        """A list of statuses makes a host's datagram. `changes` replace fields of the grant."""
        self.sequence += 1
        grant, bitmap = {**self.grant, "Sequence": self.sequence, **changes}, b""
        if isinstance(status, list):
            status, bitmap = SILENT, sum(s << 2 * i for i, s in enumerate(status)).to_bytes(256, "little")
        body = struct.pack("!4sIIBBxxQ", b"LB\1\1", grant["Slot"], grant["Generation"], status, load,
                           grant["Sequence"]) + bitmap
        return body + hashlib.blake2s(body, key=bytes.fromhex(grant["Key"]), digest_size=16).digest()

    def connect(self, address=None):
        address = address or self.grant["Address"]
        udp = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM)
        udp.connect((address, self.grant["Port"]))
        return udp

    def send(self, datagram, address=None):
        with self.connect(address) as udp:
            udp.send(datagram)
        return datagram

    def beat(self, status=PASSING, load=0, address=None):
        return self.send(self.datagram(status, load), address)


def register(agent, name, ttl="1h"):
    """A service whose TTL check has the same name."""
    agent.register(name, Address="192.0.2.7", Port=80, Check={"CheckID": name, "TTL": ttl})


def enrol(agent, name):
    register(agent, name)
    return Sender(agent.put(f"/v1/agent/check/beat/{name}"))


def status_of(agent, name):
    code, checks = agent.get(f"/v1/health/checks/{name}")
    return checks[0]["Status"] if code == 200 and checks else None


def await_status(agent, name, wanted):
    assert eventually(lambda: status_of(agent, name) == wanted), f"{name} is {status_of(agent, name)}, not {wanted}"


def counters(agent):
    """The metrics of heartbeats by the end of their name, drops by their reason."""
    lines = agent.get("/v1/agent/metrics?format=prometheus")[1].splitlines()
    samples = [line.removeprefix("lictor_beat_").split() for line in lines if line.startswith("lictor_beat_")]
    return {name.split('"')[1] if '"' in name else name: int(float(value)) for name, value in samples}


def await_count(agent, name, wanted):
    assert eventually(lambda: counters(agent)[name] >= wanted), f"{name} is not {wanted}: {counters(agent)}"
