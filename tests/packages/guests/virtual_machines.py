"""Virtual machines whose power can be cut, on a network that reaches only the caller's namespace."""
import concurrent.futures
import contextlib
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Callable, Iterable

import node

NETWORK = "10.78.0"
NUMBERS = (1, 2, 3)
PATIENCE_S = 1200  # emulation on a busy host is a hundred times slower than a real machine
VOLUME = "/dev/vdb"
VOLUME_MIB = 256
# No kernel needs protection here, and emulating it would double the time.
KERNEL_OPTIONS = ("ro console=ttyS0 quiet mitigations=off no_timer_check cryptomgr.notests net.ifnames=0 "
                  f"systemd.default_timeout_start_sec={PATIENCE_S}")
STARTED = time.monotonic()


def say(text: str) -> None:
    print(f"{time.monotonic() - STARTED:5.0f} s  {text}", flush=True)


def call(*words: object) -> None:
    subprocess.run([str(word) for word in words], check=True, stdin=subprocess.DEVNULL)


def hosts_file(own: int = 0) -> str:
    """As Debian's installer and cloud-init write it: a machine's own name has a loopback address."""
    return "127.0.0.1\tlocalhost\n" + "".join(f"{'127.0.1.1' if n == own else f'{NETWORK}.{n}'}\tbroker-{n}\n" for n in NUMBERS)


class Machine:
    """It has a system disk and a small volume. nbdkit holds their writes until the guest flushes them, as a disk's cache does."""

    def __init__(self, number: int, image: pathlib.Path, work: pathlib.Path) -> None:
        self.number, self.name, self.image = number, f"broker-{number}", image
        self.files = work / self.name
        self.files.mkdir(exist_ok=True)
        self.sockets = pathlib.Path("/run/guests") / self.name  # a short path, which ends with the namespace
        self.sockets.mkdir(parents=True, exist_ok=True)

    def processes(self) -> list[pathlib.Path]:
        return sorted(self.sockets.glob("*.pid"))  # qemu comes first

    def serve_disk(self, name: str) -> list[str]:
        """Returns qemu's options. A flush writes to the file, which need not be synced because the host stays up.

        The device is not NVMe: qemu's leaves a write with Force Unit Access in the cache, and ext4 commits with such writes."""
        socket = self.sockets / name
        call("env", f"TMPDIR={self.files}", "nbdkit", "--unix", socket, "--pidfile", f"{socket}.pid", "--filter=cache", "--filter=fua",
             "file", self.files / name, "cache=writeback", "cache-min-block-size=4096", "fuamode=discard")
        return ["-drive", f"id={name},if=none,format=raw,file=nbd+unix://?socket={socket}", "-device", f"virtio-blk-pci,drive={name}"]

    def boot(self) -> None:
        if not (self.files / "system").exists():
            call("cp", "--sparse=always", self.image / "system", self.files / "system")
            call("mkfs.ext4", "-q", self.files / "volume", f"{VOLUME_MIB - 1}M")
            os.truncate(self.files / "volume", VOLUME_MIB << 20)
        if not self.processes():
            call("taskset", "-c", max(os.sched_getaffinity(0)),  # the other processors are left to the clients
                 "qemu-system-x86_64", "-accel", "tcg", "-cpu", "Westmere", "-m", "1G", "-nodefaults", "-display", "none",
                 "-daemonize", "-pidfile", self.sockets / "qemu.pid", "-serial", f"file:{self.files}/console",
                 "-device", "virtio-rng-pci", *self.serve_disk("system"), *self.serve_disk("volume"),
                 "-netdev", f"tap,id=lan,ifname={self.name},script=no,downscript=no",
                 "-device", f"virtio-net-pci,netdev=lan,romfile=,mac=52:54:00:00:00:0{self.number}", "-kernel", self.image / "kernel",
                 "-initrd", self.image / "initrd",
                 "-append", f"{KERNEL_OPTIONS} systemd.hostname={self.name} ip={NETWORK}.{self.number}:::255.255.255.0::eth0:none")
            call("ip", "link", "set", self.name, "master", "lan", "up")
        node.wait(lambda: self.ssh("true").returncode == 0 or time.sleep(2), PATIENCE_S, lambda: (self.files / "console").read_text()[-2000:])

    def ssh(self, command: str, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        return subprocess.run(["ssh", self.name, command], input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=PATIENCE_S, check=False)

    def run(self, command: str, stdin: bytes = b"") -> str:
        done = self.ssh(f"set -e; {command}", stdin)
        assert done.returncode == 0, f"{self.name}: {command}\n{done.stdout.decode()}"
        return done.stdout.decode()


def cut_power(machines: Iterable[Machine]) -> None:
    """All at the same moment. Their memory and the caches of their disks are lost."""
    machines = list(machines)
    pids = [int(path.read_text()) for machine in machines for path in machine.processes()]
    for number in signal.SIGSTOP, signal.SIGKILL:
        for pid in pids:
            os.kill(pid, number)
    for pid in pids:
        with contextlib.suppress(ChildProcessError):  # the first process of a namespace inherits daemons
            os.waitpid(pid, 0)
    for machine in machines:
        subprocess.run(["ssh", "-O", "exit", machine.name], capture_output=True, check=False)
        for path in machine.sockets.iterdir():
            path.unlink()
        node.wait(lambda name=machine.name: subprocess.run(["ip", "link", "show", name], capture_output=True, check=False).returncode)


def on_each(machines: Iterable[Machine], action: Callable[[Machine], object]) -> None:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(action, machines))


def make_network(image: pathlib.Path) -> None:
    """In the caller's own network and mount namespace. Afterwards `ssh broker-1` works."""
    assert os.getpid() == 1, "tests/packages/guests/run makes the namespaces"
    call("mount", "-t", "tmpfs", "tmpfs", "/run")
    call("sh", "-ec", f"ip link set lo up; ip link add lan address 52:54:00:00:00:64 up type bridge; ip address add {NETWORK}.100/24 dev lan")
    options = ["User debian", f"IdentityFile {image}/key", "BatchMode yes", "StrictHostKeyChecking no", "UserKnownHostsFile /dev/null",
               "LogLevel error", "KexAlgorithms curve25519-sha256", "ConnectTimeout 120",
               "ControlMaster auto", "ControlPath /run/ssh-%h", "ControlPersist yes"]  # a login takes seconds
    for path, text in ("/etc/hosts", hosts_file()), ("/etc/ssh/ssh_config", "\n".join(options) + "\n"):
        own = pathlib.Path("/run", os.path.basename(path))
        own.write_text(text)
        call("mount", "--bind", own, path)
