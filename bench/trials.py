"""Trials with the generator counted_load, and RFC 2544's search for the highest rate without loss."""
import contextlib
import dataclasses
import json
import os
import subprocess
import tempfile
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

import answers
import common
import mix
import traffic

BURST = 32  # a capture has at least so many frames
UNLIMITED = 1e9
CATCH_UP = 1.2  # times the rate: faster, the generator would cause the loss that it reports
BLOCKED_SHARE = 0.1  # of a trial with a full ring, from which on the other end is the slower one
RATE_MIN = 10.0


class GeneratorError(Exception):
    """The generator has ended. The text is for the user."""


def program() -> Path:
    beside = Path(common.BINARY).parent / "bench/counted_load"
    own = Path(common.ROOT, "build/bench/counted_load")
    return Path(os.environ.get("LICTOR_LOAD", own if own.exists() else beside)).absolute()


@dataclasses.dataclass
class Trial:
    rate: float  # as asked for
    planned: int
    sent: int
    answered: int
    empty: int  # answers with NOERROR and no record
    overruns: int  # packets for which the generator had no room
    heartbeats: int
    seconds: float  # of sending
    blocked_s: float  # of them with a full ring
    stall_ms: float  # the generator's longest turn
    silence_ms: float  # the longest time without an answer
    error: str  # of the last send that failed
    rcodes: list[int]
    latency_us: dict[str, float]  # by percentile, from when a question was due
    verified: int = 0
    faults: list[str] = dataclasses.field(default_factory=list)
    answer_bytes: float = 0  # the mean of the verified ones

    @property
    def lost(self) -> int:
        return self.sent - self.answered

    @property
    def sent_rate(self) -> float:
        return min(self.rate, self.sent / self.seconds)

    @property
    def has_passed(self) -> bool:
        return self.answered == self.planned

    def limit(self) -> tuple[str, str]:
        """Whose fault a failed trial is, "server" or "generator", and what happened."""
        if self.lost > self.overruns:
            return "server", f"{self.lost:,} of {self.sent:,} questions got no answer"
        if self.lost > 0:
            return "generator", f"it had no room for {self.lost:,} answers"
        if self.blocked_s > BLOCKED_SHARE * self.seconds:
            return "server", f"the wire took only {self.sent_rate:,.0f} questions a second"
        return "generator", f"it sent only {self.sent_rate:,.0f} questions a second"


@dataclasses.dataclass
class Setup:
    """How a generator asks."""
    framers: Sequence[traffic.Framer]
    cpu: int
    clients: int = 200  # source ports
    device: str = ""  # of DPDK; without one, sockets
    eal: Sequence[str] = ()
    next_hop: str = ""  # asked for its MAC by ARP
    # The slots of a virtual wire's rings. The generator never has more questions open, since either ring would
    # overflow whenever its own processor is taken away. What has to wait for that counts as latency.
    ring: int = 0
    naps: bool = False
    patience_s: float = 0.3
    folder: str | None = None  # to run in


