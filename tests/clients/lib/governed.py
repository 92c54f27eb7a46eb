"""What the scenarios of frameworks and connectors share: a governed cluster, one JVM, and a PostgreSQL server."""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "system"))
from support.ports import free_port

ROOT = pathlib.Path(__file__).resolve().parents[3]
KAFKA_VERSION = "4.3.1"
JAVA = ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
PATIENCE_S = 400
CANNOT = 77


class Program:
    """The one JVM of a scenario, with its log in `work` and its temporary files in `directory`."""

    def __init__(self, name: str, work: pathlib.Path, directory: pathlib.Path) -> None:
        self.name, self.work, self.directory = name, work, directory
        self.log = work / f"{name}.log"
        self.log.write_text("")
        self.program: subprocess.Popen[bytes] | None = None

    def java(self, *words: str, cwd: pathlib.Path | None = None) -> None:
        with self.log.open("a") as log:
            self.program = subprocess.Popen([*JAVA, f"-Djava.io.tmpdir={self.directory}", *words], cwd=cwd, stdout=log,
                                            stderr=log)

    def kill(self) -> None:
        assert self.program
        self.program.kill()
        self.stop()

    def stop(self) -> None:
        if self.program:
            self.program.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.program.wait(60)
            self.program.kill()
            self.program.wait()
        self.program = None

    def until(self, what: str, done: Callable[[], Any]) -> None:
        end = time.monotonic() + PATIENCE_S
        running = True
        while not done():
            assert running, f"{what}: the program has ended; see {self.log}"
            running = self.program is not None and self.program.poll() is None
            assert time.monotonic() < end, f"{what}: not within {PATIENCE_S} s; see {self.log}"
            time.sleep(1)
        print(f"ok   {self.name}: {what}", flush=True)


class Scene(Program):
    """A governed development cluster, and the one JVM that works on it."""

    def __init__(self, name: str, work: pathlib.Path, directory: pathlib.Path) -> None:
        super().__init__(name, work, directory)
        self.status: Any = {}

    def dev(self, *words: str) -> Any:
        said = subprocess.run([ROOT / "deploy/dev-cluster", *words, "--dir", self.directory / "cluster"], check=True,
                              stdout=subprocess.PIPE, text=True, env={"DEV_CLUSTER_TIMEOUT": "120", **os.environ}).stdout
        return json.loads(said.splitlines()[-1])

    def up(self, contracts: pathlib.Path, *settings: str) -> None:
        options = [word for setting in ("group-initial-rebalance-delay=0ms", *settings) for word in ("--set", setting)]
        self.status = self.dev("up", "--nodes", "3", "--governance", "on", *options)
        self.writ("apply", "-f", str(contracts))

    def writ(self, *words: str, stdin: str = "", check: bool = True) -> str:
        env = {**os.environ, "WRIT_SERVER": ",".join(self.status["admin"]), "WRIT_TOKEN": self.status["token"]}
        done = subprocess.run([os.environ["WRIT_BINARY"], *words], input=stdin, env=env, capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
        assert done.returncode == 0 or not check, (words, done.stdout, done.stderr)
        return done.stdout

    def send(self, topic: str, lines: list[str], *options: str) -> None:
        subprocess.run(["kcat", "-P", "-E", "-b", self.status["bootstrap"], "-t", topic, "-X", "enable.idempotence=true",
                        *options], input="\n".join(lines) + "\n", text=True, check=True, timeout=PATIENCE_S)

    def records(self, topic: str) -> list[Any]:
        """The committed ones."""
        read = self.writ("read", topic, "--from", "start", "-o", "json", check=False)
        return [json.loads(line) for line in read.splitlines()]

    @contextlib.contextmanager
    def leader_killed(self, topic: str) -> Iterator[None]:
        request = urllib.request.Request(f"{self.status['admin'][0]}/v1/topics/{topic}/partitions",
                                         headers={"Authorization": "Bearer " + self.status["token"]})
        with urllib.request.urlopen(request, timeout=60) as response:
            leader = str(json.load(response)["items"][0]["leader"])
        self.dev("kill", leader)
        yield
        self.dev("start", leader, "--wait")


class Postgres:
    """A server with the database shop."""

    def __init__(self, tools: pathlib.Path, data: str, role: str) -> None:
        self.tools, self.data, self.role, self.port = tools, data, role, free_port()
        self.user = "postgres" if os.geteuid() == 0 else None  # it does not run as root

    def tool(self, name: str, *words: str, stdin: str = "") -> str:
        return subprocess.check_output([self.tools / name, *words], input=stdin, user=self.user, cwd=self.data, encoding="utf-8")

    def sql(self, statements: str, database: str = "shop") -> str:
        """Returns their rows."""
        return self.tool("psql", "-qAt", "-h", "127.0.0.1", "-p", str(self.port), "-U", self.role, "-d", database,
                         "-v", "ON_ERROR_STOP=1", stdin=statements)

    def start(self) -> None:
        self.tool("pg_ctl", "-D", self.data, "-l", "log", "-w", "-t", "300", "start", "-o",
                  f"-h 127.0.0.1 -p {self.port} -k {self.data} -c wal_level=logical -c fsync=off")

    def crash(self) -> None:
        """Its processes end at once, and the next start recovers from the log."""
        self.tool("pg_ctl", "-D", self.data, "-m", "immediate", "stop")


@contextlib.contextmanager
def postgres_server(role: str) -> Iterator[Postgres]:
    found = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"))
    if not found:
        print("skipped: no PostgreSQL here")
        sys.exit(CANNOT)
    with tempfile.TemporaryDirectory() as data:
        server = Postgres(found[-1].parent, data, role)
        if server.user:
            shutil.chown(data, server.user)
        server.tool("initdb", "-D", data, "-U", role, "-A", "trust", "-E", "UTF8", "--no-sync")
        server.start()
        try:
            server.sql("CREATE DATABASE shop", "postgres")
            yield server
        finally:
            server.crash()


@contextlib.contextmanager
def postgres(role: str) -> Iterator[tuple[int, Callable[[str], str]]]:
    """Its port, and a function that runs statements in the database shop and returns their rows."""
    with postgres_server(role) as server:
        yield server.port, server.sql
