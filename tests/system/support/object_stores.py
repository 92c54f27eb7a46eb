"""Object stores for tests of tiered storage, all on loopback and with one interface:

    with SmallStore() as store, node.Node(*store.flags) as n:
        store.server.mode = "hang"      # the faults are listed in small_s3.Server
        store.sizes()                   # {name below the prefix: size}

DirectoryStore and SmallStore need nothing. The others install their servers on first use, and are for the soak."""
import base64
import contextlib
import fcntl
import hashlib
import http.client
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
from pathlib import Path
from typing import Self
from xml.etree import ElementTree

import node
from support import small_s3
from support.ports import free_port, free_ports

INSTALLED = Path(os.environ.get("WRIT_STORE_TOOLS") or Path(node.ROOT, "build", "object-stores"))
BUCKET, PREFIX = "bucket", "tier"


class Store(contextlib.ExitStack):
    """`settings` are a node's. Subclasses have sizes(), read(name), write(name, data) and delete(name)."""
    settings: dict[str, str]

    def __enter__(self) -> Self:
        self.base = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="writ-store-", ignore_cleanup_errors=True)))
        try:
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def start(self) -> None:
        raise NotImplementedError

    @property
    def flags(self) -> list[str]:
        """For deploy/dev-cluster."""
        return [word for key, value in self.settings.items() for word in ("--set", f"{key}={value}")]


class DirectoryStore(Store):
    def start(self) -> None:
        self.path = self.base / PREFIX
        self.path.mkdir()
        self.settings = {"tier-store": str(self.path)}

    def sizes(self) -> dict[str, int]:
        found = {}
        for directory, inner, files in os.walk(self.path):
            inner[:] = [name for name in inner if not name.startswith(".")]
            for path in (Path(directory, name) for name in files):
                with contextlib.suppress(FileNotFoundError):
                    found[str(path.relative_to(self.path))] = path.stat().st_size
        return found

    def read(self, name: str) -> bytes:
        return (self.path / name).read_bytes()

    def write(self, name: str, data: bytes) -> None:
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.base / "new").write_bytes(data)
        (self.base / "new").replace(self.path / name)

    def delete(self, name: str) -> None:
        (self.path / name).unlink()


class BucketStore(Store):
    """Has its own client, so that tests do not read the bucket through Writ."""
    port, region, key, secret = 0, "us-east-1", "key", "secret"

    def configure(self) -> None:
        self.endpoint, self.credentials = f"http://127.0.0.1:{self.port}", self.base / "credentials"
        self.write_credentials(self.key, self.secret)
        self.settings = {"tier-store": f"s3://{BUCKET}/{PREFIX}", "tier-endpoint": self.endpoint, "tier-region": self.region,
                         "tier-credentials-file": str(self.credentials)}
        # For writ backup.
        self.env = {"AWS_ENDPOINT_URL": self.endpoint, "AWS_REGION": self.region, "AWS_SHARED_CREDENTIALS_FILE": str(self.credentials)}

    def write_credentials(self, key: str, secret: str) -> None:
        (self.base / "new").write_text(f"[default]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\n")
        (self.base / "new").replace(self.credentials)

    def headers(self, method: str, target: str, body: bytes = b"", service: str = "s3") -> dict[str, str]:
        """Of a signed request."""
        date, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
        kind = "application/octet-stream" if service == "s3" else "application/x-www-form-urlencoded"
        headers = {"content-type": kind, "host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": digest, "x-amz-date": date}
        scope = f"{date[:8]}/{self.region}/{service}/aws4_request"
        signature = small_s3.signature(method, target, headers.items(), digest, date, scope, self.secret)
        return {**headers, "authorization": f"AWS4-HMAC-SHA256 Credential={self.key}/{scope}, "
                                            f"SignedHeaders={';'.join(headers)}, Signature={signature}"}

    def call(self, method: str, target: str, body: bytes = b"", service: str = "s3") -> bytes:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, target, body, self.headers(method, target, body, service))
            response = connection.getresponse()
            content = response.read()
        if response.status // 100 != 2:
            raise OSError(f"{method} {target}: {response.status} {content[:500]!r}")
        return content

    def sizes(self) -> dict[str, int]:
        found, query = {}, {"list-type": "2", "prefix": PREFIX + "/"}
        for _ in range(10000):
            page = ElementTree.fromstring(self.call("GET", f"/{BUCKET}?{urllib.parse.urlencode(sorted(query.items()))}"))
            found |= {e.findtext("{*}Key")[len(PREFIX) + 1:]: int(e.findtext("{*}Size")) for e in page.findall("{*}Contents")}
            if page.findtext("{*}IsTruncated") != "true":
                return {name: size for name, size in found.items() if name and not name.endswith("/")}
            query["continuation-token"] = page.findtext("{*}NextContinuationToken")
        raise AssertionError("the listing does not end")

    def read(self, name: str) -> bytes:
        return self.call("GET", urllib.parse.quote(f"/{BUCKET}/{PREFIX}/{name}"))

    def write(self, name: str, data: bytes) -> None:
        self.call("PUT", urllib.parse.quote(f"/{BUCKET}/{PREFIX}/{name}"), data)

    def delete(self, name: str) -> None:
        self.call("DELETE", urllib.parse.quote(f"/{BUCKET}/{PREFIX}/{name}"))

    def spawn(self, *command: object, **env: str) -> None:
        self.log = self.base / "server.log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen([str(word) for word in command], stdout=log, stderr=log, cwd=self.base, env={**os.environ, **env})
        self.callback(self.process.wait)
        self.callback(self.process.kill)

    def await_server(self, ready: object) -> None:
        node.wait(lambda: self.process.poll() is not None or ready(), 180, self.log.read_text)
        assert self.process.poll() is None, self.log.read_text()[-3000:]


