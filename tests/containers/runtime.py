"""Runs the pods of the chart's test in place of a kubelet: processes in namespaces, on the files of the image."""
import itertools
import json
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import threading
import time

GATEWAY = "10.77.0.1"
NUMBERS = itertools.count(2)


def run(*command, check=True, timeout=900, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=timeout, check=False,
                          **options)
    if check and done.returncode:
        raise AssertionError(f"{shlex.join(done.args)[:300]}: {done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done


def wait(what, condition, seconds=300):
    end = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < end, f"waited {seconds} s for {what}"
        time.sleep(0.5)
    return result


class Host:
    """The bridge, and the names that this process and all containers resolve. Needs namespaces of its own."""

    def __init__(self, work):
        self.image, self.config = work / "image", json.loads((work / "image.json").read_text())
        self.state = work / "state"
        shutil.rmtree(self.state, ignore_errors=True)
        self.state.mkdir()
        self.hosts, self.lock = self.state / "hosts", threading.Lock()
        self.hosts.touch()
        self.publish({})
        (self.state / "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
        self.mounts = [(self.hosts, "/etc/hosts", True), (self.state / "nsswitch.conf", "/etc/nsswitch.conf", True)]
        for source, target, _ in self.mounts:
            run("mount", "--bind", source, target)
        run("sh", "-ec", f"mount -t tmpfs tmpfs /run; ip link set lo up; ip link add br0 type bridge\n"
                         f"ip address add {GATEWAY}/24 dev br0; ip link set br0 address 02:00:00:00:00:01 up")

    def publish(self, names):
        """Replaces all names, {name: [address]}, by one write of a constant length."""
        text = "127.0.0.1 localhost\n" + "".join(f"{ip} {name}\n" for name, ips in names.items() for ip in ips)
        with self.lock, open(self.hosts, "r+b", buffering=0) as f:
            f.write(text.encode().ljust(4000, b"\n"))


class Network:
    """A network namespace with an address that was never used before."""

    def __init__(self):
        number = next(NUMBERS)
        self.name, self.ip = f"net{number}", f"10.77.0.{number}"
        run("sh", "-ec", f"ip netns add {self.name}; ip link add {self.name} type veth peer name eth0 netns {self.name}\n"
                         f"ip link set {self.name} master br0 up; ip -n {self.name} address add {self.ip}/24 dev eth0\n"
                         f"ip -n {self.name} link set eth0 up; ip -n {self.name} link set lo up")

    def remove(self):
        run("sh", "-ec", f"ip link delete {self.name}; ip netns delete {self.name}")


class Container:
    """Process 1 of new namespaces, on the image's read-only file system, without capabilities.

    `mounts` has (source, target, read-only). `user` is [uid, gid]."""

    def __init__(self, host, name, network, hostname, command, env, mounts, user):
        self.env = {**host.config["env"], "HOSTNAME": hostname, **env}
        self.log = host.state / f"{name}.log"
        self.drop = ["setpriv", f"--reuid={user[0]}", f"--regid={user[1]}", "--clear-groups", "--no-new-privs",
                     "--bounding-set=-all"]
        (host.state / "mnt").mkdir(exist_ok=True)
        script = [f"cd {shlex.quote(str(host.state / 'mnt'))}; mount -t tmpfs tmpfs .; cd ../mnt; mkdir upper work root",
                  f"mount -t overlay overlay -o lowerdir={shlex.quote(str(host.image))},upperdir=upper,workdir=work root",
                  f"hostname {hostname}; mount -t proc proc root/proc"]
        devices = [(f"/dev/{device}", f"/dev/{device}", False) for device in ("null", "urandom")]
        for source, target, read_only in [*host.mounts, *devices, *mounts]:
            script.append(f"mkdir -p root{target}" if os.path.isdir(source) else f"touch root{target}")
            script.append(f"mount --bind {'-r ' * read_only}{shlex.quote(str(source))} root{target}")
        script += ["mount -o remount,bind,ro root", 'exec chroot root "$@"']
        with open(self.log, "a", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{network.name}", "unshare", "--mount", "--uts", "--pid", "--kill-child",
                 "sh", "-ec", "\n".join(script), "sh", *self.drop, *command],
                env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def status(self):
        return self.process.poll()

    def pid(self):
        try:
            return int(pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text())
        except (OSError, ValueError):
            return None

    def execute(self, *command, **options):
        outside = os.stat("/").st_dev
        wait("the container's root", lambda: (pid := self.pid()) and os.stat(f"/proc/{pid}/root").st_dev != outside, 60)
        return run("nsenter", "-t", self.pid(), "-m", "-n", "-u", "-p", "-r", "-w", *self.drop, *command, env=self.env,
                   **options)

    def stop(self, how=signal.SIGTERM):
        if self.status() is None:
            pid = self.pid()
            os.kill(pid or self.process.pid, how if pid else signal.SIGKILL)
        return self.process.wait(120)

    def output(self):
        return self.log.read_text()
