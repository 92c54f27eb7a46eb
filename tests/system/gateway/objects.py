"""Attachments: uploading and reading objects, records that name them, and their removal."""
import base64
import concurrent.futures
import contextlib
import hashlib
import http.client
import http.server
import json
import os
import pathlib
import random
import subprocess
import sys
import threading
import urllib.parse
from collections.abc import Iterator
from typing import Any, ClassVar

from support.backups import Place, backup, key, restore, writ
from support.three_nodes import Cluster

import node

sys.path.insert(0, os.path.join(node.ROOT, "governance", "clients", "python"))
from suites import suite
from writ_objects import (
    HttpStore,
    Mismatch,
    NotAllowed,
    ObjectError,
    Objects,
    Reference,
    references,
)
from writ_sign import Signer

CHUNK = 512 << 10
TEAM = {"kind": "Team", "name": "shop"}
WEB = {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous", "admin"]}
ABSENT = "sha256:" + "0" * 64
JSON = {"Content-Type": "application/json"}
Headers = dict[str, str]


def topic(name: str, attachments: dict[str, Any] | None = None, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "shop", "value": {"format": "json", "schema": {"type": "object"}},
            "attachments": {"max_size": "4MiB"} if attachments is None else attachments, **more}


def apply(n: node.Node, *documents: dict[str, Any]) -> None:
    status, body, _ = n.http("POST", "/v1/apply", {"documents": documents})
    assert status == 200, body


def run(n: node.Node, *words: str, check: bool = True) -> Any:
    return writ(*words, "--data", n.data, check=check)


def content(seed: int, size: int) -> bytes:
    return random.Random(seed).randbytes(size)


def connect(n: node.Node) -> http.client.HTTPConnection:
    return http.client.HTTPConnection(urllib.parse.urlsplit(n.me["admin"]).netloc, timeout=120)


def call(n: node.Node, method: str, path: str, body: Any = None, headers: Headers | None = None) -> tuple[int, bytes, Any]:
    with contextlib.closing(connect(n)) as c:
        c.request(method, "/v1/topics/" + path, body, {"Authorization": "Bearer " + n.status["token"], **(headers or {})})
        response = c.getresponse()
        return response.status, response.read(), response.headers


def put(n: node.Node, name: str, data: bytes, chunked: bool = False) -> str:
    status, body, _ = call(n, "PUT", f"{name}/objects", iter([data[:7], data[7:]]) if chunked else data)
    stored = json.loads(body)
    assert status == 201 and (stored["sha256"], stored["size"]) == (hashlib.sha256(data).hexdigest(), len(data)), stored
    return str(stored["reference"])


def exists(n: node.Node, name: str, reference: str) -> bool:
    status = call(n, "HEAD", f"{name}/objects/{reference}")[0]
    assert status in (200, 404), status
    return status == 200


def problem(response: tuple[int, bytes, Any]) -> tuple[int, str]:
    return response[0], json.loads(response[1])["code"]


def send(n: node.Node, name: str, reference: str, *args: str, line: str = "{}") -> bool:
    return bool(n.produce(name, [line], "-H", f"writ-object={reference}", *args, check=False).returncode == 0)


def rejections(n: node.Node, name: str) -> set[str]:
    return {item["code"] for item in n.http("GET", f"/v1/topics/{name}/rejections")[1]["items"]}


def metric(n: node.Node, name: str, of: str) -> int:
    lines = n.http("GET", "/metrics")[1].splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f'{name}{{topic="{of}"}} '))


@contextlib.contextmanager
def shared() -> Iterator[node.Node]:
    with node.Node() as n:
        apply(n, TEAM, WEB, topic("shop.a", partitions=2), topic("shop.small", {"max_size": 10}), topic("shop.plain", {}),
              topic("shop.shadow", mode="shadow"))
        pathlib.Path(n.base, "password").write_text("a long enough password", "utf-8")
        yield n


