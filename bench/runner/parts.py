"""Runs a part with one build: in full, or as a short turn of a comparison."""
import dataclasses
import json
import os
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import Generator

from runner.figures import Results

BENCH = Path(__file__).resolve().parent.parent
# The parts in the report's order, with the arguments that shorten each to a turn.
TURN_ARGUMENTS: dict[str, list[str]] = {
    "micro": [], "wire": ["--turn"], "cores": ["--turn"], "socket": ["--turn"], "xdp": ["--turn"],
    "lossless": ["--turn"], "exception": ["--turn"],
    "reflect": ["--turn"], "guard": ["--turn"], "wake": ["--turn"],
    "visibility": ["--changes", "1000"], "http": ["--turn"], "registration": ["--turn"], "churn": [],
    "beats": ["--turn"], "edges": ["--turn"], "probes": ["--turn"], "https": ["--turn"],
    "idle": ["--seconds", "10"], "hangs": ["--seconds", "10"], "wal": ["--seconds", "1"],
    "commit": ["--rounds", "1", "--clients", "16"], "restart": ["--rounds", "1", "--records", "100000"],
    "summaries": ["--rounds", "1"], "upgrade": ["--rounds", "1"], "applies": ["--turn"],
    "web": ["--loads", "3"],
    "gossip": ["sizes", "1000"]}
NAMES = list(TURN_ARGUMENTS)
MICRO_SIZES = (1000, 100000, 1000000, 10000000)

# A turn pauses by yielding, so that the other build can take the same step.
Turn = Generator[None, None, Results]


@dataclasses.dataclass(frozen=True)
class Build:
    folder: Path
    agent: Path

    def program(self, name: str) -> str:
        path = self.folder / "bench" / name
        if not path.is_file():
            raise FileNotFoundError(f"no {path}: ninja -C {self.folder} bench/all")
        return str(path)


def find_build(path: Path) -> Build | None:
    """The build in a checkout or in a build folder."""
    for folder in (path.resolve() / "build", path.resolve()):
        if (folder / "lictor").is_file() or (folder / "bench/micro/answer").is_file():
            return Build(folder, folder / "lictor")
    return None


def rows_of(*command: str) -> list[Results]:
    """Runs a program that writes JSON lines; its standard error is shown as it comes."""
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
    return [json.loads(line) for line in output.splitlines()]


def pinned(*command: str) -> list[str]:
    """The command on the same processor for either build, and ended with this process."""
    return ["setpriv", "--pdeathsig", "KILL", "taskset", "-c", str(max(os.sched_getaffinity(0))), *command]


def kinds_command(build: Build, names_max: int) -> list[str]:
    """This checkout's program measures either build's library, so that the questions are the same."""
    own = Build(BENCH.parent / "build", build.agent)
    libraries = [build.folder / f"dataplane/liblictor-{name}.so" for name in ("answer", "dataplane")]
    if (library := next((path for path in libraries if path.is_file()), None)) is None:
        raise FileNotFoundError(f"no {libraries[0]}: ninja -C {build.folder}")
    return [own.program("micro/kinds"), "-n", str(names_max), str(library)]


def micro_turn(build: Build, names_max: int) -> Turn:
    """`kinds` is suspended after each row, which puts the two builds' rows seconds apart."""
    rows: list[Results] = []
    for name in ("frames", "clients", "zones"):
        rows += rows_of(*pinned(build.program(f"micro/{name}")))
        yield
    with subprocess.Popen(pinned(*kinds_command(build, names_max)), text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        line = ""
        try:
            for line in process.stdout or ():
                if line.startswith("{"):
                    rows.append(json.loads(line))
                    process.send_signal(signal.SIGSTOP)
                    yield
                    process.send_signal(signal.SIGCONT)
            if process.wait() == 0:
                return {"rows": rows}
        finally:
            process.kill()
    raise ChildProcessError(f"micro/kinds ended early: {line.strip()}")


@dataclasses.dataclass(frozen=True)
class Part:
    name: str
    scratch: Path  # on a disk, for the parts that measure one
    names_max: int  # micro's largest table

    def run(self, build: Build, *arguments: str) -> Results:
        with tempfile.TemporaryDirectory(dir=self.scratch) as folder:
            match self.name:
                case "micro":
                    return {"rows": rows_of(*kinds_command(build, self.names_max))
                            + rows_of(build.program("micro/table"), str(self.names_max))
                            + rows_of(build.program("micro/answer"), str(self.names_max))
                            + rows_of(build.program("micro/clients")) + rows_of(build.program("micro/zones"))
                            + rows_of(build.program("micro/frames")) + rows_of(build.program("store/changes"))}
                case "churn":
                    return rows_of(build.program("churn"))[0]
                case "wal":
                    return {"rows": rows_of(build.program("wal"), *arguments, f"{folder}/wal")}
                case "gossip":
                    return {"rows": rows_of(build.program("gossip/gossip"), *arguments)}
            # This checkout's script measures either build's agent, so that the method is the same.
            subprocess.run([str(BENCH / self.name), *arguments], check=True,
                           env={**os.environ, "LICTOR_BINARY": str(build.agent), "LICTOR_RESULTS": folder})
            return dict(json.loads(Path(folder, f"{self.name}.json").read_bytes()))

    def turn(self, build: Build) -> Turn:
        if self.name == "micro":
            return (yield from micro_turn(build, self.names_max))
        return self.run(build, *TURN_ARGUMENTS[self.name])


def interleave(turns: dict[str, Turn]) -> dict[str, Results]:
    """Advances the turns round-robin until each has its results."""
    results: dict[str, Results] = {}
    try:
        while pending := [name for name in turns if name not in results]:
            for name in pending:
                try:
                    next(turns[name])
                except StopIteration as end:
                    results[name] = end.value
    finally:
        for turn in turns.values():
            turn.close()
    return results
