"""What the machine around a node does to it: its hosts file, mounts, users, limits and full disks."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from support.namespace import enter_namespace
from support.ports import port_stem
from support.serving import Served, run

import node

AGAIN, REFUSED, NOBODY, MIB = 75, 1, 65534, 1 << 20


def shell(command: str) -> str:
    return subprocess.run(command, shell=True, check=True, text=True, stdout=subprocess.PIPE).stdout


@contextlib.contextmanager
def mounted(arguments: str, place: object) -> Iterator[None]:
    shell(f"mount {arguments} {place}")
    try:
        yield
    finally:
        shell(f"umount -l {place}")


@contextlib.contextmanager
def scratch() -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="writ-machine-") as name:
        os.chmod(name, 0o755)
        yield pathlib.Path(name)


def start(data: pathlib.Path, *wrapper: str) -> tuple[int, str]:
    """Returns the exit status of a failed start and its reason, or 0 if the node became ready."""
    n = Served(*wrapper, data=data)
    try:
        node.wait(lambda: '"event":"ready"' in n.log() or n.process.poll() is not None, seen=n.log)
        if '"event":"ready"' in n.log():
            return 0, ""
        assert n.process.returncode > 0, n.log()
        return n.process.returncode, [json.loads(line) for line in n.log().splitlines() if '"level":"error"' in line][-1]["why"]
    finally:
        n.__exit__()


def test_own_name_is_a_loopback_address() -> None:
    enter_namespace("ip address add 192.0.2.1/24 dev lo")
    with scratch() as d:
        (d / "hosts").write_text("127.0.0.1 localhost\n127.0.1.1 one\n192.0.2.2 two\n192.0.2.3 three\n")
        with mounted(f"--bind {d}/hosts", "/etc/hosts"):
            run("init", "--production", "--out", d / "prod", "--hosts", "one,two,three", "--backup", d / "backup")
            script = re.sub("/(etc/writ|etc/systemd|var/lib/writ)", rf"{d}/machine\g<0>", (d / "prod/one.sh").read_text())
            done = subprocess.run(["sh"], input=script, text=True, capture_output=True, check=False,
                                  env={"PATH": f"{os.path.dirname(node.BINARY)}:{os.environ['PATH']}"})
            assert done.returncode == 1 and "loopback address 127.0.1.1" in done.stderr and "give one the address 192.0.2." in done.stderr, done
            assert not (d / "machine").exists()
            with Served(kafka_listen="one:0", open="on") as n:
                assert "kafka-listen: one resolves to the loopback address 127.0.1.1" in n.log()
                assert {line.split()[3].split(":")[0] for line in shell("ss -Hltn").splitlines()} == {"127.0.0.1", "127.0.1.1"}
            for name, warns in ("one", True), ("two", False), ("localhost", False), ("127.0.1.1", False):
                (d / "conf").write_text(f"data: {d}/data\npeer-listen: {name}:9292\n")
                assert ("/etc/hosts" in run("check-config", d / "conf")) == warns, name


def test_a_start_on_a_full_disk_is_tried_again() -> None:
    """Each start gets one step further, and the last one succeeds with what the others have left."""
    enter_namespace()
    with scratch() as d, mounted("-t tmpfs -o size=400m none", d):
        for option, values in ("nr_inodes", range(1, 60)), ("size", [4096 << i for i in range(17)]):
            shell(f"rm -rf {d}/data; mount -o remount,size=400m,nr_inodes=1000 {d}")
            for value in values:
                shell(f"mount -o remount,{option}={value} {d}")
                status, why = start(d / "data")
                if status == 0:
                    break
                assert status in (AGAIN, 70) and "No space left on device" in why, (option, value, status, why)
            assert status == 0 and value > values[3]
        # A full XFS still reports some free blocks.
        shell(f"cat /dev/zero >{d}/other 2>/dev/null; truncate -s -24K {d}/other")
        status, why = start(d / "data")
        assert status == 0 or (status == AGAIN and "No space left on device" in why), (status, why)


def test_a_node_starts_on_a_disk_that_another_program_has_filled() -> None:
    enter_namespace()
    with scratch() as d, mounted("-t tmpfs -o size=100m none", d):
        kafka = f"127.0.0.1:{port_stem()}1"
        settings = {"data": d / "data", "free_space_min": "8MiB", "kafka_listen": kafka}
        for value in "1", "2":  # the second time, with space that the running node has reserved again
            with Served(**settings) as n:
                (d / "other").unlink(missing_ok=True)
                node.wait(lambda: any(f.stat().st_size == 16 * MIB for f in (d / "data").glob("start-reserve")))
                shell(f"echo {value} | kcat -P -b {kafka} -t t -p 0")
                n.process.kill()
            shell(f"cat /dev/zero >{d}/other 2>/dev/null; true")
        with Served(**settings):
            assert shell(f"kcat -C -e -q -b {kafka} -t t").split() == ["1", "2"]


def test_a_second_process_leaves_the_reserved_space() -> None:
    enter_namespace()
    with scratch() as d, mounted("-t tmpfs -o size=100m none", d), Served(data=d / "data", free_space_min="8MiB"):
        reserve = d / "data" / "start-reserve"
        node.wait(lambda: reserve.exists() and reserve.stat().st_size == 16 * MIB)
        shell(f"head -c {shutil.disk_usage(d).free - 4 * MIB} /dev/zero >{d}/other")
        status, why = start(d / "data")
        assert status != 0 and "in use by another process" in why, (status, why)
        assert reserve.exists()


def test_a_socket_that_cannot_be_replaced_names_the_cause() -> None:
    with scratch() as d:
        assert start(d / "data") == (0, "")
        (d / "data/admin.sock").unlink(missing_ok=True)
        (d / "data/admin.sock").mkdir()
        assert start(d / "data") == (REFUSED, "cannot open the socket admin.sock in the data directory: Is a directory")


def test_a_start_without_enough_descriptors_says_so() -> None:
    with scratch() as d:
        assert start(d / "data") == (0, "")
        loops = 0
        for limit in range(12, 100):
            status, why = start(d / "data", "prlimit", f"--nofile={limit}")
            if status == 0:
                break
            assert "Too many open files" in why, (limit, status, why)
            loops += "cannot create an event loop" in why
        assert status == 0 and loops >= 3


def test_a_start_by_root_leaves_the_files_to_their_owner() -> None:
    if os.getuid() != 0 or pathlib.Path("/proc/self/uid_map").read_text().split()[2] == "1":
        sys.exit(77)
    as_owner = "setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"
    with scratch() as d:
        shell(f"install -d -m 700 -o {NOBODY} -g {NOBODY} {d}/data")
        with Served(data=d / "data") as n:
            run("status", "--data", d / "data")
            assert shell(f"find {d}/data ! -user {NOBODY} -o ! -group {NOBODY}") == "", n.log()
        # Root keeps its access to other files, also to those that it has left.
        shell(f"chown -R 0:0 {d}/data/raft")
        assert start(d / "data") == (0, "")
        if subprocess.run([*as_owner, node.BINARY, "version"], check=False, capture_output=True).returncode == 0:
            status, why = start(d / "data", *as_owner)
            assert status == REFUSED and "Permission denied" in why and "is lost" not in why, why
            shell(why[why.index("chown -R"):])
            assert start(d / "data", *as_owner) == (0, "")


def test_a_backup_warns_of_a_missing_mount() -> None:
    enter_namespace()
    with scratch() as d, Served() as n, mounted(f"--bind {d}", "/mnt"):
        def warning(place: object) -> str:
            said = n.writ("backup", place)
            assert "Saved to" in said
            return "".join(re.findall("Warning: (.*), so the backup", said))
        (d / "volume").mkdir()
        (d / "fstab").write_text(f"/dev/a / ext4 defaults 0 1\nserver:/a {d}/volume/ nfs nofail 0 0\n")
        with mounted(f"--bind {d}/fstab", "/etc/fstab"):
            assert warning(d / "volume/writ") == f"{d}/volume/ of /etc/fstab is not mounted"
            assert warning(d / "volume-2") == ""
            with mounted("-t tmpfs none", d / "volume"):
                assert warning(d / "volume/writ") == ""
        assert bool(warning("/mnt/volume/other")) == (d.stat().st_dev == os.stat("/").st_dev)
        with mounted("-t tmpfs none", "/mnt/volume"):
            assert warning("/mnt/volume/writ") == ""


def test_the_memory_limit_follows_a_resized_container() -> None:
    enter_namespace()
    with scratch() as d, mounted(f"--bind {d}", "/sys"):  # which is empty in a chroot
        (d / "fs/cgroup").mkdir(parents=True)
        (d / "groups").write_text("0::/\n")
        with Served("sh", "-c", f'mount --bind {d}/groups /proc/$$/cgroup && exec "$@"', "sh") as n:
            for container_mib in 2048, 1024:
                (d / "new").write_text(f"{container_mib * MIB}\n")
                (d / "new").rename(d / "fs/cgroup/memory.max")
                node.wait(lambda total=container_mib * MIB * 3 // 4: f'"memory_limit":{total},' in n.log(), seen=n.log)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