def test_reading(n: node.Node) -> None:
    for size in 0, 1, CHUNK, CHUNK + 1, 4 << 20:
        data = content(size, size)
        reference = put(n, "shop.a", data, chunked=size > 1 and size % 2 == 0)
        assert call(n, "GET", f"shop.a/objects/{reference}")[:2] == (200, data)
    path, etag = f"shop.a/objects/{reference[7:]}", f'"{reference[7:]}"'
    for field, first, end in ("0-0", 0, 1), (f"{CHUNK - 1}-{2 * CHUNK}", CHUNK - 1, 2 * CHUNK + 1), ("-5", size - 5, size):
        status, body, headers = call(n, "GET", path, headers={"Range": "bytes=" + field, "If-Range": etag})
        assert (status, body, headers["Content-Range"]) == (206, data[first:end], f"bytes {first}-{end - 1}/{size}")
    status, body, headers = call(n, "HEAD", path)
    assert (status, body, headers["Content-Length"], headers["ETag"]) == (200, b"", str(size), etag)
    assert headers["Content-Disposition"].startswith("attachment") and headers["X-Content-Type-Options"] == "nosniff"
    assert call(n, "GET", path, headers={"If-None-Match": etag})[:2] == (304, b"")
    assert call(n, "GET", path, headers={"Range": "bytes=0-0", "If-Range": '"other"'})[:2] == (200, data)
    assert problem(call(n, "GET", path, headers={"Range": f"bytes={size}-"})) == (416, "range.invalid")
    assert problem(call(n, "GET", f"shop.a/objects/{ABSENT}")) == (404, "object.missing")
    assert problem(call(n, "GET", f"shop.plain/objects/{reference}")) == (404, "object.missing")
    assert problem(call(n, "GET", "shop.a/objects/zz")) == (400, "object.invalid")
    stored = metric(n, "writ_objects_stored", "shop.a")
    assert put(n, "shop.a", data) == reference and metric(n, "writ_objects_stored", "shop.a") == stored
    curl = subprocess.run(["curl", "-sS", "--fail-with-body", "-T", "-", "-H", "Authorization: Bearer " + n.status["token"],
                           n.me["admin"] + "/v1/topics/shop.a/objects"], input=data, capture_output=True, check=True)
    assert json.loads(curl.stdout)["reference"] == reference


def test_concurrent_uploads(n: node.Node) -> None:
    """Their chunks are interleaved in the log, and several have the same content."""
    def round_trip(seed: int) -> None:
        data = content(seed % 3, 3 * CHUNK)
        assert call(n, "GET", "shop.a/objects/" + put(n, "shop.a", data))[1] == data

    stored = metric(n, "writ_objects_stored", "shop.a")
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(round_trip, range(6)))
    assert metric(n, "writ_objects_stored", "shop.a") == stored + 3


def test_rejected_uploads(n: node.Node) -> None:
    assert problem(call(n, "PUT", "shop.plain/objects", b"x")) == (409, "attachments.off")
    assert problem(call(n, "PUT", "shop.small/objects", b"x" * 11)) == (413, "object.too-large")
    assert problem(call(n, "PUT", "shop.small/objects", iter([b"x" * 11]))) == (413, "object.too-large")
    assert problem(call(n, "PUT", f"shop.small/objects?sha256={'0' * 64}", b"x")) == (422, "object.digest")
    assert problem(call(n, "PUT", "shop.a.objects/objects", b"x")) == (403, "access.denied")
    node.wait(lambda: metric(n, "writ_objects_open_uploads", "shop.small") == 0)
    assert metric(n, "writ_objects_stored", "shop.small") == 0


def test_records(n: node.Node) -> None:
    reference = put(n, "shop.a", b"invoice")
    assert send(n, "shop.a", reference) and send(n, "shop.a", f"{reference}, {reference}", "-z", "gzip")
    assert not send(n, "shop.a", f"{reference},{ABSENT}") and not send(n, "shop.small", reference)
    assert not send(n, "shop.a", "invoice.pdf") and not send(n, "shop.a", f"https://example.com/a#sha256={'0' * 64}")
    node.wait(lambda: rejections(n, "shop.a") == {"object.missing", "object.invalid", "object.not-allowed"})
    assert len(n.consume("shop.a")) == 2
    for named, status in (ABSENT, 422), (reference, 200):
        response = call(n, "POST", "shop.a/records", b"{}", {**JSON, "Writ-Object": named})
        assert response[0] == status and (status == 200 or problem(response)[1] == "object.missing"), response
        response = call(n, "POST", f"shop.a/records?header=Writ-Object:{named}", b"{}", JSON)  # keeps its capitals
        assert response[0] == status, response
    assert send(n, "shop.plain", "any text")
    assert send(n, "shop.shadow", ABSENT) and n.consume("shop.shadow") == ["{}"]
    node.wait(lambda: rejections(n, "shop.shadow") == {"object.missing"})


