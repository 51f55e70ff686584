"""dpdk-testpmd as the other end of a shared-memory wire. Standard library only."""
import subprocess
from contextlib import contextmanager

from namespaces import DIES_WITH_TEST, PATIENCE_S, cpus, eventually


class Flood:
    """testpmd that sends frames of zeros into a device as fast as it can, until it is killed."""

    def __init__(self, device, log_path):
        cpu = cpus()[1]
        with open(log_path, "wb") as log:
            self.process = subprocess.Popen(
                DIES_WITH_TEST + ["dpdk-testpmd", "--no-pci", "--no-huge", "--no-shconf", "-m", "128",
                                  "--no-telemetry", "--lcores", f"0@{cpu},1@{cpu}",
                                  "--vdev", "net_null0,size=64", "--vdev", device, "--",
                                  "--auto-start", "--nb-cores=1", "--total-num-mbufs=16384",
                                  "--forward-mode=io", "--no-lsc-interrupt", "--stats-period=3600"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()


@contextmanager
def forwarder(namespace, device, other, log_path, *options):
    """testpmd between two DPDK devices, inside the namespace."""
    cpu = cpus()[1]
    command = ["ip", "netns", "exec", namespace.name, "dpdk-testpmd", "--no-pci", "--no-huge",
               "--no-shconf", "-m", "128", "--no-telemetry", "--lcores", f"0@{cpu},1@{cpu}",
               "--vdev", device, "--vdev", other, "--", "--auto-start",
               "--nb-cores=1", "--total-num-mbufs=16384", "--forward-mode=io",
               *options, "--stats-period=3600"]
    # As a server, net_virtio_user accepts its next peer in the link's interrupt.
    if "server=1" not in device:
        command.append("--no-lsc-interrupt")
    with open(log_path, "wb") as log:
        process = subprocess.Popen(DIES_WITH_TEST + command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        yield
    finally:
        process.terminate()
        try:
            process.wait(10)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


@contextmanager
def bridge(namespace, device, log_path, queues=1):
    """testpmd between a DPDK device and the kernel's interface client0, inside the namespace."""
    shown = ["ip", "-n", namespace.name, "link", "show", "client0"]
    with forwarder(namespace, device, "net_tap0,iface=client0", log_path, f"--rxq={queues}", f"--txq={queues}"):
        if not eventually(lambda: subprocess.run(shown, capture_output=True, check=False)
                          .returncode == 0, PATIENCE_S):
            with open(log_path, encoding="utf-8", errors="replace") as file:
                raise AssertionError(f"testpmd did not start:\n{file.read()}")
        yield