class Generator:
    """A running counted_load. Samples of each trial's answers are verified, by `services` where it has their name."""

    def __init__(self, setup: Setup, queries: Sequence[traffic.Query], services: Mapping[str, mix.Service],
                 grants: Sequence[Mapping[str, int | str]] = (), frames: Sequence[bytes] = ()) -> None:
        """`frames` are those of the queries, for a caller that has them already."""
        self.setup, self.services, self.rate = setup, services, 0.0
        self.queries = list(queries) * -(-BURST // len(queries))
        with contextlib.ExitStack() as stack:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lictor-load-")))
            traffic.write_pcap(folder / "questions", frames or traffic.frames_of(self.queries, setup.framers))
            options = ["-c", str(setup.clients), *["-n"] * setup.naps, *self.write_heartbeats(folder, grants)]
            for flag, value in (("-d", setup.device), ("-a", setup.next_hop)):
                options += [flag, value] * bool(value)
            self.errors = stack.enter_context(open(folder / "errors", "a+", encoding="utf-8", errors="replace"))
            self.process = stack.enter_context(subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "taskset", "-c", str(setup.cpu), program(), *options,
                 folder / "questions", "--", *setup.eal],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.errors, bufsize=1, text=True,
                cwd=setup.folder))
            stack.callback(self.process.kill)
            self.read_line("ready")
            self.close = stack.pop_all().close

    def __enter__(self) -> "Generator":
        return self

    def __exit__(self, *_: object) -> None:
        with contextlib.suppress(BrokenPipeError):
            self.close()

    def write_heartbeats(self, folder: Path, grants: Sequence[Mapping[str, int | str]]) -> list[str]:
        if not grants:
            return []
        framer = dataclasses.replace(min(self.setup.framers, key=lambda one: one.source.version),
                                     port=int(grants[0]["Port"]))
        traffic.write_pcap(folder / "beats", [framer.frame(0, 9999, bytes(40), has_checksum=False)] * BURST)
        (folder / "grants").write_text("".join("{Slot} {Generation} {Key} {Sequence}\n".format(**one) for one in grants))
        return ["-g", str(folder / "grants"), "-b", str(folder / "beats")]

    def read_line(self, beginning: str) -> str:
        """Some of DPDK's drivers print lines of their own."""
        for line in self.process.stdout or ():
            if line.startswith(beginning):
                return line
        self.errors.seek(0)
        text = self.errors.read().strip()[-1500:].replace("counted_load: ", "").replace("dataplane: ", "")
        raise GeneratorError(text or f"the generator ended with status {self.process.wait()}")

    def begin(self, rate: float, seconds: float, *, window: int = 0, beat_rate: float = 0,
              catch_up_rate: float = 0) -> None:
        """With a window it waits while so many questions are open."""
        self.rate, window = rate, window or max(self.setup.ring - 2 * BURST, 0)
        catch_up_rate = UNLIMITED if self.setup.ring else min(max(catch_up_rate, CATCH_UP * rate), UNLIMITED)
        with contextlib.suppress(BrokenPipeError):
            print(rate, seconds, catch_up_rate, window, beat_rate, self.setup.patience_s, file=self.process.stdin)

    def result(self) -> Trial:
        fields = json.loads(self.read_line("{"))
        samples = [(self.queries[number][0], bytes.fromhex(text)) for number, text in fields.pop("samples")]
        if self.setup.device:
            samples = [(question, answers.message_in(frame)) for question, frame in samples]
        faults = [answers.fault(question, answer, self.services) if answer else "a frame with a wrong checksum"
                  for question, answer in samples]
        return Trial(self.rate, **fields, verified=len(samples), faults=[fault for fault in faults if fault],
                     answer_bytes=sum(len(answer) for _, answer in samples) / max(len(samples), 1))

    def saturate(self, seconds: float, window: int = 192, beat_rate: float = 0, rate: float = UNLIMITED) -> Trial:
        """As many questions as are answered."""
        self.begin(rate, seconds, window=window, beat_rate=beat_rate)
        return self.result()

    def probe(self, tries: int) -> Trial:
        """A few questions, again and again until one is answered: a link or a peer may take a while."""
        for _ in range(tries):
            self.begin(500, 0.1)
            if (trial := self.result()).answered > 0:
                break
        return trial


def search(run: Callable[[float, bool], Trial], guess: float, ceiling: float,
           resolution: float) -> tuple[Trial | None, Trial | None]:
    """RFC 2544, 26.1: halves the range between a rate that passes and one that fails. run(rate, is_final) is a trial;
    a final one is longer, and the result is one that passed. Returns that, and the failed trial of the lowest rate."""
    passed, rate = 0.0, max(min(guess, ceiling), RATE_MIN)
    failed: Trial | None = None
    while True:
        if (trial := run(rate, False)).has_passed:
            passed = rate
        else:
            failed = trial
        if passed >= ceiling or failed and (passed >= failed.rate * (1 - resolution) or failed.rate <= RATE_MIN):
            break
        rate = (passed + failed.rate) / 2 if failed else min(1.25 * rate, ceiling)
    step = resolution
    while passed >= min(RATE_MIN, ceiling):
        if (trial := run(passed, True)).has_passed:
            return trial, failed
        failed, passed, step = trial, passed * (1 - step), min(2 * step, 0.5)
    return None, failed
