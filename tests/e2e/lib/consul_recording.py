"""Recordings of what passed between Consul and an agent of ours: stored/consul-1.16-NAME.jsonl, a call on each line.

Answers stands in for Consul's server; Calls plays Consul's agents to a server of ours. Both record while they have a live
peer. All keys and secrets in the recordings were made for them alone."""
import collections
import functools
import itertools
import json
import os
import re
import subprocess
import tempfile
import threading

from consul_peer import AUTO_CONFIG, STORED, in_background, unpacker
from lictor_e2e import eventually

UUID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
PEM = re.compile(r"-----BEGIN ([A-Z ]+)-----.*?-----END \1-----", re.DOTALL)
FINGERPRINT = re.compile(r"(?:[0-9a-f]{2}:){7,}[0-9a-f]{2}")
BLOCKING = "MinQueryIndex", "MaxQueryTime"
# Of these members of our replies only the type is compared.
VOLATILE = re.compile(r".*Index|Hash|ETag|LastContact|SerialNumber|LastTerm|index|lastcontact")
# Where events of subscriptions have Raft's indexes, by the last numbers of the path of fields.
EVENT_INDEXES = (10, 2, 1, 7), (10, 2, 2, 14), (10, 2, 3, 11)
AUTO_CONFIG_CSR = 7
# Where its reply has serial numbers, times and indexes.
AUTO_CONFIG_VOLATILE = (2, 3, 3), (2, 3, 6), (2, 3, 7), (2, 3, 16), (2, 4), (3, 8), (3, 9), (3, 11)


def openssl(*words, given):
    return subprocess.run(["openssl", *words], input=given, text=True, capture_output=True, check=True).stdout


def each_text(value, change):
    if isinstance(value, dict):
        return {change(key): each_text(item, change) for key, item in value.items()}
    if isinstance(value, list):
        return [each_text(item, change) for item in value]
    return change(value) if isinstance(value, str) else value


@functools.cache
def describe(pem, label):
    """A certificate or a request for one, by its key's curve, its names and its uses."""
    if not label.startswith("CERTIFICATE"):
        return f"<{label}>"
    text = openssl(*(("req", "-verify") if "REQUEST" in label else ("x509",)), "-noout", "-text", given=pem)
    facts = re.findall(r"P-\d+|URI:[^,\s]+|DNS:[^,\s]+|CA:(?:TRUE|FALSE)|Certificate Sign|(?:Client|Server) Authentication",
                       text)
    return f"<{label} {', '.join(sorted(facts))}>"


def opened(text):
    """The values of msgpack that is carried as bytes, as config entries are; else the text."""
    data = text.encode(errors="surrogateescape")
    if re.search("[\udc80-\udcff\0\1]", text):
        if len(data) in (15, 16) and data[0] in (1, 2):
            return "<time>"
        stream = unpacker()
        stream.feed(data)
        try:
            values = list(stream)
        except ValueError:
            return text
        if stream.tell() == len(data) and any(isinstance(value, dict) for value in values):
            return {"<msgpack>": steady(values)}
    return FINGERPRINT.sub("<fingerprint>", PEM.sub(lambda found: describe(found[0], found[1]), text))


def steady(value):
    """Without times, keys and fingerprints."""
    if isinstance(value, dict):
        return {key: "<hash>" if key == "Hash" and isinstance(item, str) else steady(item) for key, item in value.items()}
    if isinstance(value, list):
        return [steady(item) for item in value]
    return opened(value) if isinstance(value, str) else value


def as_text(value):
    """Unlike Python's values, texts tell true from 1, and 1 from 1.0."""
    return json.dumps(value, sort_keys=True, indent=1)


