"""A qemu guest with emulated network cards, whose cables are TAP interfaces. It needs no KVM."""
import os
import re
import select
import shutil
import socket
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PATIENCE_S = 240
DRIVERS = ("bus_pci", "bus_vdev", "mempool_ring", "net_tap", "net_e1000", "net_virtio", "net_vmxnet3")
INIT = """#!/busybox sh
/busybox mkdir -p /proc /sys /dev /tmp /var/run /box
/busybox --install -s /box
export PATH=/box
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev
hostname guest; ip link set lo up
for module in /modules/*; do insmod $module; done
exec <>/dev/ttyS1 >&0 2>&0
stty raw -echo; echo "guest status 0"; dd bs=4096 2>/dev/null | sh
"""


def run(*command, **more):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=600, **more).stdout


def kernel_root(has_igb):
    """LICTOR_KERNEL_ROOT, or Debian's kernel, of which the few files that are needed stay in build/."""
    if "LICTOR_KERNEL_ROOT" in os.environ:
        return Path(os.environ["LICTOR_KERNEL_ROOT"])
    flavour = "amd64" if has_igb else "cloud-amd64"
    root = ROOT / "build" / f"kernel-{flavour}"
    if not root.exists():
        new = root.with_suffix(".new")
        shutil.rmtree(new, ignore_errors=True)
        new.mkdir(parents=True)
        package = re.search(r"Depends: (linux-image-\S+)", run("apt-cache", "depends", f"linux-image-{flavour}"))[1]
        run("apt-get", "-q", "-o", "APT::Sandbox::User=root", "-o", "Acquire::Retries=6", "download", package, cwd=new)
        wanted = ["*/vmlinuz-*", "*/modules.[bo]*", "*/vfio/*", "*/irqbypass.ko*", "*/tun.ko*"]
        if has_igb:
            wanted += ["*/igb.ko*", "*/dca.ko*", "*/i2c-algo-bit.ko*"]
        run("sh", "-c", 'dpkg-deb --fsys-tarfile ./*.deb | tar x --wildcards "$@" && rm ./*.deb', "sh", *wanted, cwd=new)
        if not (new / "lib").exists():
            (new / "lib").symlink_to("usr/lib")
        run("depmod", "-b", new, package.removeprefix("linux-image-"))
        new.rename(root)
    return root


def copy_with_libraries(programs, root):
    for path in {*map(str, programs), *re.findall(r"(/\S+) \(0x", subprocess.run(
            ["ldd", *programs], capture_output=True, text=True, check=False).stdout)}:
        target = root / path[1:]
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, target)


def make_initrd(folder, lictor, kernel, modules):
    root = folder / "root"
    for name in ("modules", "usr/lib", "usr/lib64", "usr/bin"):
        (root / name).mkdir(parents=True)
    for name in ("lib", "lib64", "bin"):
        (root / name).symlink_to(f"usr/{name}")
    listed = run("modprobe", "-d", kernel.parents[1], "-S", kernel.name.removeprefix("vmlinuz-"),
                 "--show-depends", "-a", *modules)
    for n, module in enumerate(dict.fromkeys(re.findall(r"insmod (\S+)", listed))):
        shutil.copy(module, root / "modules" / f"{n:02}-{Path(module).name}")
    drivers = [path for name in DRIVERS for path in Path("/usr/lib").glob(f"*/dpdk/pmds-*/librte_{name}.so.*.*")]
    copy_with_libraries([*drivers, lictor, Path(shutil.which("busybox")), *Path("/lib").glob("*/libgcc_s.so.1")], root)
    for driver in drivers:  # one that others link to must be loaded once only
        linked = driver.parents[2] / driver.stem
        if (root / linked.relative_to("/")).exists():
            (root / driver.relative_to("/")).unlink()
            (root / driver.relative_to("/")).symlink_to(linked)
    (root / lictor.relative_to("/")).unlink()
    run("strip", "-o", root / "lictor", lictor)
    (root / "busybox").symlink_to(shutil.which("busybox"))
    (root / "init").write_text(INIT)
    (root / "init").chmod(0o755)
    run("sh", "-c", "find . | busybox cpio -o -H newc >../initrd 2>/dev/null", cwd=root)


class Guest:
    """Runs for the length of a with block. `devices` are arguments of qemu's."""

    def __init__(self, folder, lictor, devices, has_igb):
        kernel = max(kernel_root(has_igb).glob("boot/vmlinuz-*"))
        make_initrd(folder, lictor, kernel, ["tun", "vfio_iommu_type1", "vfio-pci"] + ["igb"] * has_igb)
        self.console, self.pending = folder / "console", b""
        (self.shell, shell), (self.monitor, monitor) = socket.socketpair(), socket.socketpair()
        with shell, monitor:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "qemu-system-x86_64", "-nodefaults", "-display", "none", "-no-reboot",
                 "-machine", "q35", "-accel", "tcg", "-cpu", "Westmere", "-m", "900",
                 "-device", "intel-iommu,intremap=on", "-serial", f"file:{self.console}",
                 "-chardev", f"socket,id=shell,fd={shell.fileno()}", "-serial", "chardev:shell",
                 "-chardev", f"socket,id=monitor,fd={monitor.fileno()}", "-mon", "monitor",
                 "-kernel", kernel, "-initrd", folder / "initrd", "-append",
                 "console=ttyS0 quiet panic=-1 no_timer_check mitigations=off cryptomgr.notests intel_iommu=on "
                 "hugepages=96", *devices], pass_fds=(shell.fileno(), monitor.fileno()))

    def __enter__(self):
        self.reply()
        return self

    def __exit__(self, *_error):
        self.process.kill()
        self.process.wait()
        self.shell.close()
        self.monitor.close()

    def reply(self):
        while not (end := re.search(rb"guest status (\d+)\n", self.pending)):
            more = select.select([self.shell], [], [], PATIENCE_S)[0] and self.shell.recv(65536)
            assert more, f"the guest is silent:\n{self.pending.decode()}\n{self.console.read_text()}"
            self.pending += more
        text, self.pending = self.pending[:end.start()].decode(), self.pending[end.end():]
        assert end[1] == b"0", text
        return text

    def sh(self, line):
        """Runs in the guest's one shell, so that variables and jobs stay; its output."""
        self.shell.sendall(f'{line}\necho "guest status $?"\n'.encode())
        return self.reply()

    def plug(self, cable, is_in):
        self.monitor.sendall(f"set_link {cable} {'on' if is_in else 'off'}\n".encode())
