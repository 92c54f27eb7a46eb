"""node/objectstore/tier by itself, against a directory and S3 servers, and the credentials that it shares with backups."""
import contextlib
import hashlib
import json
import os
import random
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from connections.outgoing import NAME, Proxy
from suites import suite
from support.backups import backup, restore, writ
from support.object_stores import (
    BucketStore,
    DirectoryStore,
    MinioStore,
    MotoStore,
    RcloneStore,
    SeaweedStore,
    SmallStore,
    Store,
)
from support.small_s3 import Handler, RejectionError
from support.tls_door import Authority

import node

CASE_DEFAULTS = suite("gate")
DRIVER = Path(node.BINARY).parent / "tests/system/tierstore_driver"
MIB = 1 << 20
for variable in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[variable]


class Result(NamedTuple):
    status: str
    has_more: bool
    text: str


class Driver:
    def __init__(self, process: subprocess.Popen[str], base: Path) -> None:
        self.process, self.base, self.last_id, self.results = process, base, 0, {}
        self.lines: dict[int, tuple[object, ...]] = {}
        self.retries = 0  # that are left for status 500, which a real server may return at any time

    def submit(self, *words: object) -> int:
        self.last_id += 1
        self.lines[self.last_id] = words
        print(self.last_id, *words, file=self.process.stdin, flush=True)
        return self.last_id

    def result(self, number: int) -> Result:
        while number not in self.results:
            found, status, has_more, text = self.process.stdout.readline().rstrip("\n").split(" ", 3)
            self.results[int(found)] = Result(status, has_more == "1", text)
        result = self.results.pop(number)
        if self.retries and "500 InternalError" in result.text:
            self.retries -= 1
            return self.result(self.submit(*self.lines[number]))
        return result

    def start_put(self, name: str, data: bytes) -> int:
        path = self.base / f"body-{hashlib.sha256(data).hexdigest()}"
        if not path.exists():
            path.write_bytes(data)
        return self.submit("put", name, path)

    def start_get(self, name: str, expected: bytes = b"", position: int = 0) -> int:
        return self.submit("get", name, position, len(expected), hashlib.sha256(expected).hexdigest())

    def put(self, name: str, data: bytes) -> Result:
        return self.result(self.start_put(name, data))

    def get(self, name: str, expected: bytes = b"", position: int = 0) -> Result:
        return self.result(self.start_get(name, expected, position))

    def delete(self, name: str) -> Result:
        return self.result(self.submit("delete", name))

    def list(self, prefix: str, after: str = "") -> Result:
        return self.result(self.submit("list", prefix, after))

    def names(self, prefix: str, after: str = "") -> Iterator[str]:
        for _ in range(2000):
            page = self.list(prefix, after)
            names = page.text.split()
            assert page.status == "ok" and len(names) <= 1000 and (names or not page.has_more), page
            yield from names
            if not page.has_more:
                return
            after = names[-1]
        raise AssertionError("the listing does not end")


