"""Runs `writ dev` for a test run."""
from __future__ import annotations

import asyncio
import base64
import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import tempfile
import threading
import time
import urllib.parse
from collections.abc import Iterator, Mapping
from typing import Any

from writ_broker.backlog import PAGE_ITEMS, PAGES_MAX, backlog, topic_path
from writ_broker.overdue import NotChecked, Overdue, unanswered

TIMEOUT_S = 30
PARENT_POLL_S = 0.2
POLL_S = 0.01
OUTPUT_MAX_BYTES = 16384
ENDING_TRANSACTIONS = re.compile(r"^writ_transactions_ending [1-9]", re.MULTILINE)
DERIVED_TOPIC = re.compile(r"(.+?)\.(?:(?:dead|retry-[1-9])\..+|quarantine)")


class StartError(Exception):
    """The node did not start. The message has what it printed."""


class Settings(dict[str, Any]):
    """librdkafka's settings. It rejects unknown keys, so those of the schema registry are in an attribute, where
    generated clients find them."""

    schema_registry: dict[str, str]

    def __or__(self, other: Any) -> Any:
        merged = Settings({**self, **other})
        merged.schema_registry = self.schema_registry
        return merged

    def copy(self) -> Settings:
        return self | {}  # type: ignore[no-any-return]


