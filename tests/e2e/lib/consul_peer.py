"""Consul as the other side of a test: the real one, which LICTOR_CONSUL names, calls to a server port, and a tap that
takes such calls. consul_recording.py keeps what passes the tap, and plays it back."""
import concurrent.futures
import contextlib
import os
import select
import socket
import ssl
import subprocess
import threading
import unittest
import zlib

from consul_rpc import ACK, DATA, HEAD, PING, SYN, WINDOW, Closed, Session, frame, msgpack
from grpc_client import Proxy, decode, encode, grpc
from lictor_e2e import DIES_WITH_TEST, PATIENCE_S, Agent, eventually

CONSUL = os.environ.get("LICTOR_CONSUL")
# With LICTOR_RECORD=1 what Consul says replaces the files in stored/.
RECORDS = bool(CONSUL and os.environ.get("LICTOR_RECORD"))
STORED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "stored")
# Go sends bytes and texts alike.
LOSSLESS = {"unicode_errors": "surrogateescape"}
# The leading bytes of a connection to the server port. A call's "via" names those that it came by, such as "tls yamux".
LEADING = {"plain": b"\0", "tls": b"\3", "yamux": b"\4", "snapshot": b"\5", "insecure": b"\7", "grpc": b"\x08"}
# Its arguments and its reply are protobuf inside msgpack.
AUTO_CONFIG = "AutoConfig.InitialConfiguration"


def needs_consul(case):
    """For a class or a method. test_consul_coverage.py demands what holds its wire in other runs."""
    case.needs_consul = True
    return unittest.skipUnless(CONSUL, "LICTOR_CONSUL names no Consul")(case)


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


def pack_body(method, body):
    return pack(encode(body) if method == AUTO_CONFIG and isinstance(body, list) else body)


def read_body(method, body):
    return decode(body.encode(errors="surrogateescape")) if method == AUTO_CONFIG and isinstance(body, str) else body


def in_background(function, *args):
    """A peer that hangs up ends the thread quietly."""
    def run():
        with contextlib.suppress(OSError, EOFError, Closed):
            function(*args)
    threading.Thread(target=run, daemon=True).start()


def next_value(link, stream):
    while True:
        with contextlib.suppress(msgpack.OutOfData):
            return stream.unpack()
        if not (data := link.recv(65536)):
            raise EOFError
        stream.feed(data)


def read_archive(link, stream):
    """The gzip stream that follows a value."""
    archive, inflater = b"", zlib.decompressobj(31)
    data = stream.read_bytes(1 << 20) or link.recv(65536)
    while data:
        archive += data
        inflater.decompress(data)
        data = b"" if inflater.eof else link.recv(65536)
    return archive


def in_clear(secure):
    """A plain socket for a TLS one, which two threads may not use at once."""
    def carry():
        with secure, inner:
            sources = [secure, inner]
            while sources:
                for source in select.select(sources, [], [])[0]:
                    target = inner if source is secure else secure
                    source.setblocking(False)
                    try:
                        data = source.recv(65536)
                    except ssl.SSLWantReadError:
                        continue
                    finally:
                        source.setblocking(True)
                    if data:
                        target.sendall(data)
                    else:
                        sources.remove(source)
                        socket.socket.shutdown(target, socket.SHUT_WR)  # as Consul does: TLS itself stays open
    inner, outer = socket.socketpair()
    in_background(carry)
    return outer


class ServerPort:
    """The caller's side. tls is an SSLContext, anonymous one without a certificate."""

    def __init__(self, agent, tls=None, anonymous=None):
        self.port, self.contexts = agent.config["ports"]["server"], {"tls": tls, "insecure": anonymous}
        self.name = f"server.{agent.config.get('datacenter', 'dc1')}.consul"
        self.channels = {}

    def connect(self, via):
        link = socket.create_connection(("127.0.0.1", self.port))
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for layer in via.split():
            link.sendall(LEADING[layer])
            if layer in self.contexts:
                link = in_clear(self.contexts[layer].wrap_socket(link, server_hostname=self.name))
        return link

    def ask(self, method, args, via="yamux"):
        """[error, body] of one call. A snapshot's request and reply have their archive as the member Archive."""
        with self.connect(via) as link:
            link.settimeout(None if "MinQueryIndex" in args else PATIENCE_S)
            if via.endswith("snapshot"):
                return self.transfer(link, dict(args))
            call = pack({"ServiceMethod": method, "Seq": 1}) + pack_body(method, args)
            if via.endswith("yamux"):
                stream = Session(self.port, link=link).open(call)
                stream.unpacker = unpacker()
                head, body = stream.answer()
            else:
                link.sendall(call)
                stream = unpacker()
                head, body = next_value(link, stream), next_value(link, stream)
        return [head["Error"], read_body(method, body)]

    @staticmethod
    def transfer(link, request):
        archive, stream = request.pop("Archive"), unpacker()
        link.sendall(pack(request) + archive)
        link.shutdown(socket.SHUT_WR)
        reply = next_value(link, stream)
        return ["", {**reply, "Archive": read_archive(link, stream)}]

    def call(self, path, args, via):
        """What a gRPC call brings, each as a dict: its metadata, its messages and its status."""
        if via not in self.channels:
            proxy = Proxy(self.port, lambda: self.connect(via))
            self.channels[via] = proxy, grpc.insecure_channel(proxy.address)
        replies = self.channels[via][1].unary_stream(path)(
            encode(args["message"]), metadata=list(args["metadata"].items()), wait_for_ready=True)
        if metadata := dict(replies.initial_metadata() or ()):
            yield {"metadata": metadata}
        with contextlib.suppress(grpc.RpcError):
            for message in replies:
                yield {"message": decode(message)}
        yield {"status": [replies.code().name, replies.details() or ""]}

    def close(self):
        for proxy, channel in self.channels.values():
            channel.close()
            proxy.close()
        self.channels.clear()