class Recording:
    def __init__(self, name, live):
        self.path, self.live = os.path.join(STORED, f"consul-1.16-{name}.jsonl"), live
        self.lines, self.changed, self.is_over = [], threading.Condition(), False
        # Archives pass agents unread. A line says only whether there is one, and whether it is the one saved last.
        self.archive = b""
        if not live:
            with open(self.path, encoding="ascii") as file:
                self.lines = [json.loads(line) for line in file]

    def add(self, **line):
        with self.changed:
            if not self.is_over:
                self.lines.append(line)

    def note(self, name, take):
        """A value that is taken while recording, and remembered."""
        if self.live:
            self.add(note=name, value=take())
        return [line["value"] for line in self.lines if line.get("note") == name][-1]

    def without_archive(self, message, is_reply=False):
        if not isinstance(message, dict) or not isinstance(message.get("Archive"), bytes):
            return message
        if is_reply and message["Archive"]:
            self.archive = message["Archive"]
        return {**message, "Archive": message["Archive"] and ("saved" if message["Archive"] == self.archive else "other") or ""}

    def with_archive(self, message):
        if not isinstance(message, dict) or "Archive" not in message:
            return message
        return {**message, "Archive": self.archive if message["Archive"] else b""}

    def close(self):
        with self.changed:
            self.is_over = True
            self.changed.notify_all()

    def save(self):
        self.close()
        with open(self.path, "w", encoding="ascii") as file:
            file.writelines(json.dumps(line, separators=(",", ":")) + "\n" for line in self.lines)


class Answers(Recording):
    """Consul's server, as a tap's callee. A call is answered only if Consul took the same one.

    The test counts steps, and an answer is held back until the step in which Consul gave it. So what an agent can know
    does not depend on the speed of the machine. Tests that share a recording set self.test."""

    def __init__(self, name, live):
        super().__init__(name, live)
        self.test, self.step, self.used, self.strangers = None, 0, set(), []
        self.given_ids = set(UUID.findall(json.dumps([{**line, "args": None} for line in self.lines])))
        self.by_key = collections.defaultdict(list)
        for line in self.lines:
            if "answer" in line or "replies" in line:
                self.by_key[self.key(line.get("test"), line["method"], line["args"], line.get("via", "yamux"))].append(line)
        if not live:
            with open(os.path.join(STORED, "consul-1.16.snap"), "rb") as file:
                self.archive = file.read()

    def key(self, test, method, args, via):
        """An ID that Consul never said is one that the agent drew."""
        if isinstance(args, dict):
            args = {name: value for name, value in args.items() if name not in BLOCKING}
            if "metadata" in args:
                args["metadata"] = {**args["metadata"], "max-query-time": "<with jitter>"}
        text = as_text(steady(args))
        return test, method, via, UUID.sub(lambda found: found[0] if found[0] in self.given_ids else "<id>", text)

    def advance(self):
        with self.changed:
            self.step += 1
            self.changed.notify_all()

    def ask(self, method, args, via):
        sent = self.without_archive(args)
        if self.live:
            answer = self.live.ask(method, args, via)
            self.keep(method, sent, via, [answer[0], self.without_archive(answer[1], is_reply=True)])
            return answer
        lines = self.recorded(method, sent, via)
        beyond = sent.get("MinQueryIndex", 0) if isinstance(sent, dict) else 0
        with self.changed:
            while lines and not self.is_over:
                if line := self.choose(lines, beyond):
                    error, body = line["answer"]
                    return error, self.with_archive(self.reissued(body, line["args"], sent))
                self.changed.wait()
            # Consul had not answered this blocking call when the recording ended.
            self.changed.wait_for(lambda: self.is_over or not beyond)
        return f"not recorded: {method} {sent!a}", None

    def keep(self, method, args, via, answer):
        """A read that is polled is kept once for each answer."""
        call = {**({"test": self.test} if self.test else {}), "via": via, "method": method, "args": args}
        with self.changed:
            before = [line for line in self.lines if call.items() <= line.items()]
            if not (before and before[-1]["answer"] == answer and not self.test and not is_change(method)):
                self.add(step=self.step, **call, answer=answer)

    def has_taken(self, method, texts):
        """Whether the agent has made a call that Consul took without an error, with those texts in its arguments."""
        with self.changed:
            return any(line.get("method") == method and (self.live or id(line) in self.used) and not line["answer"][0]
                       and all(text in json.dumps(line["args"]) for text in texts) for line in self.lines)

    def recorded(self, method, args, via):
        lines = self.by_key[self.key(self.test, method, args, via)]
        if not lines and not (isinstance(args, dict) and args.get("MinQueryIndex")):
            self.strangers.append((via, method, args))
        return lines

    def choose(self, lines, beyond):
        """The answers of this step in their order; the last stays, for a question that is asked again."""
        due = [line for line in lines if line.get("step", 0) <= self.step and (not beyond or is_news(line, beyond))]
        fresh = [line for line in due if line.get("step", 0) == self.step and id(line) not in self.used]
        for line in fresh[:1] or due[-1:]:
            self.used.add(id(line))
            return line
        return None

    def call(self, path, args, via):
        if self.live:
            replies = []
            self.add(step=self.step, via=via, method=path, args=args, replies=replies)
            for reply in self.live.call(path, args, via):
                if not self.is_over:
                    replies.append({"step": self.step, **reply})
                yield reply
            return
        lines = self.recorded(path, args, via)
        with self.changed:
            while lines and not self.is_over and not (line := self.choose(lines, 0)):
                self.changed.wait()
        if lines and not self.is_over:
            for reply in line["replies"]:
                with self.changed:
                    self.changed.wait_for(lambda due=reply["step"]: self.is_over or due <= self.step)
                yield reply
                if "status" in reply:
                    return
            with self.changed:
                self.changed.wait_for(lambda: self.is_over)
        yield {"status": ["INTERNAL", f"not recorded: {path} {args!a}"]}

    def reissued(self, body, recorded_args, args):
        """A certificate in an answer is for the key of the recorded request, and expires. The same root signs the request
        of now in its place."""
        def reissue(found):
            if found[1] != "CERTIFICATE" or openssl("x509", "-noout", "-pubkey", given=found[0]) != old_key:
                return found[0]
            uses = ("basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign" if "CA:TRUE" in describe(found[0], found[1])
                    else "extendedKeyUsage=serverAuth,clientAuth")
            words = ["x509", "-req", "-days", "30", "-copy_extensions", "copy"]
            issuer = openssl("x509", "-noout", "-issuer_hash", given=found[0])
            authority, = (line["value"] for line in self.lines if line.get("note") in ("authority", "next authority")
                          and openssl("x509", "-noout", "-subject_hash", given=line["value"]["CA"]) == issuer)
            with tempfile.TemporaryDirectory() as folder:
                for option, text in {**authority, "extfile": uses}.items():
                    words += f"-{option}", f"{folder}/{option}"
                    with open(words[-1], "w", encoding="ascii") as file:
                        file.write(text)
                return openssl(*words, given=request_in(args)).strip()
        if not request_in(recorded_args):
            return body
        old_key = openssl("req", "-noout", "-pubkey", given=request_in(recorded_args))
        return each_text(body, lambda text: PEM.sub(reissue, text))


