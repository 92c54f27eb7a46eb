"""One node for a test: deploy/dev-cluster around the binary that ctest names in WRIT_BINARY."""
import contextlib
import gc
import http.client
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.error
import urllib.request

import forked

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
BINARY = os.environ.get("WRIT_BINARY") or os.path.join(ROOT, "build", "release", "writ")
os.environ["WRIT_BINARY"] = BINARY
CHECK_SPEED = "WRIT_CHECK_SPEED" in os.environ  # see tests/lib/speed.h
ELECTION_CODES = ("controller.elsewhere", "controller.moved", "controller.new", "controller.unavailable", "controller.unknown",
                  "outcome.unknown")
# Records of 256 KiB or more bypass the journal on any disk: slow syncs raise this threshold at most 32 times.
WRITTEN_ONCE = ("--set", "written-once-from=8KiB")


class Node:
    """with Node(...) as n: a running node in a folder of its own."""
    tool = os.path.join(ROOT, "deploy", "dev-cluster")

    def __init__(self, *flags, env=None):
        self.base = tempfile.mkdtemp(prefix="writ-system-")
        self.dir = os.path.join(self.base, "cluster")
        self.flags, self.status = flags, {}
        self.env = {"DEV_CLUSTER_TIMEOUT": "120", **os.environ, **(env or {})}

    def call(self, *args, check=True):
        done = forked.run([self.tool, *map(str, args), "--dir", self.dir], self.env, 200)
        if check and done.returncode:
            raise AssertionError(f"dev-cluster {args}: {done.stderr}")
        if done.returncode == 0 and done.stdout.strip():
            self.status = json.loads(done.stdout)
        return done

    def __enter__(self):
        try:
            self.call("up", *self.flags)
        except BaseException:  # what has started ends with the test
            self.call("down", check=False)
            raise
        return self

    def __exit__(self, kind, value, trace):
        if kind:
            self.call("logs", check=False)
            sys.stderr.write("--- the node's log\n" + self.log()[-4000:] + "\n")
        self.call("down", check=False)
        shutil.rmtree(self.base, ignore_errors=True)

    @property
    def me(self):
        return self.status["nodes"][0]

    @property
    def kafka(self):
        return self.me["kafka"]

    @property
    def data(self):
        return self.me["data"]

    def pid(self):
        return self.me["pid"]

    def log(self):
        try:
            with open(os.path.join(self.dir, "log", "node-1.log"), encoding="utf-8") as f:
                return f.read()
        except OSError:
            return ""

    def kill(self):
        self.call("kill", "1")

    def start(self):
        self.call("start", "1", "--wait")

    def rss(self, field="VmRSS"):
        with open(f"/proc/{self.pid()}/status", encoding="utf-8") as f:
            return next(int(line.split()[1]) * 1024 for line in f if line.startswith(field))

    def private_bytes(self):
        """For measuring growth: the program's own pages become resident on first use."""
        return self.rss("RssAnon")

    def http(self, method, path, body=None, token=True, headers=None):
        """(status, parsed JSON or text, headers)"""
        h = dict(headers or {})
        if token:
            h["Authorization"] = "Bearer " + self.status["token"]
        data = body.encode() if isinstance(body, str) else json.dumps(body).encode() if body else None
        if data:
            h.setdefault("Content-Type", "application/json")
        req = urllib.request.Request(self.me["admin"] + path, data=data, method=method, headers=h)
        try:
            with urllib.request.urlopen(req, timeout=600) as r:
                return r.status, parse(r.read()), r.headers
        except urllib.error.HTTPError as e:
            return e.code, parse(e.read()), e.headers

    def change(self, method, path, body, statuses=(200,)):
        """Changes the catalogue and returns the response. As an application would, it repeats a request that an
        election has interrupted. Any other 503 is a failure, and so is any on a single node."""
        once, end = {"Idempotency-Key": os.urandom(8).hex()}, time.monotonic() + 300
        while (response := self.http(method, path, body, headers=once))[0] == 503 and time.monotonic() < end:
            if len(self.status["nodes"]) == 1 or response[1].get("code") not in ELECTION_CODES:
                break
            time.sleep(0.1)
        assert response[0] in statuses, response[:2]
        return response[1]

    def kcat(self, *args, stdin="", check=True, timeout=120):
        patience = ["-m", "60"] if check else []  # by default, kcat waits 5 s for metadata or a transaction's coordinator
        done = subprocess.run(["kcat", "-b", self.kafka, *patience, *args], input=stdin, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=timeout)
        if check and done.returncode:
            raise AssertionError(f"kcat {args}: {done.stderr}")
        return done

    def produce(self, topic, lines, *args, check=True):
        return self.kcat("-P", "-t", topic, "-X", "acks=all", "-X", "message.timeout.ms=60000", *args,
                         stdin="".join(line + "\n" for line in lines), check=check)

    def cut_producer(self, topic, lines, cut, wait_s):
        """Produces, runs cut() after a while; how many lines kcat saw acknowledged."""
        path = os.path.join(self.base, "kcat.err")
        text = "".join(line + "\n" for line in lines)
        with open(os.path.join(self.base, "kcat.in"), "w+", encoding="utf-8") as source, \
                open(path, "w", encoding="utf-8") as err:
            source.write(text)
            source.seek(0)
            with subprocess.Popen(["kcat", "-b", self.kafka, "-P", "-t", topic, "-X", "acks=all", "-X",
                                   "message.timeout.ms=3000", "-v", "-v", "-v"], stdin=source,
                                  stdout=subprocess.DEVNULL, stderr=err) as p:
                time.sleep(wait_s)
                cut()
                p.wait(timeout=60)
        with open(path, encoding="utf-8") as f:
            return f.read().count("Message delivered")

    def consume(self, topic, partition=None):
        part = ["-p", str(partition)] if partition is not None else []
        out = self.kcat("-C", "-t", topic, *part, "-o", "beginning", "-e", "-q").stdout
        return out.splitlines()


