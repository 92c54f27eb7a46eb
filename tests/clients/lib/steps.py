"""What the Python programs share: where the cluster is, and one JSON line for each step (README.md)."""
import json
import os
import subprocess
import sys
import time

BOOTSTRAP = os.environ["CLIENTS_BOOTSTRAP"]
PREFIX = os.environ["CLIENTS_PREFIX"]
RECORDS = int(os.environ["CLIENTS_RECORDS"])
SIGNED_TOPIC = os.environ.get("CLIENTS_SIGNED_TOPIC")
PLAIN_TOPIC = os.environ.get("CLIENTS_PLAIN_TOPIC")
SPLIT_TOPIC = os.environ.get("CLIENTS_SPLIT_TOPIC")
KEY_FILE = os.environ.get("CLIENTS_KEY_FILE")
PUBLIC_KEY = os.environ.get("CLIENTS_PUBLIC_KEY")
# How to log in (doors.py); empty: not at all.
CA, MECHANISM, USER, PASSWORD, TOKEN, CERTIFICATE, CERTIFICATE_KEY = (os.environ.get("CLIENTS_" + name, "") for name in (
    "CA", "MECHANISM", "USER", "PASSWORD", "TOKEN", "CERTIFICATE", "CERTIFICATE_KEY"))
DEFAULTS = bool(os.environ.get("CLIENTS_DEFAULTS"))
WANTED = os.environ.get("CLIENTS_STEPS", "").split()
sys.path.insert(0, os.path.join(os.environ["CLIENTS_HELPERS"], "python"))


def words_of(variable):
    """The same as settings, from a file: in librdkafka's words KCAT_CONFIG, in Java's CLIENTS_PROPERTIES."""
    if variable not in os.environ:
        return {}
    with open(os.environ[variable], encoding="utf-8") as f:
        return dict(line.rstrip("\n").split("=", 1) for line in f)


class Skip(Exception):
    """The step cannot be done with this client, and why."""


def check(good, what):
    if not good:
        raise AssertionError(what)


def say(step, **more):
    print(json.dumps({"step": step, **more}), flush=True)


def step(name, **more):
    """Decorates a function that does one step; it is called at once. What it returns is the detail."""
    def run(function):
        if WANTED and name not in WANTED:
            return
        began = time.monotonic()
        try:
            detail = function()
            say(name, ok=True, detail=detail or "", s=round(time.monotonic() - began, 1), **more)
        except Skip as why:
            say(name, skip=str(why))
        except Exception as e:
            import traceback
            traceback.print_exc()
            say(name, ok=False, detail=f"{type(e).__name__}: {e}"[:600],
                s=round(time.monotonic() - began, 1), **more)
    return run


def until(done, what, timeout_s=40):
    """Calls done until it is true."""
    end = time.monotonic() + timeout_s
    while not done():
        check(time.monotonic() < end, f"{what}: not within {timeout_s} s")
        time.sleep(0.02)


def hurt(*words):
    """Kills the node that coordinates a group (kill GROUP), or starts it again (start). Its words."""
    return subprocess.run([os.environ["CLIENTS_HURT"], *words], check=True, text=True,
                          stdout=subprocess.PIPE).stdout.strip()


def order(number, total=None):
    """A value that the contracts accept, unless the total is negative."""
    return json.dumps({"id": f"o-{number}", "total": number if total is None else total}).encode()


def record(i):
    """(key, value, headers) of the i-th record of a topic without a contract."""
    return (None if i % 7 == 0 else b"key-%d" % i, b"value %d " % i * (i % 20 + 1),
            [("n", b"%d" % i), ("empty", b"")] if i % 2 else [])
