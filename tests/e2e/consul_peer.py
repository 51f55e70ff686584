"""Consul as the other side of a test: the real one, which LICTOR_CONSUL names, and a tap on its RPC
that records calls with their answers, or plays them back where there is no Consul."""
import contextlib
import os
import socket
import subprocess
import threading
import unittest

from consul_rpc import ACK, BYTE_YAMUX, DATA, HEAD, PING, SYN, WINDOW, Plain, frame, msgpack
from lictor_e2e import DIES_WITH_TEST, Agent, eventually

CONSUL = os.environ.get("LICTOR_CONSUL")
# With LICTOR_RECORD=1 what Consul says replaces the files in stored/.
RECORDS = bool(CONSUL and os.environ.get("LICTOR_RECORD"))
STORED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "stored")
needs_consul = unittest.skipUnless(CONSUL, "LICTOR_CONSUL names no Consul")
# Go sends bytes and texts alike.
LOSSLESS = {"unicode_errors": "surrogateescape"}


class Consul(Agent):
    def start(self):
        self.config.update(disable_update_check=True, leave_on_terminate=False,
                           performance={"raft_multiplier": 1})
        self.config["ports"].setdefault("grpc_tls", -1)
        self.write("agent.json", self.config)
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                DIES_WITH_TEST + [CONSUL, "agent", "-config-file", self.config_path],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        assert eventually(self.is_ready), self.log()
        return self


def pack(value):
    return msgpack.packb(value, use_bin_type=False, **LOSSLESS)


def unpacker():
    return msgpack.Unpacker(raw=False, **LOSSLESS)


def ask(agent, method, args):
    """(error, body) of one call to a server."""
    with Plain(agent.config["ports"]["server"]) as link:
        link.unpacker = unpacker()
        link.send(pack({"ServiceMethod": method, "Seq": 1}) + pack(args))
        head, body = link.answer()
    return head["Error"], body


class Tap:
    """The server port as other datacenters see it: the agent, which is not started yet, gossips on
    the WAN from another loopback address, where answer(method, args) takes its calls."""

    def __init__(self, agent, address, answer):
        agent.config.update(serf_wan=address, advertise_addr_wan=address)
        self.answer = answer
        self.listener = socket.create_server((address, agent.config["ports"]["server"]))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                link = self.listener.accept()[0]
                threading.Thread(target=self.serve, args=[link], daemon=True).start()

    def serve(self, link):
        streams = {}
        with contextlib.suppress(OSError), link, link.makefile("rb") as source:
            is_yamux = source.read(1) == BYTE_YAMUX
            while is_yamux and len(head := source.read(HEAD.size)) == HEAD.size:
                _version, kind, flags, number, length = HEAD.unpack(head)
                if kind == PING:
                    link.sendall(frame(PING, ACK, 0, length))
                elif flags & SYN:
                    streams[number] = unpacker(), []
                    link.sendall(frame(WINDOW, ACK, number, 0))
                if kind == DATA and (reply := self.take(*streams[number], source.read(length))):
                    link.sendall(frame(DATA, 0, number, len(reply), reply))

    def take(self, stream, values, data):
        stream.feed(data)
        values += stream
        if len(values) < 2:
            return None
        head, args = values.pop(0), values.pop(0)
        error, body = self.answer(head["ServiceMethod"], args)
        return pack({**head, "Error": error}) + pack(body)

    def close(self):
        self.listener.close()
