"""A recording of Consul's server as a sequence of states."""
import contextlib
import time

from consul_recording import BLOCKING, Answers, as_text, is_change
from consul_rpc import Closed


class States(Answers):
    """For agents that copy the catalog, whose reads come in any order and number. Of each read only the answer at the end of
    each step is kept, so a replay shows one state of Consul after the other."""

    def __init__(self, name, live):
        super().__init__(name, live)
        self.reads = {}

    def ask(self, method, args, via):
        if is_change(method) or not isinstance(args, dict):
            return super().ask(method, args, via)
        read = {name: value for name, value in args.items() if name not in BLOCKING}
        if self.live:
            self.reads[method, as_text(read), via] = method, read, via
            return self.ask_live(method, args, via)
        lines, beyond = self.recorded(method, read, via), args.get("MinQueryIndex")

        def state():
            return next((line["answer"] for line in reversed(lines) if line["step"] <= self.step), None)
        with self.changed:
            self.changed.wait_for(lambda: self.is_over or not lines or state())
            if beyond and state() and not state()[0]:
                self.changed.wait_for(lambda: self.is_over or state()[0] or state()[1]["Index"] != beyond,
                                      args.get("MaxQueryTime", 300e9) / 1e9)
            return state() or (f"not recorded: {method} {read!a}", None)

    def ask_live(self, method, args, via):
        """A call outlasts a restart of Consul."""
        while not self.is_over:
            with contextlib.suppress(OSError, Closed):
                return self.live.ask(method, args, via)
            time.sleep(0.1)
        raise EOFError

    def keep_state(self):
        if self.live and self.step:
            time.sleep(3)  # for the reads that a change leads to
            for method, args, via in list(self.reads.values()):
                self.keep(method, args, via, self.ask_live(method, args, via))

    def advance(self):
        self.keep_state()
        super().advance()

    def save(self):
        """Whether a stream is opened twice within a step depends on timing, so only the last is kept."""
        def key(line):
            return line["step"], as_text(line["args"])
        self.keep_state()
        self.close()
        last = {key(line): line for line in self.lines if "replies" in line}
        self.lines = [line for line in self.lines if "replies" not in line or last[key(line)] is line]
        super().save()

    def unopened(self):
        """The streams that had brought events by now while recording, and that the agent has not opened this time."""
        return [line["args"] for line in self.lines if not self.live and id(line) not in self.used
                and any("message" in reply and reply["step"] <= self.step for reply in line.get("replies", ()))]