def kcat_is_refused(reason, *args):
    """Whether kcat's request for metadata fails for this reason. kcat tries again until its time is over, so it gets
    more time only if it has not reported the reason yet."""
    for seconds in 1, 4, 16, 50:
        done = subprocess.run(["kcat", "-L", "-m", str(seconds), *args], capture_output=True, text=True, timeout=seconds + 60, check=False)
        if done.returncode == 0 or reason in done.stderr:
            return done.returncode != 0
    print(done.stderr, file=sys.stderr)
    return False


def parse(data):
    text = data.decode()
    try:
        return json.loads(text)
    except ValueError:
        return text


def wait(what, seconds=60, seen=None):
    """Until what() is true. The last line of a failure says what was there instead: seen, or what it returns."""
    start = time.monotonic()
    end = start + seconds
    while not (last := tried(what)):
        if time.monotonic() > end:
            raise AssertionError(f"waited {seconds} s in vain: {wanted(what)} --- seen: {told(seen, last)}")
        time.sleep(min(0.25, 0.02 + (time.monotonic() - start) / 8))  # an attempt can cost a process


def tried(what):
    """Who is on the way down or up refuses connections, or tells only a part."""
    try:
        return what()
    except (OSError, LookupError, http.client.HTTPException) as e:
        return Missed(repr(e))


class Missed(str):
    """What came instead of an answer."""

    def __bool__(self):
        return False


def wanted(what):
    """The lines of the test that say what it waits for."""
    import inspect  # slow to import, and needed only for a failure
    try:
        return " ".join(inspect.getsource(what).split())[:150]
    except (OSError, TypeError):
        return repr(what)


def told(seen, last):
    """In one line: of a long text its end."""
    try:
        seen = seen() if callable(seen) else last if seen is None else seen
    except Exception as e:  # the failure that is told is the wait's
        seen = repr(e)
    text = " | ".join(str(seen).split("\n"))
    return text if len(text) <= 1500 else "... " + text[-1500:]


def failed_lines(name, error):
    """Where a log is shown in part, the lines with FAIL are, and of each the beginning."""
    text = " | ".join(str(error).split("\n")) or repr(error)
    for at in range(0, min(len(text), 2500), 200):
        print(f"FAIL {name}: {text[at:at + 200]}", flush=True)


def side_by_side(path, names, jobs):
    """Each test in a process of its own, some at a time: they mostly wait."""
    import concurrent.futures  # slow to import, and not needed by ctest

    def run(name):
        return subprocess.run([sys.executable, os.path.join(ROOT, "tests", "system", "run"), path, "=" + name],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for done in concurrent.futures.as_completed([pool.submit(run, n) for n in names]):
            print(done.result().stdout, end="", flush=True)
            failed += done.result().returncode not in (0, 77)  # 77: skipped
    return failed


def is_sharing(case):
    return case.__code__.co_argcount > 0


def run_case(module, name, sharing):
    """Whether the case passed. A case with parameters gets what the file's function shared() provides, which
    `sharing` keeps for the next such case. After a failure, the next one gets a new instance."""
    case, start = getattr(module, name), time.monotonic()
    try:
        case(*(sharing.enter(module) if is_sharing(case) else ()))
    except Exception as e:  # every failure of a test is told, the others still run
        traceback.print_exc()
        failed_lines(name, e)
        sharing.leave(*sys.exc_info())
        return False
    print(f"ok   {name} ({time.monotonic() - start:.1f} s)", flush=True)
    return True


class Sharing(contextlib.ExitStack):
    """The running result of a file's shared(): one value, or a tuple with a value for each parameter."""
    values = None

    def enter(self, module):
        if self.values is None:
            made = self.enter_context(module.shared())
            self.values = made if isinstance(made, tuple) else (made,)
        return self.values

    def leave(self, *exception):
        self.values = None
        self.__exit__(*exception)


def main(module, jobs=1):
    """Runs every function test_* of a test file, or those whose name has the argument in it (=NAME: is
    it; =shared: those that have parameters). It is an error if there is none."""
    asked = sys.argv[1] if len(sys.argv) > 1 else ""
    names = [n for n in vars(module) if n.startswith("test_")]
    if asked == "=shared":
        chosen = [n for n in names if is_sharing(getattr(module, n))]
    else:
        chosen = [n for n in names if (n == asked[1:] if asked.startswith("=") else asked in n)]
    if not chosen:
        sys.exit(f"{module.__file__}: no test matches {asked!r}; it has: {' '.join(names) or 'none'}")
    print(f"program: {BINARY} (set WRIT_BINARY to test another)", file=sys.stderr, flush=True)
    if jobs > 1 and not asked:
        sys.exit(1 if side_by_side(module.__file__, names, jobs) else 0)
    gc.freeze()  # or the collector would examine all imported modules again, also in each copy of this process
    with Sharing() as sharing:
        passed = [run_case(module, name, sharing) for name in chosen]
    sys.exit(0 if all(passed) else 1)
