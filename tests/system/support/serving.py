"""A node started by `writ serve` itself, for tests of settings that deploy/dev-cluster cannot use or that stop the start."""
import json
import os
import pathlib
import subprocess
import tempfile
from typing import Any, Self

from node import BINARY, wait


def run(*words: object, stdin: str = "", code: int = 0, **env: str) -> str:
    """Runs writ without the caller's settings and returns all of its output."""
    clean = {k: v for k, v in os.environ.items() if not k.startswith("WRIT_")}
    done = subprocess.run([BINARY, *map(str, words)], input=stdin, capture_output=True, text=True, timeout=120, check=False,
                          env=clean | env, start_new_session=True)
    assert done.returncode == code, (words, done.returncode, done.stdout + done.stderr)
    return done.stdout + done.stderr


class Served:
    """with Served(tls_key=...) as n: a ready node. Served(...).failure() is why the node does not start."""

    def __init__(self, *wrapper: str, **settings: object) -> None:
        self.directory = tempfile.TemporaryDirectory(prefix="writ-served-")
        self.base = pathlib.Path(self.directory.name)
        self.data = self.base / "data"
        settings = {"data": self.data, "kafka_listen": "127.0.0.1:0", "admin_listen": "127.0.0.1:0", "governance": "off",
                    "journal_file": "4MiB", "journal_total": "16MiB", "journal_group": "1MiB"} | settings
        flags = [f"--{key.replace('_', '-')}={value}" for key, value in settings.items()]
        with open(self.base / "log", "wb") as log:
            self.process = subprocess.Popen([*wrapper, BINARY, "serve", *flags], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def __enter__(self) -> Self:
        try:
            wait(lambda: '"event":"ready"' in self.log() or self.process.poll() is not None, seen=self.log)
            assert self.process.poll() is None, self.log()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait(120)
        self.directory.cleanup()

    def failure(self) -> str:
        try:
            wait(lambda: '"event":"ready"' in self.log() or self.process.poll() is not None, seen=self.log)
            assert self.process.poll(), "the node has started"
            return json.loads(self.log().splitlines()[-1])["why"]
        finally:
            self.__exit__()

    def log(self) -> str:
        return (self.base / "log").read_text()

    def status(self) -> dict[str, Any]:
        return json.JSONDecoder().raw_decode(run("status", "--data", self.data))[0]  # notes follow it

    def listener(self) -> str:
        return self.status()["listeners"][0]["address"]

    def token(self) -> str:
        return (self.data / "token").read_text().strip()

    def writ(self, *words: object, **options: Any) -> str:
        return run(*words, "--data", self.data, **options)
