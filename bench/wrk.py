"""Runs wrk against an agent on loopback and reads its report."""
import re
import signal
import subprocess
from collections.abc import Sequence
from typing import NamedTuple

UNITS_MS = {"us": 0.001, "ms": 1, "s": 1000}


class Report(NamedTuple):
    requests: int
    rate: float
    p50_ms: float
    p99_ms: float


def parse(text: str) -> Report:
    """Ends the benchmark when any request failed."""
    found = re.search(r"50%\s+([\d.]+)(us|ms|s).* 99%\s+([\d.]+)(us|ms|s)\s+(\d+) requests in"
                      r".*Requests/sec:\s+([\d.]+)", text, re.DOTALL)
    if found is None or "Non-2xx" in text or "Socket errors" in text:
        raise SystemExit(f"wrk: {text}")
    return Report(int(found[5]), float(found[6]), float(found[1]) * UNITS_MS[found[2]],
                  float(found[3]) * UNITS_MS[found[4]])


class Load:
    """One thread of wrk, with one request at a time on each kept-alive connection."""

    def __init__(self, port: int, target: str, connections: int, seconds: int, options: Sequence[str],
                 cpu: str | None = None, scheme: str = "http") -> None:
        self.limit_s = seconds + 10
        self.process = subprocess.Popen(
            [*(["taskset", "-c", cpu] if cpu else []), "wrk", "-t1", f"-c{connections}", f"-d{seconds}",
             "--latency", *options, f"{scheme}://127.0.0.1:{port}{target}"], stdout=subprocess.PIPE, text=True)

    def wait(self) -> Report:
        try:
            return parse(self.process.communicate(timeout=self.limit_s)[0])
        finally:
            self.process.kill()

    def stop(self) -> Report:
        self.process.send_signal(signal.SIGINT)
        return self.wait()
