"""A backup location, and the commands that write and restore it."""
import json
import os
import shutil
import subprocess
import tempfile

from node import BINARY, wait


class Place:
    """with Place() as p: a folder for backups and keys."""

    def __enter__(self):
        self.path = tempfile.mkdtemp(prefix="writ-backup-")
        return self

    def __exit__(self, *what):
        shutil.rmtree(self.path, ignore_errors=True)

    def __truediv__(self, name):
        return os.path.join(self.path, name)


def writ(*words, check=True, env=None, stdin=None):
    done = subprocess.run([BINARY, *words], text=True, input=stdin, timeout=300, capture_output=True,
                          env=dict(os.environ, **(env or {})), check=False)
    if check and done.returncode:
        raise AssertionError(f"writ {words}: {done.returncode} {done.stderr}")
    return done


def text_of(path):
    with open(path, encoding="utf-8") as f:
        return f.read()


def backup(c, where, *words, **more):
    return writ("backup", where, "--data", c.me["data"], *words, **more)


def restore(c, where, *words, **more):
    """Also opens what the restore has held, as an operator would afterwards."""
    done = writ("restore", where, "--data", c.me["data"], *words, **more)
    if ("The cluster is held" in done.stderr or "The restored topics are held" in done.stderr) and "--hold" not in words:
        writ("restore", "--open", "--data", c.me["data"])
    return done


def open_recovered(data):
    """Admits clients to a recovered cluster as soon as it runs, and refills nothing."""
    def is_opened():
        done = writ("restore", "--open", "--data", data, check=False)
        if "--give-up" in done.stderr and done.returncode:
            writ("restore", "--give-up", "--data", data, check=False)
        return done.returncode == 0

    wait(is_opened, 120)


def key(path):
    """a new key pair in a file; the public half"""
    writ("key", "new", "--out", path, "--kid", "till/k1")
    with open(path, encoding="utf-8") as f:
        return json.load(f)["x"]


def json_of(where):
    with open(os.path.join(where, "manifest.json"), encoding="utf-8") as f:
        return json.load(f)