def request_in(args):
    """The request for a certificate among the arguments of a call."""
    if isinstance(args, list):
        return dict(args).get(AUTO_CONFIG_CSR)
    return args.get("CSR") if isinstance(args, dict) else None


def without_volatile(message, path=()):
    """A reply of auto_config, with only the type of what differs from run to run."""
    if not isinstance(message, list):
        return message
    return [[number, f"<{type(item).__name__}>" if (*path, number) in AUTO_CONFIG_VOLATILE
             else without_volatile(item, (*path, number))] for number, item in message]


def is_news(line, beyond):
    """Whether a call that waits beyond an index gets this answer. Config entries have their index inside bytes."""
    body = line["answer"][1]
    return line["args"].get("MinQueryIndex", 0) >= beyond or (isinstance(body, dict) and body.get("Index", 0) > beyond)


def is_change(method):
    return bool(re.search(r"Apply|Set|Delete|[rR]egister|Update|Sign|Fire|Renew|Snapshot|Keyring|Initial|Assign", method))


class Calls(Recording):
    """Consul's agents, calling a server of ours. As a tap's callee it passes their calls on one at a time, so that the
    recording is a history of that server. The replies in it are those on which Consul gave the expected results."""

    def __init__(self, name, live, server, ports):
        super().__init__(name, live)
        self.server, self.numbers = server, itertools.count()
        self.ports = {str(port): f"<{name} port>" for name, port in ports.items() if port > 0}
        self.ids = {}  # of each ID that the server drew while recording, the one that it has drawn now

    def comparable(self, value, path=None):
        """path is that of a field of protobuf."""
        if isinstance(value, dict):
            return {key: f"<{type(item).__name__}>" if VOLATILE.fullmatch(key) else self.comparable(item)
                    for key, item in value.items()}
        if isinstance(value, list) and path is not None:
            return [[number, "<index>" if (*path, number)[-4:] in EVENT_INDEXES or (
                number == 1 and isinstance(item, int) and path in ((), (4, 1))) else self.comparable(item, (*path, number))]
                for number, item in value]
        if isinstance(value, list):
            return [self.comparable(item) for item in value]
        if isinstance(value, str):
            return re.sub(r"\b\d{5}\b", lambda found: self.ports.get(found[0], found[0]), value)
        return self.ports[str(value)] + " as a number" if str(value) in self.ports else value

    def outcome(self, method, args, via):
        """(the answer, what is compared of it). Nothing blocks: the history says when there was news."""
        if isinstance(args, dict) and args.get("MinQueryIndex"):
            args = {**args, "MinQueryIndex": 0}
        error, body = answer = self.server.ask(method, args, via)
        body = steady(self.without_archive(body, is_reply=True))
        return answer, [error, self.comparable(without_volatile(body) if method == AUTO_CONFIG and not error else body)]

    def shown(self, reply):
        return {"message": self.comparable(steady(reply["message"]), ())} if "message" in reply else self.comparable(reply)

    def ask(self, method, args, via):
        if isinstance(args, dict) and args.get("MinQueryIndex"):
            self.server.ask(method, args, via)
        with self.changed:
            call = {"via": via, "method": method, "args": self.without_archive(args)}
            answer, shown = self.outcome(method, args, via)
            before = [line for line in self.lines if call.items() <= line.items()]
            if is_change(method) or not before or before[-1]["answer"] != shown:
                self.add(**call, answer=shown)
        return answer

    def call(self, path, args, via):
        if args["metadata"].get("min-query-index", "0") != "0":
            list(self.server.call(path, args, via))
            args = {**args, "metadata": {**args["metadata"], "min-query-index": "0"}}
        with self.changed:
            number, replies = next(self.numbers), self.server.call(path, args, via)
            self.add(stream=number, via=via, method=path, args=args)
            first = next(replies)
            self.add(stream=number, reply=self.shown(first))
        yield first
        for reply in replies:
            self.add(stream=number, reply=self.shown(reply))
            yield reply

    def matched(self, now, recorded):
        """Both as texts, which are equal if Consul would read the same from them."""
        def known(value, model):
            """Go passes over members that it does not know. Lists by random IDs have no order."""
            if isinstance(value, dict) and isinstance(model, dict):
                return {key: known(item, model[key]) for key, item in value.items() if key in model}
            if isinstance(value, list) and isinstance(model, list) and len(value) == len(model):
                return [known(*pair) for pair in zip(value, model)]
            return value

        def ordered(value):
            if isinstance(value, dict):
                return {key: ordered(item) for key, item in value.items()}
            if not isinstance(value, list):
                return value
            has_ids = all(isinstance(item, dict) and UUID.match(str(item.get("AccessorID") or item.get("ID"))) for item in value)
            return sorted(map(ordered, value), key=lambda item: UUID.sub("", as_text(item)) if has_ids else "")
        recorded = ordered(recorded)
        now, recorded = as_text(known(ordered(now), recorded)), as_text(recorded)
        if UUID.sub("", now) == UUID.sub("", recorded):
            for old, new in zip(UUID.findall(recorded), UUID.findall(now)):
                self.ids.setdefault(old, new)
        return now, self.translated(recorded)

    def translated(self, text):
        return UUID.sub(lambda found: self.ids.get(found[0], found[0]), text)

    def replay(self):
        """For each reply: the call, and the two texts that have to be equal."""
        streams = {}
        for number, line in enumerate(self.lines, 1):
            where = f"{os.path.basename(self.path)}:{number}"
            args = self.with_archive(each_text(line.get("args"), self.translated))
            if "answer" in line:
                yield where, *self.repeat(line, args)
            elif "method" in line:
                streams[line["stream"]] = received = collections.deque()
                in_background(received.extend, self.server.call(line["method"], args, line["via"]))
            elif "reply" in line:
                received = streams[line["stream"]]
                reply = self.shown(received.popleft()) if eventually(received.__len__) else None
                yield where, *self.matched(reply, line["reply"])

    def repeat(self, line, args):
        """A read may wait for what the leader does by itself."""
        texts = []

        def is_settled():
            texts[:] = self.matched(self.outcome(line["method"], args, line["via"])[1], line["answer"])
            return texts[0] == texts[1] or is_change(line["method"])
        eventually(is_settled)
        return texts
