"""Runs `lictor capture` against an agent."""
import subprocess
import tempfile

from lictor_e2e import BINARY, DIES_WITH_TEST, PATIENCE_S


class Capture:
    """Armed when the with block begins."""

    def __init__(self, agent, *arguments):
        self.output = tempfile.TemporaryFile()
        inside = ["ip", "netns", "exec", agent.namespace.name] if hasattr(agent, "namespace") else []
        self.process = subprocess.Popen(
            DIES_WITH_TEST + inside + [BINARY, "capture", f"-http-addr=127.0.0.1:{agent.http_port}", *arguments],
            stdout=self.output, stderr=subprocess.PIPE, text=True)
        self.summary = ""

    def __enter__(self):
        line = self.process.stderr.readline()
        assert line.startswith("Capturing on"), line
        return self

    def __exit__(self, *_error):
        self.process.kill()
        self.process.wait()
        self.process.stderr.close()
        self.output.close()

    def finish(self, status=0):
        """Waits for its end, and returns its lines."""
        self.process.wait(PATIENCE_S)
        self.summary = self.process.stderr.read()
        assert self.process.returncode == status, self.summary
        self.output.seek(0)
        return self.output.read().decode("ascii").splitlines()