class SmallStore(BucketStore):
    """Runs on threads of this process. Its four methods work during faults too, and are not counted as requests."""

    def start(self) -> None:
        (self.base / "objects").mkdir()
        self.server = self.enter_context(small_s3.Server(str(self.base / "objects"), BUCKET))
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()
        self.callback(self.server.shutdown)
        self.callback(setattr, self.server, "ended", True)
        self.port = self.server.server_port
        self.configure()

    def sizes(self) -> dict[str, int]:
        return {key[len(PREFIX) + 1:]: size for key, size in self.server.sizes().items() if key.startswith(PREFIX + "/")}

    def read(self, name: str) -> bytes:
        with self.server.open(f"{PREFIX}/{name}") as file:
            return file.read()

    def write(self, name: str, data: bytes) -> None:
        self.server.store(f"{PREFIX}/{name}", data)

    def delete(self, name: str) -> None:
        self.server.store(f"{PREFIX}/{name}", None)


class MotoStore(BucketStore):
    """moto from PyPI. It verifies signatures after the three calls that create a user."""

    def iam(self, action: str, **parameters: str) -> ElementTree.Element:
        form = urllib.parse.urlencode({"Action": action, "Version": "2010-05-08", "UserName": "writ", **parameters})
        return ElementTree.fromstring(self.call("POST", "/", form.encode(), "iam"))

    def start(self) -> None:
        subprocess.run([Path(node.ROOT, "tests/lib/venv"), INSTALLED / "moto", "moto[server]==5.2.7"], check=True)
        self.port = free_port()
        self.spawn(INSTALLED / "moto/bin/python", "-m", "moto.server", "-H", "127.0.0.1", "-p", self.port, INITIAL_NO_AUTH_ACTION_COUNT="3")
        self.await_server(lambda: socket.create_connection(("127.0.0.1", self.port)).close() is None)
        self.iam("CreateUser")
        policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}
        self.iam("PutUserPolicy", PolicyName="all", PolicyDocument=json.dumps(policy))
        made = self.iam("CreateAccessKey")
        self.key, self.secret = made.findtext(".//{*}AccessKeyId"), made.findtext(".//{*}SecretAccessKey")
        self.call("PUT", f"/{BUCKET}")
        self.configure()


def install(name: str, package: str, program: str) -> Path:
    """From conda-forge. Without micromamba, the test is skipped."""
    INSTALLED.mkdir(parents=True, exist_ok=True)
    path = INSTALLED / name / "bin" / program
    with (INSTALLED / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not path.exists() and not shutil.which("micromamba"):
            print(f"skipped: {name} needs micromamba")
            sys.exit(77)
        if not path.exists():
            subprocess.run(["micromamba", "create", "-q", "-y", "-p", INSTALLED / name, "-c", "conda-forge", package], check=True)
    return path


class MinioStore(BucketStore):
    """It also serves the host bucket.localhost, and has the KMS key "writ"."""
    secret = "long-secret"

    def start(self) -> None:
        program, self.port = install("minio", "minio-server=2025.01.20.14.49.07", "minio"), free_port()
        self.spawn(program, "server", "--address", f"127.0.0.1:{self.port}", "--certs-dir", self.base / "certs", self.base / "objects",
                   MINIO_ROOT_USER=self.key, MINIO_ROOT_PASSWORD=self.secret, MINIO_UPDATE="off", MINIO_BROWSER="off", MINIO_CI_CD="on",
                   MINIO_DOMAIN="localhost", MINIO_KMS_SECRET_KEY="writ:" + base64.b64encode(os.urandom(32)).decode())
        self.await_server(lambda: self.call("PUT", f"/{BUCKET}") is not None)
        self.configure()


class RcloneStore(BucketStore):
    """rclone serve s3, on a local directory."""

    def start(self) -> None:
        program, self.port = install("rclone", "rclone=1.73.3", "rclone"), free_port()
        (self.base / "objects" / BUCKET).mkdir(parents=True)
        self.spawn(program, "serve", "s3", "--config", "", "--addr", f"127.0.0.1:{self.port}", "--auth-key", f"{self.key},{self.secret}",
                   "--vfs-cache-mode", "off", self.base / "objects")
        self.await_server(lambda: self.call("GET", "/") is not None)
        self.configure()


class SeaweedStore(BucketStore):
    def start(self) -> None:
        program, ports = install("seaweedfs", "seaweedfs=4.18", "weed"), iter(free_ports(8))
        user = {"name": "writ", "credentials": [{"accessKey": self.key, "secretKey": self.secret}],
                "actions": ["Admin", "Read", "Write", "List"]}
        (self.base / "s3.json").write_text(json.dumps({"identities": [user]}))
        listeners = {f"-{part}.port{kind}": next(ports) for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")}
        self.port = listeners["-s3.port"]
        self.spawn(program, "server", f"-dir={self.base}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
                   "-master.volumeSizeLimitMB=1024", "-volume.max=64", "-s3", f"-s3.config={self.base}/s3.json", "-s3.port.iceberg=0",
                   f"-filer.localSocket={self.base}/filer.sock", f"-s3.localSocket={self.base}/s3.sock",
                   *(f"{flag}={port}" for flag, port in listeners.items()))
        self.await_server(lambda: self.call("PUT", f"/{BUCKET}") is not None)
        self.await_server(lambda: self.write("first", b"1" * 1000) is None)  # until a volume exists
        self.delete("first")
        self.configure()