@contextlib.contextmanager
def driver(store: Store, /, stall_ms: int = 120000, rate: int = 0, env: dict[str, str] | None = None, **changed: str) -> Iterator[Driver]:
    settings = [changed.get(key.replace("-", "_"), store.settings.get("tier-" + key, ""))
                for key in ("store", "endpoint", "region", "credentials-file", "credentials-command", "addressing", "encryption")]
    with (store.base / "driver.log").open("a") as log, subprocess.Popen(
            [DRIVER, *settings, str(stall_ms), str(rate)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
            env={**os.environ, **(env or {})}) as process:
        try:
            yield Driver(process, store.base)
            process.communicate(timeout=60)
        finally:
            process.kill()
    assert process.returncode == 0, (store.base / "driver.log").read_text()


def expect(result: Result, status: str, *words: str) -> None:
    assert result.status == status and all(word in result.text for word in words), result


def check_operations(store: Store, object_bytes: int, many: int) -> None:
    data = random.Random(1).randbytes(object_bytes)
    with driver(store) as d:
        d.retries = 50
        assert list(d.names("c/")) == []
        expect(d.get("c/-t/0/data/none"), "missing")
        expect(d.get("c/-t/0/data/none", b"abc", 7), "missing")
        expect(d.delete("c/-t/0/data/none"), "ok")
        objects = [f"c/-t/0/data/{i}" for i in range(4)]
        for number in [d.start_put(name, data) for name in objects]:
            expect(d.result(number), "ok")
        expect(d.put(objects[0], data), "ok")
        assert store.sizes() == dict.fromkeys(objects, len(data)) and store.read(objects[3]) == data
        size = len(data) // 16
        for number in [d.start_get(name, data[at:at + size], at) for name in objects for at in range(0, len(data), size)]:
            expect(d.result(number), "ok")
        expect(d.get(objects[0]), "ok")
        expect(d.get(objects[0], data[-1:], len(data) - 1), "ok")
        expect(d.get(objects[0], data[1:101], 2), "damaged", "checksum")
        expect(d.get(objects[0], data[-10:] + b"x", len(data) - 10), "damaged", "shorter")
        expect(d.get(objects[0], b"x", len(data) + 5), "damaged", "shorter")
        expect(d.put("c/empty", b""), "ok")
        expect(d.get("c/empty"), "ok")
        expect(d.get("c/-t/0"), "missing")

        small = [f"c/-t/1/root/{i:05}{suffix}" for i in range(many // 2) for suffix in ("", ".copy")] + ["c/-t/10/root/0", "c/_u/0/index/0"]
        for at in range(0, len(small), 64):
            for number in [d.start_put(name, b"x") for name in small[at:at + 64]]:
                expect(d.result(number), "ok")
        store.write("c/-t/1/not ours", b"x")
        store.write("cc/other", b"x")
        everything = sorted([*objects, *small, "c/empty"])
        assert list(d.names("c/")) == everything
        assert list(d.names("c/-t/1/")) == sorted(small[:-2])
        for after in everything[2], everything[6], everything[-3], everything[-1]:
            assert list(d.names("c/", after)) == [name for name in everything if name > after], after
        for at in range(0, len(everything), 64):
            for number in [d.submit("delete", name) for name in everything[at:at + 64]]:
                expect(d.result(number), "ok")
        assert list(d.names("c/")) == [] and sorted(store.sizes()) == ["c/-t/1/not ours", "cc/other"]


def check_backup(store: BucketStore, *options: str, env: dict[str, str] | None = None) -> None:
    """The second run replaces a file and deletes the earlier one."""
    where, env = "s3://bucket/backup", {**store.env, **(env or {})}
    with node.Node("--governance", "off") as n:
        for value in "one", "two":
            n.produce("a", [value])
            print(backup(n, where, *options, env=env).stderr, end="")
    assert "Whole" in writ("backup", where, "--verify", *options, env=env).stdout
    with node.Node("--governance", "off") as n:
        restore(n, where, *options, env=env)
        assert n.consume("a") == ["one", "two"]


def test_operations() -> None:
    with DirectoryStore() as directory, SmallStore() as bucket:
        check_operations(directory, 2 * MIB, 10)
        bucket.server.page_keys = 7
        check_operations(bucket, 2 * MIB, 10)
        assert bucket.server.requests["connection"] <= 64


@suite("soak")
def test_operations_with_moto() -> None:
    with MotoStore() as store:
        check_operations(store, 16 * MIB, 1100)
        check_backup(store)
        store.write_credentials(store.key, "wrong")
        with driver(store) as d:
            expect(d.list("c/"), "denied", "SignatureDoesNotMatch")


@suite("soak")
def test_operations_with_seaweedfs() -> None:
    with SeaweedStore() as store:
        check_operations(store, 16 * MIB, 2100)
        check_backup(store)
        with driver(store, store="s3://absent/tier") as d:
            expect(d.get("c/x"), "unavailable", "NoSuchBucket")
        store.write_credentials(store.key, "wrong")
        with driver(store) as d:
            expect(d.list("c/"), "denied", "SignatureDoesNotMatch")


@suite("soak")
def test_operations_with_minio() -> None:
    with MinioStore() as store:
        check_operations(store, 16 * MIB, 1100)
        endpoint = f"http://localhost:{store.port}"
        for encryption in "AES256", "aws:kms", "kms:writ":
            with driver(store, endpoint=endpoint, addressing="virtual", encryption=encryption) as d:
                expect(d.put("e/" + encryption[:3], b"abc"), "ok")
                expect(d.get("e/" + encryption[:3], b"bc", 1), "ok")
                assert "e/" + encryption[:3] in d.names("e/")
        with driver(store, encryption="kms:absent") as d:
            assert d.put("e/x", b"abc").status != "ok"
        check_backup(store, "--s3-addressing", "virtual", "--s3-encryption", "kms:writ", env={"AWS_ENDPOINT_URL": endpoint})


@suite("soak")
def test_operations_with_rclone() -> None:
    with RcloneStore() as store:
        check_operations(store, 16 * MIB, 1100)
        check_backup(store)


def test_a_store_that_does_not_sort() -> None:
    with SmallStore() as store, driver(store) as d:
        store.server.sorts_keys, store.server.page_keys = False, 3
        for name in "cfgabed":  # the first page is in order
            store.write("c/" + name, b"x")
        for after in "", "c/a", "c/bb", "c/g":
            assert list(d.names("c/", after)) == ["c/" + name for name in "abcdefg" if "c/" + name > after], after


def test_only_the_store_can_confirm() -> None:
    with SmallStore() as store, driver(store) as d:
        server = store.server
        for server.etags, reads in ("md5", 0), ("kms", 0), ("opaque", 1), ("none", 1):
            server.requests.clear()
            expect(d.put("c/a", b"abc"), "ok")
            assert server.requests["get"] == reads and store.read("c/a") == b"abc", server.etags
        server.drops = lambda key: True
        for server.etags in "opaque", "none":
            expect(d.put("c/a", b"abd"), "unavailable", "not confirmed the upload", "other contents")
            expect(d.put("c/b", b"abc"), "unavailable", "not confirmed the upload", "404")
        for page in "<html><body>Back soon</body></html>", '{"status": "maintenance"}', "", "<Error><Code>InternalError</Code></Error>":
            server.page = lambda request, page=page: page
            for result in d.put("c/b", b"abc"), d.delete("c/a"), d.list("c/"), d.get("c/a"), d.get("c/a", b"ab"), d.get("c/a", b"c", 2):
                expect(result, "unavailable")


def test_a_backup_outlasts_a_faulty_store() -> None:
    """Each request is answered by a proxy at first, and each file of records is then dropped once."""
    with SmallStore() as store, node.Node("--governance", "off") as n:
        server, where, seen = store.server, "s3://bucket/backup", set()

        def is_new(*what: str) -> bool:
            return what not in seen and not seen.add(what)

        n.produce("a", ["one"])
        backup(n, where, env=store.env)
        n.produce("a", ["two"])
        server.page = lambda r: "<html>Back soon</html>" if r.path.endswith((".batches", "manifest.json")) and is_new(r.command, r.path) else None
        server.drops = lambda key: key.endswith(".batches") and is_new(key)
        assert "damaged" not in backup(n, where, env=store.env).stderr
        assert "2 records" in writ("backup", where, "--verify", env=store.env).stdout
        assert sum(key.endswith(".batches") for key in server.sizes()) == 1 and {what[0] for what in seen} > {"GET", "PUT", "DELETE"}


def test_a_bucket_of_a_company() -> None:
    """It requires encryption and its name in the host, and its keys come from a command."""
    def require_encryption(request: Handler) -> None:
        asked = [request.headers["x-amz-server-side-encryption" + suffix] for suffix in ("", "-aws-kms-key-id")]
        if asked != (["aws:kms", "alias/writ"] if request.command == "PUT" else [None, None]):
            raise RejectionError(403, "AccessDenied")

    with SmallStore() as store:
        server, endpoint = store.server, f"http://localhost:{store.port}"
        server.before, server.domain, server.etags = require_encryption, "localhost", "kms"
        server.keys = {"temporary": ("hunter2", "token", float("inf"))}
        (store.base / "keys.json").write_text(json.dumps({"Version": 1, "AccessKeyId": "temporary", "SecretAccessKey": "hunter2",
                                                          "SessionToken": "token", "Expiration": "2999-01-01T00:00:00Z"}))
        command = f"echo hunter2 >&2; cat '{store.base}/keys.json'"
        settings = {"endpoint": endpoint, "addressing": "virtual", "credentials_file": "", "credentials_command": command}
        with driver(store, **settings) as d:
            expect(d.put("c/a", b"x"), "denied", "tier-encryption")
        with driver(store, **settings, encryption="alias/writ") as d:
            expect(d.put("c/a", b"x"), "ok")
            assert list(d.names("c/")) == ["c/a"]
        assert "hunter2" not in (store.base / "driver.log").read_text()
        check_backup(store, "--s3-addressing", "virtual", "--s3-encryption", "alias/writ", "--s3-credentials-command", command,
                     env={"AWS_ENDPOINT_URL": endpoint})
        for option, value, status in ("addressing", "virtual", 2), ("encryption", "aes", 2), ("credentials-command", "echo hunter2", 1):
            done = writ("backup", "s3://bucket/backup", "--verify", f"--s3-{option}", value, env=store.env, check=False)
            assert done.returncode == status and option.replace("-", " ") in done.stderr and "hunter2" not in done.stderr, done


def test_failures_are_named() -> None:
    with SmallStore() as store:
        server = store.server
        with driver(store) as d:
            expect(d.put("c/a", b"0123456789"), "ok")
            server.denied = {"get", "put", "delete", "list"}
            expect(d.get("c/a"), "denied", "get in s3://bucket/tier: 403 AccessDenied", "s3:GetObject")
            expect(d.put("c/a", bytes(2 * MIB)), "denied", "s3:PutObject")
            expect(d.delete("c/a"), "denied", "s3:DeleteObject")
            expect(d.list("c/"), "denied", "s3:ListBucket")
            server.denied = {"list"}
            expect(d.get("c/none"), "denied", "s3:ListBucket")
            server.denied = set()
            for mode, status, word in ("throttle", "slow", "503 SlowDown"), ("full", "full", "507"), ("down", "unavailable", "127.0.0.1"):
                server.mode = mode
                expect(d.put("c/b", b"x"), status, word)
            server.mode, server.honours_range = "up", False
            expect(d.get("c/a", b"012"), "ok")
            expect(d.get("c/a", b"123", 1), "unavailable", "Range")
            server.needs_md5 = True
            expect(d.put("c/b", b"x"), "ok")
            server.page_keys = 2
            for i in range(7):
                store.write(f"c/a {i}", b"")
            assert d.list("c/", "c/a") == ("ok", False, "c/b ")
            expect(d.put("c/../b", b"x"), "denied", "invalid")
        with driver(store, store="s3://absent") as d:
            expect(d.get("c/a"), "unavailable", "404 NoSuchBucket", "create the bucket")
        with driver(store, region="eu-west-1") as d:
            expect(d.get("c/a"), "unavailable", "set tier-region to us-east-1")
        with driver(store, credentials_file="") as d:
            expect(d.get("c/a"), "denied", "there are no credentials")
        with driver(store, credentials_file=str(store.base / "absent")) as d:
            expect(d.get("c/a"), "denied", "absent: No such file")


def test_a_hanging_server() -> None:
    with SmallStore() as store:
        store.write("c/a", b"abc")
        store.server.mode = "hang"
        with driver(store, stall_ms=300) as d:
            for number in [d.start_get("c/a", b"abc"), d.start_put("c/b", b"x"), d.submit("list", "c/"), d.submit("delete", "c/b")]:
                expect(d.result(number), "slow")
        with driver(store) as d:  # stops long before this deadline
            number = d.start_get("c/a", b"abc")
            d.process.stdin.close()
            d.process.stdin = None
            expect(d.result(number), "unavailable", "stopping")

        def hold_uploads(request: Handler) -> None:
            while request.command == "PUT" and store.server.before is hold_uploads and not store.server.ended:
                time.sleep(0.01)

        store.server.mode, store.server.before = "up", hold_uploads
        with driver(store) as d:
            uploads = [d.start_put(f"c/{i}", bytes(MIB)) for i in range(8)]
            expect(d.get("c/a", b"abc"), "ok")
            assert not d.results
            store.server.before = lambda request: None
            for number in uploads:
                expect(d.result(number), "ok")


def test_the_rate_is_a_limit() -> None:
    data = bytes(MIB)
    with SmallStore() as store, driver(store, rate=4 * MIB) as d:
        start = time.monotonic()
        for number in [d.start_put(f"c/{i}", data) for i in range(3)]:
            expect(d.result(number), "ok")
        assert time.monotonic() - start >= 0.49
    with SmallStore() as store, driver(store, rate=1000) as d:
        store.write("c/a", data)
        expect(d.put("c/b", data), "ok")
        d.start_put("c/waits", data)  # for a quarter of an hour
        expect(d.put("c/small", b"x"), "ok")
        expect(d.get("c/a", data), "ok")
        assert "c/waits" not in store.sizes()


def test_an_odd_prefix_with_tls_and_a_proxy() -> None:
    with SmallStore() as store:
        authority, prefix = Authority(str(store.base)), "a b/ü+=&<?#%41~*"
        store.server.use_tls(authority.issue("store", NAME))
        place = {"store": "s3://bucket/" + prefix, "endpoint": f"https://{NAME}"}
        with Proxy(store.port) as proxy:
            with driver(store, env={**proxy.env(), "SSL_CERT_FILE": authority.path}, **place) as d:
                for name in "c/a", "c/b":
                    expect(d.put(name, b"abc"), "ok")
                expect(d.get("c/a", b"bc", 1), "ok")
                assert list(d.names("c/", "c/a")) == ["c/b"] and prefix + "/c/a" in store.server.sizes()
                assert proxy.seen == [f"{NAME}:443"]
            with driver(store, env={**proxy.env(), "SSL_CERT_FILE": Authority(str(store.base), "other").path}, **place) as d:
                expect(d.get("c/a"), "unavailable", "certificate is not accepted")


def test_keys_are_rotated() -> None:
    """As Kubernetes does it: the file is a link into a directory, to which another link is replaced."""
    with SmallStore() as store:
        def publish(version: str, text: str) -> None:
            (store.base / version).mkdir()
            (store.base / version / "keys").write_text(text)
            (store.base / "link").symlink_to(version)
            (store.base / "link").replace(store.base / "current")

        publish("1", store.credentials.read_text())
        (store.base / "keys").symlink_to("current/keys")
        store.server.keys["second"] = "second-secret", "token/+=", float("inf")
        with driver(store, credentials_file=str(store.base / "keys"), env={"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}) as d:
            expect(d.put("c/a", b"x"), "ok")
            publish("2", "[default]\naws_access_key_id = second\naws_secret_acc")
            node.wait(lambda: "previous ones remain in use" in (store.base / "driver.log").read_text())
            expect(d.get("c/a"), "ok")
            publish("3", "[default]\naws_access_key_id=second\naws_secret_access_key=second-secret\naws_session_token=token/+=\n")
            node.wait(lambda: expect(d.get("c/a"), "ok") or store.server.last_key == "second")
        assert "second" not in (store.base / "driver.log").read_text()


def web_identity(store: SmallStore, token: str) -> dict[str, str]:
    store.server.web_tokens = {token}
    (store.base / "token").write_text(token + "\n")
    return {"AWS_WEB_IDENTITY_TOKEN_FILE": str(store.base / "token"), "AWS_ROLE_ARN": "arn:aws:iam::123456789012:role/writ",
            "AWS_ENDPOINT_URL_STS": store.endpoint}


def test_a_web_identity() -> None:
    with SmallStore() as store:
        server, env = store.server, web_identity(store, "first.to+ken")
        server.session_s, server.web_tokens = 4, set()
        with driver(store, credentials_file="", env=env) as d:
            expect(d.get("c/a"), "denied", "role/writ", "InvalidIdentityToken")
            web_identity(store, "second.to+ken")
            node.wait(lambda: d.put("c/a", b"x").status == "ok")
            first, server.session_s = server.last_key, 3600
            node.wait(lambda: d.get("c/a").status == "ok" and server.last_key != first)
        assert "to+ken" not in (store.base / "driver.log").read_text()


def test_check_config() -> None:
    with DirectoryStore() as store:
        def check(*lines: str) -> tuple[int, str]:
            (store.base / "writ.conf").write_text("\n".join([f"data: {store.base}/data", *lines, ""]))
            done = writ("check-config", store.base / "writ.conf", check=False)
            assert "hunter2" not in done.stdout + done.stderr
            return done.returncode, done.stdout + done.stderr

        (store.base / "keys").write_text("[default]\naws_access_key_id hunter2\naws_secret_access_key = hunter2\n")
        assert check(f"tier-store: {store.path}") == check()
        for is_error, says, *lines in (
                (True, "inside the data directory", f"tier-store: {store.base}/data/tier"),
                (True, "tier-endpoint: ", "tier-store: s3://b", "tier-endpoint: http://key:hunter2@127.0.0.1"),
                (True, "tier-cache: ", "tier-cache: 1MiB"), (True, "tier-rate must be", "tier-rate: 10"),
                (True, "tier-encryption: it must be", "tier-store: s3://b", "tier-encryption: aes256"),
                (True, "cannot be combined", "tier-store: s3://b", "tier-credentials-file: f", "tier-credentials-command: hunter2"),
                (False, "a node does not create it", f"tier-store: {store.base}/absent"),
                (False, "there are no credentials", "tier-store: s3://b"), (False, "it has no effect", "tier-region: r"),
                (False, "has no aws_access_key_id", "tier-store: s3://b", f"tier-credentials-file: {store.base}/keys")):
            status, text = check(*lines)
            assert bool(status) == is_error and says in text, (lines, status, text)


def test_backups_use_the_same_credentials() -> None:
    with SmallStore() as store, node.Node("--governance", "off") as n:
        n.produce("a", ["one"])
        where, role = "s3://bucket/backup", web_identity(store, "token")
        backup(n, where, env=store.env)
        assert store.server.last_key == "key"
        assert "Whole" in writ("backup", where, "--verify", env={**store.env, **role, "AWS_SHARED_CREDENTIALS_FILE": ""}).stdout
        assert store.server.last_key.startswith("ASIA") and store.server.requests["sts"] == 1
        store.server.keys["own"] = "own-secret", None, float("inf")
        writ("backup", where, "--verify", env={**store.env, **role, "AWS_ACCESS_KEY_ID": "own", "AWS_SECRET_ACCESS_KEY": "own-secret"})
        assert store.server.last_key == "own" and store.server.requests["sts"] == 1


if __name__ == "__main__":
    node.main(sys.modules[__name__])
