"""Runs `writ dev` for a test run."""
from __future__ import annotations

import contextlib
import http.client
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import urllib.parse
from collections.abc import Iterator, Mapping
from typing import Any

TIMEOUT_S = 30
PARENT_POLL_S = 0.2
PAGE_ITEMS = 500
PAGES_MAX = 200
OUTPUT_MAX_BYTES = 16384


class StartError(Exception):
    """The node did not start. The message has what it printed."""


class Node(Mapping[str, str]):
    """A running node. It maps the members of `writ dev -o json`, such as "bootstrap", to their values."""

    def __init__(self, program: str, arguments: list[str], directory: pathlib.Path) -> None:
        self._output = tempfile.TemporaryFile()  # noqa: SIM115
        # The node stops when the pipe closes, so it cannot outlive this process. In a session of its own, it survives
        # Ctrl-C in a debugger.
        self._process = subprocess.Popen([program, "dev", "--port", "0", "-o", "json", *arguments], cwd=directory,
                                         stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self._output,
                                         start_new_session=True)
        self._closed = threading.Event()
        self._cursor = ""
        try:
            assert self._process.stdout
            line = self._process.stdout.readline()
            if not line:
                raise StartError(f"writ dev did not start in {directory}:\n{self.output()}")
            self._members: dict[str, str] = json.loads(line)
            os.register_at_fork(after_in_child=self._process.stdout.close)  # a forked child may outlive this process
        except BaseException:
            self.close()
            raise

    def __getitem__(self, name: str) -> str:
        return self._members[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._members)

    def __len__(self) -> int:
        return len(self._members)

    def __repr__(self) -> str:
        return f"<writ dev at {self['bootstrap']}>"

    def login(self, service: str) -> tuple[str, str]:
        """Returns the user and password of a principal, or of a Producer's first principal, for SASL and HTTP."""
        producer = self._get("/v1/producers/" + urllib.parse.quote(service, safe="")).get("document", {})
        principals = [name for name in producer.get("principals", []) if name != "anonymous"]
        return (principals[0] if principals and service not in principals else service), self["password"]

    def config(self, service: str | None = None) -> dict[str, str]:
        """Returns the settings with which librdkafka connects, as the service or else without a login."""
        settings = {"bootstrap.servers": self["bootstrap"]}
        if service is not None:
            user, password = self.login(service)
            settings.update({"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
                             "sasl.username": user, "sasl.password": password})
        return settings

    def rejections(self) -> list[dict[str, Any]]:
        """Returns the items of GET /v1/rejections since the current test began, oldest first."""
        items: list[dict[str, Any]] = []
        cursor = self._cursor
        for _ in range(PAGES_MAX):
            query = {"order": "asc", "limit": PAGE_ITEMS, **({"cursor": cursor} if cursor else {})}
            page = self._get("/v1/rejections?" + urllib.parse.urlencode(query))
            items += page["items"]
            if len(page["items"]) < PAGE_ITEMS:
                break
            cursor = page["follow"]
        return items

    def forget_rejections(self) -> None:
        self._cursor = self._get("/v1/rejections?limit=1")["follow"]

    def output(self) -> str:
        """Returns the end of what the command has printed."""
        file = self._output.fileno()
        return os.pread(file, OUTPUT_MAX_BYTES, max(0, os.fstat(file).st_size - OUTPUT_MAX_BYTES)).decode(errors="replace")

    @property
    def is_closed(self) -> bool:
        return self._closed.is_set()

    def stop_with_parent(self) -> None:
        """Also stops the node when the parent of this process exits."""
        parent = os.getppid()

        def watch() -> None:
            while not self._closed.wait(PARENT_POLL_S) and os.getppid() == parent:
                pass
            self._process.terminate()

        threading.Thread(target=watch, name="writ-dev", daemon=True).start()

    def close(self) -> None:
        self._closed.set()
        with self._output, self._process:
            self._process.terminate()
            try:
                self._process.wait(TIMEOUT_S)
            except subprocess.TimeoutExpired:
                self._process.kill()

    def _get(self, path: str) -> dict[str, Any]:
        """Returns {} for what does not exist. Unlike urllib, it uses no proxy."""
        address = urllib.parse.urlsplit(self["admin"]).netloc
        with contextlib.closing(http.client.HTTPConnection(address, timeout=TIMEOUT_S)) as connection:
            connection.request("GET", path, headers={"Authorization": "Bearer " + self["token"]})
            response = connection.getresponse()
            body = response.read()
        if response.status not in (200, 404):
            raise OSError(f"GET {path}: {response.status} {body.decode(errors='replace')}")
        return dict(json.loads(body)) if response.status == 200 else {}