def test_the_store_is_protected(n: node.Node) -> None:
    put(n, "shop.a", b"protected")
    assert "shop.a.objects" not in n.kcat("-L").stdout
    assert n.produce("shop.a.objects", ["k:forged"], "-K:", "-p", "1", "-X", "message.timeout.ms=500", check=False).returncode
    for words in ("delete", "topic"), ("topic", "cut", "--before", "end"):
        done = run(n, *words[:2], "shop.a.objects", *words[2:], "--accept", "loses-records", check=False)
        assert done.returncode and "holds the objects of shop.a" in done.stderr, done
    assert n.http("POST", "/v1/apply", {"documents": [topic("shop.a.objects", {})]})[0] == 422
    assert call(n, "GET", "shop.a.objects/records")[0] == call(n, "POST", "shop.a.objects/records", b"{}", JSON)[0] == 403
    assert "attachments.name" in str(n.http("POST", "/v1/apply", {"documents": [topic("shop.plain.objects", {})]})[1])
    apply(n, topic("shop.later.objects", {}))
    assert "attachments.name" in str(n.http("POST", "/v1/apply", {"documents": [topic("shop.later")]})[1])


def test_descriptions(n: node.Node) -> None:
    assert "max_size: 4MiB" in run(n, "describe", "topic", "shop.a").stdout
    assert "writ-object" in json.dumps(n.http("GET", "/v1/asyncapi.json")[1])
    plan = n.http("POST", "/v1/plan", {"documents": [topic("shop.a", {})]})[1]
    assert {"attachments.off", "attachments.unchecked"} <= {impact["code"] for impact in plan["impact"]}, plan


def basic(user: str) -> Headers:
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:a long enough password".encode()).decode()}