class Node(Mapping[str, str]):
    """A running node. It maps the members of `writ dev -o json`, such as "bootstrap", to their values."""

    def __init__(self, program: str, arguments: list[str], directory: pathlib.Path) -> None:
        self._program, self._directory = program, directory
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

    def config(self, service: str | None = None) -> Settings:
        """Returns the settings with which librdkafka or a generated client connects, as the service or else without
        a login."""
        settings = Settings({"bootstrap.servers": self["bootstrap"]})
        settings.schema_registry = {"url": self["registry"]}
        if service is not None:
            user, password = self.login(service)
            settings.update({"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
                             "sasl.username": user, "sasl.password": password})
            settings.schema_registry["basic.auth.user.info"] = f"{user}:{password}"
        return settings

    def reset(self) -> None:
        """Aborts open transactions, and deletes all records, remembered IDs, rejections, and groups without members.
        Connected clients continue."""
        status, body = self._request("POST", "/v1/development/reset")
        if status != 204:
            raise OSError(f"writ dev was not reset: {status} {body}")
        self.forget_rejections()

    def records(self, topic: str, service: str | None = None) -> list[dict[str, Any]]:
        """Returns the topic's committed records with decoded keys and values, as GET /v1/topics/{topic}/records does.
        With a service, they are read with its permissions and clearance."""
        self._await_markers()
        login = None if service is None else self.login(service)
        items: list[dict[str, Any]] = []
        cursor = None
        for _ in range(PAGES_MAX):
            page = self._get(topic_path(topic) + "/records", login, limit=PAGE_ITEMS, cursor=cursor)
            if not page:
                derived = DERIVED_TOPIC.fullmatch(topic)
                if derived and self._get(topic_path(derived[1])):  # it is created with its first record
                    return []
                raise LookupError(f"there is no topic {topic}")
            items += page["items"]
            if not page["more"]:
                return items
            cursor = page["next"]
        raise OverflowError(f"{topic} has more than {len(items)} records; read them with a consumer")

    def wait_for(self, group: str, *others: str, timeout: float = TIMEOUT_S) -> None:
        """Waits until the groups have committed all records of their topics and retry topics. Raises TimeoutError."""
        __tracebackhide__ = True  # pytest then shows the caller's line
        deadline = time.monotonic() + timeout
        while lines := backlog(self._get, self._metrics, [group, *others]):
            if time.monotonic() >= deadline:
                with contextlib.suppress(RuntimeError):
                    asyncio.get_running_loop()
                    lines.append("this call has blocked the event loop; in a coroutine, await asyncio.to_thread(writ.wait_for, GROUP)")
                raise TimeoutError("\n  ".join([f"after {timeout:g} s:", *lines]))
            time.sleep(POLL_S)

    def wait_for_outbox(self, outbox: Any, *, timeout: float = TIMEOUT_S) -> None:
        """Waits until a relay has sent all committed records of a generated package's Outbox. Raises TimeoutError."""
        __tracebackhide__ = True
        outbox._wait_blocking(timeout)

    def overdue(self, service: str | None = None, *, timeout: float = TIMEOUT_S) -> list[Overdue]:
        """Returns the records that have no reply now, whatever `within` allows, oldest first. Raises LookupError if no
        replies are declared, and NotChecked if the list is still incomplete after `timeout` seconds."""
        __tracebackhide__ = True
        self._await_markers()
        deadline = time.monotonic() + timeout
        while True:
            try:
                return unanswered(self._get, service)
            except NotChecked as error:
                if not error.is_temporary or time.monotonic() >= deadline:
                    raise error.with_traceback(None) from None
            time.sleep(POLL_S)

    def generate(self, topic: str, count: int, *options: str) -> None:
        """Sends records that are made from the contract. `options` are further ones of `writ send --generate`."""
        command = [self._program, "send", topic, "--generate", str(count), "--server", self["admin"]]
        environment = {name: value for name, value in os.environ.items()  # the developer's own login is not sent
                       if not name.startswith("WRIT_") and not name.lower().endswith("_proxy")}
        done = subprocess.run([*command, *options], cwd=self._directory, env=environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
        if done.returncode:
            raise RuntimeError(f"not all generated records were sent to {topic}:\n{done.stdout[-OUTPUT_MAX_BYTES:]}")

    def has_contracts(self) -> bool:
        return any(document["kind"] == "Topic" for document in self._get("/v1/catalogue")["documents"])

    def rejections(self) -> list[dict[str, Any]]:
        """Returns the items of GET /v1/rejections since the current test began, oldest first."""
        items: list[dict[str, Any]] = []
        cursor = self._cursor
        for _ in range(PAGES_MAX):
            page = self._get("/v1/rejections", order="asc", limit=PAGE_ITEMS, cursor=cursor or None)
            items += page["items"]
            if len(page["items"]) < PAGE_ITEMS:
                break
            cursor = page["follow"]
        return items

    def forget_rejections(self) -> None:
        self._cursor = self._get("/v1/rejections", limit=1)["follow"]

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

    def _metrics(self) -> str:
        return self._request("GET", "/metrics")[1]

    def _await_markers(self) -> None:
        """A commit returns before its markers are stored, and only they make its records visible."""
        deadline = time.monotonic() + TIMEOUT_S
        while ENDING_TRANSACTIONS.search(self._metrics()) and time.monotonic() < deadline:
            time.sleep(POLL_S)

    def _request(self, method: str, path: str, login: tuple[str, str] | None = None) -> tuple[int, str]:
        """Unlike urllib, it uses no proxy."""
        address = urllib.parse.urlsplit(self["admin"]).netloc
        credential = "Basic " + base64.b64encode(":".join(login).encode()).decode() if login else "Bearer " + self["token"]
        with contextlib.closing(http.client.HTTPConnection(address, timeout=TIMEOUT_S)) as connection:
            connection.request(method, path, headers={"Authorization": credential})
            response = connection.getresponse()
            return response.status, response.read().decode(errors="replace")

    def _get(self, path: str, login: tuple[str, str] | None = None, **query: object) -> dict[str, Any]:
        """Returns {} for what does not exist."""
        if parameters := urllib.parse.urlencode({name: value for name, value in query.items() if value is not None}):
            path += "?" + parameters
        status, body = self._request("GET", path, login)
        if status not in (200, 404):
            raise OSError(f"GET {path}: {status} {body}")
        return dict(json.loads(body)) if status == 200 else {}
