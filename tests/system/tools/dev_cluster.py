"""deploy/dev-cluster and deploy/quickstart: when a process is gone, and which files they may delete.
Also a script of deploy/ under CDPATH."""

import importlib.machinery
import importlib.util
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

PROGRAM = pathlib.Path(__file__).parents[3] / "deploy/dev-cluster"
# exit(2) of the first thread alone, which another one outlives.
HALF_GONE = """
import ctypes, threading, time
threading.Thread(target=time.sleep, args=(60,)).start()
ctypes.CDLL(None).syscall(ctypes.c_long({number}), 0)
"""
EXIT_NUMBER = {"x86_64": 60, "aarch64": 93}


def load():
    sys.dont_write_bytecode = True
    loader = importlib.machinery.SourceFileLoader("dev_cluster", str(PROGRAM))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader(loader.name, loader))
    loader.exec_module(module)
    return module


def wait_for_zombie(pid):
    stat = pathlib.Path(f"/proc/{pid}/stat")
    for _ in range(1000):
        if stat.read_text().rpartition(")")[2].split()[0] == "Z":
            return
        time.sleep(0.01)
    raise AssertionError("the first thread does not end")


def check_half_gone():
    """A process whose first thread has ended is not gone while others have its files."""
    program = load()
    code = HALF_GONE.format(number=EXIT_NUMBER[os.uname().machine])
    with subprocess.Popen([sys.executable, "-c", code]) as child:
        try:
            wait_for_zombie(child.pid)
            node = {"pid": child.pid, "started": program.proc_stat(child.pid)[1]}
            assert program.alive(node)
        finally:
            child.kill()
        assert program.wait_gone(node, 10)


def run(*line, **env):
    return subprocess.run(line, env={**os.environ, **env}, capture_output=True, text=True, timeout=200, check=False)


def check_other_files_stay(directory):
    own = ["log/mine", "notes"]
    (directory / "log").mkdir()
    for name in own:
        (directory / name).touch()
    try:
        for line in ["up"], ["down", "--keep"], ["up", "--fresh"]:
            done = run(PROGRAM, *line, "--dir", directory)
            assert done.returncode == 0, done.stderr
        (directory / "later").touch()
    finally:
        run(PROGRAM, "down", "--dir", directory)
    left = sorted(str(p.relative_to(directory)) for p in directory.rglob("*") if p.is_file() and p.suffix != ".log")
    assert left == ["later", *own], left

    (directory / "log").rename(directory / "bundles")
    assert "would be overwritten" in run(PROGRAM, "up", "--dir", directory).stderr
    done = run(PROGRAM.with_name("quickstart"), WRIT_QUICKSTART=str(directory), WRIT_BINARY="/bin/false")
    assert done.returncode == 1 and "did not create" in done.stderr, done.stderr
    assert (directory / "bundles/mine").exists()


def check_added_node_reserves_its_ports(directory):
    """Nothing listens on the ports of a cluster that is about to start, or on those of a node that is down."""
    program, line = load(), ("--dir", directory / "own")
    try:
        base = int(json.loads(run(PROGRAM, "up", *line).stdout)["nodes"][0]["kafka"].split(":")[1])
        program.free_port(directory, 1, base + 1)  # if that fails, the port is taken anyway
        added = int(json.loads(run(PROGRAM, "add", *line).stdout)["nodes"][1]["kafka"].split(":")[1])
        assert added != base + 1
        assert run(PROGRAM, "kill", "2", *line).returncode == 0
        assert program.free_port(directory, 1, added) != added
        assert program.free_port(directory / "own", 1, added) == added
    finally:
        run(PROGRAM, "down", *line)


def check_cdpath():
    """With CDPATH set, cd prints the directory, which must not become part of a script's result."""
    root = PROGRAM.parents[1]
    done = run("env", "-C", root, "deploy/build-id", CDPATH=".")
    assert done.returncode == 0 and "/" not in done.stdout, done


check_half_gone()
check_cdpath()
with tempfile.TemporaryDirectory() as temporary:
    check_other_files_stay(pathlib.Path(temporary))
with tempfile.TemporaryDirectory() as temporary:
    check_added_node_reserves_its_ports(pathlib.Path(temporary))
