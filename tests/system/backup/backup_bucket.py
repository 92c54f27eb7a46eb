"""writ backup against the behaviour that the S3 API reference describes, and against stores that lack parts of it."""
import base64
import hashlib
import http.server
import os
import subprocess
import sys
import threading
from collections.abc import Callable
from typing import Self

from suites import suite
from support.backups import backup, writ

import node

WHERE = "s3://bucket/week"


class Store(http.server.ThreadingHTTPServer):
    """with Store() as s: one bucket on loopback, with object lock and without the permission s3:ListBucket."""
    request_queue_size = 128

    def __init__(self, conditions: str = "honoured", path: str = "") -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.conditions, self.base = conditions, path + "/bucket/"
        self.objects: dict[str, bytes] = {}
        self.lock = threading.Lock()
        self.before: Callable[[Handler], tuple[int, str] | None] = lambda request: None
        self.after: Callable[[Handler], tuple[int, str] | None] = lambda request: None
        self.env = {"AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret",
                    "AWS_ENDPOINT_URL_S3": f"http://127.0.0.1:{self.server_port}{path}/"}

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *what: object) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, request: object, client_address: object) -> None:
        """A client that was killed."""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
    server: Store

    def tag(self) -> str:
        return '"' + hashlib.sha256(self.server.objects.get(self.path, b"")).hexdigest()[:32] + '"'

    def put(self, body: bytes) -> tuple[int, str]:
        store, match, absent = self.server, self.headers["If-Match"], self.headers["If-None-Match"]
        if self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(body, usedforsecurity=False).digest()).decode():
            return 400, "InvalidRequest"
        if (match or absent) and store.conditions == "rejected":
            return 501, "NotImplemented"
        if store.conditions == "honoured" and match and self.path not in store.objects:
            return 404, "NoSuchKey"
        if store.conditions == "honoured" and ((absent and self.path in store.objects) or (match and match != self.tag())):
            return 412, "PreconditionFailed"
        store.objects[self.path] = body
        return 200, ""

    def carry_out(self, body: bytes) -> tuple[int, str]:
        if not self.path.startswith(self.server.base):
            return 404, "NoSuchBucket"
        if self.command == "PUT":
            return self.put(body)
        if self.command == "DELETE":
            self.server.objects.pop(self.path, None)
        return (403, "AccessDenied") if self.command == "GET" and self.path not in self.server.objects else (200, "")

    def serve(self) -> None:
        body = self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        failure = self.server.before(self)
        with self.server.lock:
            status, code = failure or self.carry_out(body)
            status, code = self.server.after(self) or (status, code)
            found, tag = self.server.objects.get(self.path, b"") if self.command == "GET" else b"", self.tag()
        response = f"<Error><Code>{code}</Code><Message>test</Message></Error>".encode() if code else found
        self.send_response(status)
        self.send_header("Content-Length", str(len(response)))
        if self.server.conditions != "no ETag":
            self.send_header("ETag", tag)
        self.end_headers()
        self.wfile.write(response)

    do_GET = do_PUT = do_DELETE = serve

    def log_message(self, format: str, *args: object) -> None:
        pass


def overlap(n: node.Node, store: Store, suffix: str, kill: bool) -> None:
    """A slow run is held at its write of such a file, while another one runs from start to end."""
    held, go = threading.Event(), threading.Event()

    def hold(request: Handler) -> None:
        if "Credential=slow/" in request.headers["Authorization"] and request.command == "PUT" and request.path.endswith(suffix):
            held.set()
            go.wait(300)

    store.before = hold
    n.produce("a", ["more"])
    with subprocess.Popen([node.BINARY, "backup", WHERE, "--data", n.data], text=True, stderr=subprocess.PIPE,
                          env={**os.environ, **store.env, "AWS_ACCESS_KEY_ID": "slow"}) as slow:
        try:
            assert held.wait(120)
            if kill:
                slow.kill()
            n.produce("b", ["more"])
            backup(n, WHERE, env=store.env)
        finally:
            go.set()
        told = slow.communicate(timeout=120)[1]
    assert kill or (slow.returncode == 1 and "another run" in told), told
    writ("backup", WHERE, "--verify", env=store.env)
    backup(n, WHERE, env=store.env)
    assert f" {len(n.consume('a') + n.consume('b'))} records" in writ("backup", WHERE, "--verify", env=store.env).stdout


@suite("soak")
def test_overlapping_runs_leave_a_whole_backup() -> None:
    with node.Node("--governance", "off") as n:
        for topic in "ab":
            n.produce(topic, ["first"])
        with Store(path="/behind/proxy") as store:
            assert "Warning" not in backup(n, WHERE, env=store.env).stderr
            for suffix in "unfinished.json", ".batches", "manifest.json":
                overlap(n, store, suffix, kill=False)
            overlap(n, store, ".batches", kill=True)
        for conditions in "ignored", "rejected", "no ETag":
            with Store(conditions) as store:
                assert "does not support conditional writes" in backup(n, WHERE, env=store.env).stderr, conditions
                overlap(n, store, ".batches", kill=False)


def test_failures_of_the_store_are_retried() -> None:
    failures = [(503, "SlowDown"), (400, "RequestTimeout"), (409, "ConditionalRequestConflict")] + [(500, "InternalError")] * 3
    lost = [(500, "InternalError")]  # after the store has written the manifest
    with node.Node("--governance", "off") as n, Store() as store:
        n.produce("a", ["one"])
        assert "s3:ListBucket" in writ("backup", WHERE, "--verify", env=store.env, check=False).stderr
        store.before = lambda r: failures.pop() if failures and r.path.endswith(".batches") else None
        store.after = lambda r: lost.pop() if lost and r.command == "PUT" and r.path.endswith("manifest.json") else None
        backup(n, WHERE, env=store.env)
        assert not failures and not lost and "Whole" in writ("backup", WHERE, "--verify", env=store.env).stdout


def test_settings_and_failures_are_named() -> None:
    with node.Node("--governance", "off") as n, Store() as store:
        n.produce("a", ["one"])
        seen: list[str] = []
        store.before = lambda r: seen.append(r.headers["Authorization"])
        backup(n, WHERE, env={**store.env, "AWS_ACCESS_KEY_ID": "key\n", "AWS_REGION": "eu-west-1\r\n"})
        assert all("Credential=key/" in a and "/eu-west-1/s3/" in a for a in seen), seen
        store.before = lambda r: (400, "ExpiredToken") if r.path.endswith(".batches") else None
        told = writ("backup", WHERE, "--verify", env=store.env, check=False).stderr
        assert "ExpiredToken" in told and "damaged" not in told, told
        store.before = lambda r: (301, "PermanentRedirect")
        assert "AWS_REGION" in backup(n, WHERE, env=store.env, check=False).stderr
        assert "AWS_ENDPOINT_URL" in backup(n, "gs://bucket/week", check=False).stderr


if __name__ == "__main__":
    node.main(sys.modules[__name__])
