"""The packages under test, and a fresh Debian to install them in."""
import contextlib
import functools
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from lictor_e2e import eventually

SOURCE = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ["LICTOR_BUILD"])
DEBIAN = SOURCE / "build/debian"
CLEAN_ENVIRONMENT = ["env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "DEBIAN_FRONTEND=noninteractive"]
slow = unittest.skipUnless(os.environ["LICTOR_SLOW"], "the image is built only with --all")


def run(*command, check=True, **options):
    """What a command printed, on either stream."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=900, **options)
    assert not check or done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout[-4000:]}"
    return done.stdout.strip()


@contextlib.contextmanager
def running(*command, **options):
    with subprocess.Popen(["setpriv", "--pdeathsig", "TERM", *command], stdin=subprocess.DEVNULL, **options) as process:
        try:
            yield process
        finally:
            process.terminate()


@functools.cache
def packages():
    """Their folder."""
    run("env", "DPKG_DEB_COMPRESSOR_LEVEL=0", SOURCE / "scripts/package", BUILD)
    return BUILD / "packages"


def readme_line(beginning):
    pages = (SOURCE / "README.md").read_text() + (SOURCE / "docs/embedding.md").read_text()
    return next(line for line in pages.splitlines() if line.startswith(beginning))


def remove_cgroup(path):
    for folder, _, _ in os.walk(path, topdown=False):
        with contextlib.suppress(OSError):
            os.rmdir(folder)
    return not os.path.exists(path)


class Machine(contextlib.ExitStack):
    """An overlay in memory on the kept Debian, with the packages in /build/packages."""

    def __enter__(self):
        if "LICTOR_OWN_MOUNTS" not in os.environ:
            raise unittest.SkipTest("packages in a fresh Debian (needs root and namespaces)")
        run(SOURCE / "tests/platforms/bootstrap", DEBIAN)
        built = packages()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="lictor-machine-")))
        self.root, self.init = self.folder / "root", None
        run("mount", "-t", "tmpfs", "-o", "mode=755", "none", self.folder)
        self.callback(run, "umount", "--lazy", self.folder)
        run("mkdir", "-m", "755", "root", "upper", "work", cwd=self.folder)
        run("mount", "-t", "overlay", "-o", f"lowerdir={DEBIAN}/root,upperdir=upper,workdir=work", "none", "root",
            cwd=self.folder)
        run("install", "-D", "-m", "644", "-t", self.root / "build/packages", *built.iterdir())
        return self

    def download(self, names):
        """Fills apt's cache: once booted, the machine has no network."""
        run("mount", "--bind", DEBIAN / "archives", self.root / "var/cache/apt/archives")
        command = f"apt-get install -qy --download-only --no-install-recommends {names}"
        run(*CLEAN_ENVIRONMENT, "chroot", self.root, "sh", "-c", f"{command} || (apt-get update -q && {command})")

    def boot(self):
        """Starts systemd in namespaces and cgroups of its own."""
        joins = ""
        for line in Path("/proc/self/cgroup").read_text().splitlines():
            _, controllers, own = line.split(":", 2)
            if kind := {"": ["-t", "cgroup2"], "name=systemd": ["-O", "name=systemd"]}.get(controllers):
                if mount := run("findmnt", "-nfo", "TARGET", *kind, check=False):
                    cgroup = f"{mount}{own}/{self.folder.name}"
                    os.mkdir(cgroup)
                    self.callback(eventually, functools.partial(remove_cgroup, cgroup))
                    joins += f"echo $$ >'{cgroup}/cgroup.procs'; "
        console = self.folder / "console"
        nspawn = self.enter_context(running(
            "unshare", "--mount", "sh", "-ec", joins + 'mount -t tmpfs none /run; exec "$@"', "sh",
            "systemd-nspawn", "--boot", "--directory", self.root, "--private-network", "--register=no", "--keep-unit",
            "--link-journal=no", "--console=read-only", "--kill-signal=SIGKILL", "--resolv-conf=off",
            "--capability=CAP_IPC_LOCK,CAP_BPF,CAP_PERFMON", "--system-call-filter=bpf",
            stdout=self.enter_context(console.open("w")), stderr=subprocess.STDOUT))

        def is_up():
            assert nspawn.poll() is None, console.read_text()
            self.init = run("pgrep", "-x", "-P", str(nspawn.pid), "systemd", check=False)
            return self.init and self.sh("systemctl is-system-running", check=False) in ("running", "degraded")
        assert eventually(is_up, within_s=180, pause_s=0.2), console.read_text()
        # nspawn makes /dev and /sys up: without udev's mode for this node, and without a folder that EAL looks for.
        self.sh("chmod 666 /dev/net/tun; test -d /sys/module || (mount -o remount,rw /sys; mkdir /sys/module)")

    def sh(self, script, **options):
        return run(*CLEAN_ENVIRONMENT, "nsenter", "--all", "-t", self.init, "bash", "-ec", script, **options)

    def install(self, names):
        return self.sh(f"apt-get install -qy --no-install-recommends {names}")

    @property
    def network(self):
        """Before a command of the host that is to ask the machine, which has no tools but Lictor."""
        return ["nsenter", "--net", "-t", self.init]

    def dig(self, name, port, server="127.0.0.1"):
        return run(*self.network, "dig", f"@{server}", "-p", str(port), "+short", name, check=False)