def ask(agent, method, args):
    """(error, body) of one call to a server."""
    return tuple(ServerPort(agent).ask(method, args, "plain"))


class Tap:
    """A server port. Its calls go to callee.ask() and callee.call(), which are like those of ServerPort."""

    def __init__(self, address, port, callee, tls=None, anonymous=None):
        self.callee, self.contexts = callee, {"tls": tls, "insecure": anonymous}
        self.grpc_servers, self.lock = {}, threading.Lock()
        self.listener = socket.create_server((address, port))
        in_background(self.accept)

    @classmethod
    def before(cls, agent, pool, address, callee, **contexts):
        """The agent, which is not started yet, gossips in that pool from another loopback address, where the tap is."""
        agent.config.update({f"serf_{pool}": address, "advertise_addr_wan" if pool == "wan" else "advertise_addr": address})
        return cls(address, agent.config["ports"]["server"], callee, **contexts)

    def accept(self):
        while True:
            link = self.listener.accept()[0]
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            in_background(self.serve, link, "")

    def serve(self, link, outer):
        with link:
            if not (byte := link.recv(1)):
                return
            layer = next(name for name, leading in LEADING.items() if leading == byte)
            via = f"{outer} {layer}".strip()
            if layer in self.contexts:
                link = in_clear(self.contexts[layer].wrap_socket(link, server_side=True))
            {"tls": self.serve, "yamux": self.serve_yamux, "snapshot": self.serve_snapshot,
             "grpc": self.serve_grpc}.get(layer, self.serve_plain)(link, via)

    def reply(self, head, args, via):
        method = head["ServiceMethod"]
        error, body = self.callee.ask(method, read_body(method, args), via)
        return pack({**head, "Error": error}) + pack_body(method, body)

    def serve_plain(self, link, via):
        stream = unpacker()
        with link:
            while True:
                link.sendall(self.reply(next_value(link, stream), next_value(link, stream), via))

    def serve_snapshot(self, link, via):
        stream = unpacker()
        request = next_value(link, stream)
        archive = read_archive(link, stream) if request.get("Op") else b""
        error, reply = self.callee.ask("Snapshot", {**request, "Archive": archive}, via)
        reply = {"Error": error, "Archive": b""} if error else dict(reply)
        archive = reply.pop("Archive")
        link.sendall(pack(reply) + archive)

    def serve_yamux(self, link, via):
        def send(data):
            with sending:
                link.sendall(data)

        def answer(number, head, args):
            reply = self.reply(head, args, via)
            send(frame(DATA, 0, number, len(reply), reply))
        streams, sending = {}, threading.Lock()
        with link.makefile("rb") as source:
            while len(head := source.read(HEAD.size)) == HEAD.size:
                _version, kind, flags, number, length = HEAD.unpack(head)
                if kind == PING:
                    send(frame(PING, ACK, 0, length))
                elif flags & SYN:
                    streams[number] = unpacker(), []
                    send(frame(WINDOW, ACK, number, 0))
                if kind == DATA:
                    stream, values = streams[number]
                    stream.feed(source.read(length))
                    values += stream
                    while len(values) >= 2:
                        in_background(answer, number, values.pop(0), values.pop(0))

    def serve_grpc(self, link, via):
        with self.lock:
            if via not in self.grpc_servers:
                server = grpc.server(concurrent.futures.ThreadPoolExecutor(32), [GrpcCalls(self.callee, via)],
                                     options=[("grpc.http2.max_ping_strikes", 0), ("grpc.so_reuseport", 0)])
                self.grpc_servers[via] = server, server.add_insecure_port("127.0.0.1:0")
                server.start()
        with socket.create_connection(("127.0.0.1", self.grpc_servers[via][1])) as far:
            in_background(Proxy.copy, far, link)
            Proxy.copy(link, far)

    def close(self):
        self.listener.close()
        for server, _port in self.grpc_servers.values():
            server.stop(0)


class GrpcCalls(grpc.GenericRpcHandler):
    def __init__(self, callee, via):
        self.callee, self.via = callee, via

    def service(self, details):
        def replies(message, context):
            metadata = {key: value for key, value in details.invocation_metadata if key != "user-agent"}
            for reply in self.callee.call(details.method, {"metadata": metadata, "message": decode(message)}, self.via):
                if "metadata" in reply:
                    context.send_initial_metadata(list(reply["metadata"].items()))
                elif "message" in reply:
                    yield encode(reply["message"])
                else:
                    context.set_code(grpc.StatusCode[reply["status"][0]])
                    context.set_details(reply["status"][1])
        return grpc.unary_stream_rpc_method_handler(replies)
