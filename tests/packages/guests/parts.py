"""usage: parts.py GUESTS RELEASE PART...    the parts of tests/packages/guests/run, which prepares the directories"""
import contextlib
import http.client
import json
import os
import pathlib
import random
import re
import shutil
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from load import DOCUMENTS, TOPICS, History
from support.examples import example, examples
from virtual_machines import (
    NUMBERS,
    PATIENCE_S,
    VOLUME,
    VOLUME_MIB,
    Machine,
    call,
    cut_power,
    hosts_file,
    make_network,
    on_each,
    say,
)

import node

GUIDE = "docs/how-to/production.md"
OPERATIONS = 8  # of each client, before and after a fault


class Site:
    """The machines, and the computer of their administrator."""

    def __init__(self, guests: pathlib.Path, release: pathlib.Path) -> None:
        self.packages, self.release, self.image = guests / "packages", release, guests / "image"
        self.work = guests / "work"
        self.work.mkdir(exist_ok=True)
        self.home = self.work / "administrator"
        self.machines = [Machine(n, self.image, self.work) for n in NUMBERS]
        self.random = random.Random(os.environ.get("WRIT_SEED"))

    def attempt(self, lines: str) -> subprocess.CompletedProcess[str]:
        env = {"PATH": f"{self.home}/usr/bin:/usr/bin:/bin", "HOME": str(self.home)}
        return subprocess.run(["bash", "-ec", lines], cwd=self.home, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=3 * PATIENCE_S, check=False)

    def type(self, lines: str) -> str:
        done = self.attempt(lines)
        assert done.returncode == 0, f"{lines}\n{done.stdout}"
        return done.stdout

    def wait_for(self, line: str) -> None:
        node.wait(lambda: self.attempt(line).returncode == 0 or time.sleep(3), PATIENCE_S, lambda: self.attempt(line).stdout)

    def wait_until_whole(self) -> None:
        for n in NUMBERS:
            self.wait_for(f"writ node wait {n} --timeout 1m")

    def hand_out(self, packages: pathlib.Path, directory: str) -> None:
        """Copies the packages to the machines, and installs the command on the administrator's computer."""
        for package in packages.glob("*.deb"):
            on_each(self.machines, lambda m, package=package: m.run(f"cat >{directory}/{package.name}", package.read_bytes()))
        call("dpkg-deb", "--extract", *packages.glob("writ-client_*.deb"), self.home)

    def renew(self, packages: pathlib.Path) -> None:
        """Boots new machines, of which the first has a volume for backups."""
        cut_power(self.machines)
        for path in [*self.work.glob("broker-*/*"), *self.home.glob("*")]:
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        self.home.mkdir(exist_ok=True)
        on_each(self.machines, Machine.boot)
        on_each(self.machines, lambda m: m.run("sudo tee /etc/hosts", hosts_file(m.number).encode()))
        self.machines[0].run(f"echo '{VOLUME} /mnt/backup ext4 defaults 0 2' | sudo tee -a /etc/fstab; sudo mount --mkdir /mnt/backup")
        self.hand_out(packages, ".")
        say("the machines are up")

    def create_cluster(self, page: object, before_scripts: Callable[[], None] = lambda: None) -> None:
        install, init, scripts, *first_use = examples(page, "create")
        on_each(self.machines, lambda m: m.run(install, b"y\n"))
        say("the packages are installed")
        self.type(init)
        before_scripts()
        on_each(self.machines, lambda m: m.run(example(GUIDE, "hosts")))
        said = self.type(scripts)
        assert "all 3 nodes are ready" in said and "warning" not in said, said
        (self.home / "shop.yaml").write_text(example(page, "documents"))
        assert "offset 0" in self.type("".join(first_use))
        say("the cluster has its first record")
        assert "administrator" in self.type(example(page, "finish"))
        self.type(example(page, "connect"))
        (self.home / "load.yaml").write_text(DOCUMENTS)
        self.type("writ apply -f load.yaml")

    @contextlib.contextmanager
    def load(self) -> Iterator[dict[str, History]]:
        """The clients are killed at the end, so that they cannot write again what a fault has lost."""
        with contextlib.ExitStack() as running:
            histories = {kind: running.enter_context(History(self.home, kind)) for kind in TOPICS}
            wait_for_progress(histories)
            yield histories

    def check(self, after: str) -> None:
        self.wait_until_whole()
        with contextlib.chdir(self.home):
            say(f"ok after {after}: " + "; ".join(History(self.home, kind).check() for kind in TOPICS))

    def connect(self, machine: Machine) -> Callable[[str], str]:
        """Returns a function that gets a path of the admin API, over one connection."""
        token = machine.run("sudo cat /var/lib/writ/token").strip()
        connection = http.client.HTTPSConnection(machine.name, 9192, timeout=PATIENCE_S,
                                                 context=ssl.create_default_context(cafile=self.home / "prod/ca.crt"))

        def get(path: str) -> str:
            connection.request("GET", path, headers={"Authorization": f"Bearer {token}"})
            return connection.getresponse().read().decode()
        return get

    def status(self, machine: Machine) -> dict[str, Any]:
        return json.loads(machine.run("sudo writ status --data /var/lib/writ"))


def wait_for_progress(histories: dict[str, History]) -> None:
    goals = {history: history.progress() + OPERATIONS for history in histories.values()}
    node.wait(lambda: all(history.progress() >= goal for history, goal in goals.items()), PATIENCE_S,
              lambda: {history.kind: goal - history.progress() for history, goal in goals.items()})


# ---- The guide ----