class Bucket(http.server.BaseHTTPRequestHandler):
    """A team's own object store."""
    files: ClassVar[dict[str, bytes]] = {}

    def do_PUT(self) -> None:
        self.files[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.end_headers()

    def do_GET(self) -> None:
        self.send_response(200 if self.path in self.files else 302)
        self.send_header("Location", "/private/a")
        self.end_headers()
        self.wfile.write(self.files.get(self.path, b""))

    def log_message(self, *_: Any) -> None:
        pass


@contextlib.contextmanager
def bucket() -> Iterator[str]:
    with http.server.HTTPServer(("127.0.0.1", 0), Bucket) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/shop/"
        server.shutdown()


def fetch_error(objects: Objects, reference: Reference, path: pathlib.Path) -> type[ObjectError] | None:
    try:
        objects.fetch_to("shop.both", reference, path)
    except ObjectError as error:
        assert not list(path.parent.iterdir())
        return type(error)
    return None


def test_the_python_helper(n: node.Node) -> None:
    data, target = content(1, 3 * CHUNK), pathlib.Path(n.base, "downloads/file")
    target.parent.mkdir()
    with bucket() as prefix:
        apply(n, topic("shop.both", {"max_size": "4MiB", "prefixes": [prefix]}))
        objects = Objects(n.me["admin"], n.status["token"], stores=[HttpStore(prefix)])
        stored, external = objects.upload("shop.both", data), objects.upload_external(data)
        escaping = Reference(external.sha256, prefix + "../private/a")
        assert send(n, "shop.both", f"{stored},{external}") and not send(n, "shop.both", str(escaping))
        name, _, value = n.kcat("-C", "-t", "shop.both", "-e", "-q", "-f", "%h").stdout.partition("=")
        assert [objects.fetch("shop.both", r) for r in references([(name, value)])] == [data, data]
        Bucket.files.update({"/private/a": data, "/shop/altered": data + b"!"})
        assert fetch_error(objects, escaping, target) is NotAllowed
        assert fetch_error(objects, Reference(external.sha256, prefix + "altered"), target) is Mismatch
        assert fetch_error(objects, Reference(external.sha256, prefix + "redirects"), target) is ObjectError
        assert fetch_error(objects, stored, target) is None and target.read_bytes() == data


def test_signatures(n: node.Node) -> None:
    till = {"kind": "Producer", "name": "till", "team": "shop", "topics": ["shop.signed"],
            "keys": [{"id": "k1", "public_key": key(f"{n.base}/key")}]}
    apply(n, till, topic("shop.signed", signing={"required": True, "headers": ["writ-object"]}))
    signed, other = put(n, "shop.signed", b"signed"), put(n, "shop.signed", b"other")
    signer = Signer.from_file(f"{n.base}/key")
    for reference in other, signed:
        signature = signer.sign("shop.signed", None, b"{}", [("writ-object", signed.encode())], cover=["writ-object"])
        assert send(n, "shop.signed", reference, "-H", "x-jws-signature=" + signature.decode()) == (reference == signed)


def test_restore(n: node.Node) -> None:
    data = content(2, 2 * CHUNK)
    reference = put(n, "shop.a", data)
    backup(n, f"{n.base}/backup")
    with node.Node() as empty:
        restore(empty, f"{n.base}/backup")
        assert call(empty, "GET", f"shop.a/objects/{reference}")[1] == data and send(empty, "shop.a", reference)
        run(empty, "delete", "topic", "shop.a", "--now", "--accept", "loses-records")
        apply(empty, topic("shop.a"))
        assert not exists(empty, "shop.a", reference)


def test_permissions(n: node.Node) -> None:
    reference = put(n, "shop.a", b"confidential")
    tokens = {}
    for name, operation in ("reader", "read"), ("writer", "write"):
        apply(n, {"kind": "Grant", "name": name, "principals": [name], "operations": [operation], "topics": ["shop.a"]})
        run(n, "user", "add", name, "--password-file", os.path.join(n.base, "password"))
        tokens[name] = basic(name)
    run(n, "access", "on", "--accept", "no-administrator", "--accept", "unchecked-changes")
    assert call(n, "GET", f"shop.a/objects/{reference}", headers=tokens["reader"])[:2] == (200, b"confidential")
    assert call(n, "PUT", "shop.a/objects", b"x", tokens["writer"])[0] == 201
    assert call(n, "GET", f"shop.a/objects/{reference}", headers=tokens["writer"])[0] == 403
    assert call(n, "PUT", "shop.a/objects", b"x", tokens["reader"])[0] == 403
    assert call(n, "PUT", "shop.small/objects", b"x", tokens["writer"])[0] == 403


def test_damage(n: node.Node) -> None:
    """No altered byte is delivered, whether or not the response has begun."""
    data = content(3, 2 * CHUNK) + b"the end of the third chunk"
    path = "shop.a/objects/" + put(n, "shop.a", data)
    [segment] = [f for f in pathlib.Path(n.data).rglob("topics/**/*.log") if data[-26:] in f.read_bytes()]
    with segment.open("r+b") as f:
        f.seek(segment.read_bytes().index(data[-26:]))
        f.write(b"T")
    assert problem(call(n, "GET", path, headers={"Range": "bytes=-1"})) == (500, "object.damaged")
    try:
        assert problem(call(n, "GET", path)) == (500, "object.damaged")
    except http.client.IncompleteRead as cut:
        assert data.startswith(cut.partial)


def segment_bytes(n: node.Node) -> int:
    return sum(f.stat().st_size for f in pathlib.Path(n.data).rglob("topics/**/*.log"))


@suite("gate")
def test_removal() -> None:
    """Records keep their objects wherever they are retained. Everything else goes, and its disk space returns."""
    def contracts(unused: str) -> None:
        attachments = {"max_size": "4MiB", "unused": unused}
        apply(n, TEAM, WEB, topic("shop.a", attachments, mode="quarantine", retry=["1h"]),
              topic("shop.table", attachments, retention={"cleanup": "compact"}, compaction={"max_lag": "1s"}))

    def cut(name: str) -> None:
        run(n, "topic", "cut", name, "--before", "end", "--accept", "loses-records")

    with node.Node() as n:
        contracts("1d")
        data = [content(seed, 2 * CHUNK) for seed in range(7)]
        kept, rejected, dead, unnamed = (put(n, "shop.a", d) for d in data[:4])
        old, new = (put(n, "shop.table", d) for d in data[4:6])
        late = "sha256:" + hashlib.sha256(data[6]).hexdigest()
        put(n, "shop.a", data[0])
        with contextlib.closing(connect(n)) as c:
            c.request("PUT", "/v1/topics/shop.a/objects", content(9, 3 * CHUNK),
                      {"Authorization": "Bearer " + n.status["token"], "Content-Length": str(4 << 20)})
            node.wait(lambda: metric(n, "writ_objects_open_uploads", "shop.a") == 1)
        assert send(n, "shop.a", kept) and send(n, "shop.a", rejected, line="invalid") and send(n, "shop.a", late)
        assert send(n, "shop.a.dead.g", dead, "-H", "writ-retry-reason=failed")
        assert send(n, "shop.table", old, "-k", "a") and send(n, "shop.table", new, "-k", "a")
        assert len(n.consume("shop.a")) == 1 and len(n.consume("shop.a.quarantine")) == 2
        contracts("1s")
        node.wait(lambda: not exists(n, "shop.a", unnamed) and not exists(n, "shop.table", old))
        put(n, "shop.a", data[6])
        marker = put(n, "shop.a", b"expires after the late object would")
        node.wait(lambda: not exists(n, "shop.a", marker))
        assert all(exists(n, "shop.a", r) for r in (kept, rejected, dead, late)) and exists(n, "shop.table", new)
        run(n, "redrive", "shop.a", check=False)
        assert len(n.consume("shop.a")) == 2
        cut("shop.a.quarantine")
        cut("shop.a.dead.g")
        node.wait(lambda: not exists(n, "shop.a", rejected) and not exists(n, "shop.a", dead))
        assert not send(n, "shop.table", old, "-k", "b")
        node.wait(lambda: segment_bytes(n) < 7 * CHUNK, seen=lambda: segment_bytes(n))
        for name, reference, wanted in ("shop.a", kept, data[0]), ("shop.a", late, data[6]), ("shop.table", new, data[5]):
            assert call(n, "GET", f"{name}/objects/{reference}")[1] == wanted


@suite("gate")
def test_failover_undelete_and_restore() -> None:
    data = content(1, 3 << 20)
    grace = {"kind": "Policy", "name": "grace", "prefix": "shop.", "deletion": {"grace": "1h"}}
    contract = topic("shop.a", replicas=3, min_insync_replicas=2, partitions=3)
    with Place() as place, Cluster() as c:
        apply(c, TEAM, WEB, grace, contract)
        first = put(c, "shop.a", data)
        node.wait(lambda: all(len(c.partition("shop.a.objects", number=i)["isr"]) == 3 for i in range(4)))
        assert all(send(c, "shop.a", first, "-p", str(i)) for i in range(3))
        leader = str(c.partition("shop.a.objects")["leader"])
        c.call("kill", leader)
        objects = Objects([n["admin"] for n in c.status["nodes"]], c.status["token"])
        assert objects.fetch("shop.a", Reference(first[7:])) == data
        second = str(objects.upload("shop.a", data[1:]))
        assert all(send(c, "shop.a", second, "-p", str(i)) for i in range(3)) and not send(c, "shop.a", ABSENT)
        c.call("start", leader, "--wait")
        run(c, "delete", "topic", "shop.a", "--accept", "loses-records")
        assert call(c, "GET", f"shop.a/objects/{first}")[0] == 404
        run(c, "topic", "undelete", "shop.a")
        backup(c, place / "b", "--topic", "shop.a")
        run(c, "delete", "topic", "shop.a", "--accept", "loses-records", "--accept", "no-grace")
        assert c.http("GET", "/v1/topics/shop.a.objects")[0] in (404, 410)
        restore(c, place / "b", "--beside", "--topic", "shop.a")
        assert [call(c, "GET", f"shop.a/objects/{r}")[1] for r in (first, second)] == [data, data[1:]]
        assert len(c.consume("shop.a")) >= 6 and send(c, "shop.a", first) and not send(c, "shop.a", ABSENT)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