def guide(site: Site) -> None:
    def forget_the_hosts_file() -> None:
        done = site.attempt("ssh broker-2 sudo sh < prod/broker-2.sh")
        assert done.returncode == 1 and "loopback address 127.0.1.1" in done.stdout, done.stdout

    site.renew(site.packages)
    site.create_cluster(GUIDE, forget_the_hosts_file)
    site.machines[0].run("sudo writ backup /mnt/backup/writ --verify")
    assert "Warning" not in site.machines[0].run("sudo journalctl -u writ-backup")
    site.type(example(GUIDE, "renew"))
    site.wait_for("writ doctor --check")
    say("ok: the guide")


# ---- Power ----

@contextlib.contextmanager
def check_sync_is_kept(machine: Machine) -> Iterator[None]:
    """Around a cut: what was synced last on an unused volume must survive. Otherwise the disk is at fault, and not Writ."""
    mark, volume = os.urandom(4096), machine.files / "volume"
    machine.run(f"sudo mount -o noinit_itable {VOLUME} /mnt; sudo rm -f /mnt/mark; sudo fallocate -l 4096 /mnt/mark; sudo sync /mnt/mark; "
                "sudo dd of=/mnt/mark bs=4096 count=1 iflag=fullblock conv=notrunc,fdatasync", mark)
    yield
    subprocess.run(["e2fsck", "-p", volume], capture_output=True, check=False)  # replays the journal
    found = subprocess.run(["debugfs", "-R", "cat /mark", volume], capture_output=True, check=True).stdout
    assert found == mark, "the emulated disk has lost a write that was synced"


@contextlib.contextmanager
def check_cache_is_lost(machine: Machine) -> Iterator[None]:
    """Around a cut: behind the file system of an unused volume, a flushed block must survive, and a later one must not."""
    write = f"sudo dd of={VOLUME} bs=4096 count=1 iflag=fullblock oflag=direct"
    first, mark = (VOLUME_MIB - 1) * 256, os.urandom(4096)
    machine.run(f"{write} seek={first} conv=fsync", mark)
    machine.run(f"{write} seek={first + 1}", mark)
    yield
    with open(machine.files / "volume", "rb") as volume:
        volume.seek(first * 4096)
        assert [volume.read(4096) == mark for _ in range(2)] == [True, False], "the cut is no loss of power"


def cut_while_committing(site: Site, history: History) -> None:
    """At a random moment of the time that the last commit has taken."""
    committing, committed = threading.Event(), threading.Event()
    history.on_event = lambda e: {"committing": committing, "committed": committed}.get(e["event"], threading.Event()).set()
    seconds = 0.0
    for is_measured in False, True:
        committing.clear()
        assert committing.wait(PATIENCE_S)
        if not is_measured:
            committed.clear()
            began = time.monotonic()
            assert committed.wait(PATIENCE_S)
            seconds = time.monotonic() - began
    time.sleep(site.random.uniform(0, seconds))
    cut_power(site.machines)


def cut_while_compacting(site: Site) -> None:
    get = site.connect(site.random.choice(site.machines))
    deadline = time.monotonic() + PATIENCE_S
    while not re.search(r"^writ_compaction_left_bytes [1-9]", get("/metrics"), re.MULTILINE):
        assert time.monotonic() < deadline, "no round of compaction was seen"
    cut_power(site.machines)


def cut_controller(site: Site) -> None:
    with site.load() as histories:
        machine = site.machines[site.status(site.machines[0])["controller"] - 1]
        cut_power([machine])
        wait_for_progress(histories)
        machine.boot()
        site.wait_until_whole()
    site.check("the controller's machine lost power")


def power(site: Site) -> None:
    on_each(site.machines, Machine.boot)
    site.wait_until_whole()
    for kind in TOPICS:
        with site.load() as histories, check_sync_is_kept(site.machines[1]), check_cache_is_lost(site.machines[2]):
            if kind == "compaction":
                cut_while_compacting(site)
            else:
                cut_while_committing(site, histories[kind])
        on_each(site.machines, Machine.boot)
        site.check(f"all machines lost power during {kind}")
    cut_controller(site)
    site.type("ssh broker-1 sudo systemctl start writ-backup")
    site.wait_for("writ status --check")


# ---- Upgrade ----

def upgrade(site: Site) -> None:
    site.renew(site.release / "packages")
    site.create_cluster(site.release / GUIDE)
    old = site.type("writ version")
    with site.load() as histories:
        site.hand_out(site.packages, "/tmp")
        site.type(example("docs/how-to/upgrade.md", "upgrade").splitlines()[-1] + f" --timeout {PATIENCE_S}s")
        wait_for_progress(histories)
    new = site.type("writ version")
    for machine in site.machines:
        assert machine.run("sudo /proc/$(systemctl show -P MainPID writ)/exe version") == new != old
        assert machine.run("systemctl show -P NeedDaemonReload writ") == "no\n", "the node runs under the old unit"
    site.check(f"the upgrade from {old.splitlines()[0]}")
    site.wait_for("writ audit --all --action cluster.level | grep cluster.level")
    site.type("ssh broker-1 sudo systemctl start writ-backup")
    site.wait_for("writ status --check")


def main(guests: pathlib.Path, release: pathlib.Path, parts: list[str]) -> None:
    make_network(guests / "image")
    site = Site(guests, release)
    try:
        for part in parts:
            {"guide": guide, "power": power, "upgrade": upgrade}[part](site)
    except BaseException:
        for machine in site.machines:
            if machine.processes():
                (machine.files / "journal").write_bytes(machine.ssh("sudo sync; sudo journalctl --no-pager -u 'writ*'").stdout)
        say(f"FAIL: the machines' consoles and journals are in {site.work}")
        raise
    on_each(site.machines, lambda m: m.run("sudo sync"))
    say("guests: all is right")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3:])
