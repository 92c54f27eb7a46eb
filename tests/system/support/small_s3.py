"""A small S3 and STS server for tests, with faults. It follows Amazon's API reference, and is strict where
stores differ: it verifies signatures, and hides a missing object from those who may not list."""
import base64
import collections
import contextlib
import hashlib
import hmac
import http.server
import os
import re
import socket
import ssl
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterable
from typing import BinaryIO
from xml.sax.saxutils import escape

RIGHTS = {"GET": "get", "PUT": "put", "DELETE": "delete"}


def encode(text: str, safe: str = "") -> str:
    return urllib.parse.quote(urllib.parse.unquote_to_bytes(text), safe=safe)


def signature(method: str, target: str, headers: Iterable[tuple[str, str]], digest: str, date: str, scope: str, secret: str) -> str:
    """Signature Version 4. The headers are those that are signed, sorted and in lower case."""
    path, _, query = target.partition("?")
    parameters = sorted((encode(name), encode(value)) for name, _, value in (p.partition("=") for p in query.split("&") if p))
    headers = list(headers)
    canonical = "\n".join([method, encode(path, "/"), "&".join(f"{name}={value}" for name, value in parameters),
                           "".join(f"{name}:{' '.join(value.split())}\n" for name, value in headers),
                           ";".join(name for name, _ in headers), digest])
    key = ("AWS4" + secret).encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{date}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


class RejectionError(Exception):
    """The arguments are the status, the code and optionally the message."""


class Server(http.server.ThreadingHTTPServer):
    """One bucket, whose objects are files in `directory`. The attributes below may be changed at any time."""
    request_queue_size = 512

    def __init__(self, directory: str, bucket: str = "bucket", region: str = "us-east-1") -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.directory, self.bucket, self.region = directory, bucket, region
        # "down": connections are closed at once. "hang": requests get no response until the mode changes.
        # "throttle": 503 SlowDown. "full": uploads fail with 507.
        self.mode = "up"
        self.denied: set[str] = set()  # of "get", "put", "delete" and "list"
        self.delay = 0.0  # seconds before each response
        self.bytes_per_s: float | None = None  # of a link that all downloads share
        self.link_free_at = 0.0
        self.checks_payload = True  # a benchmark can save the processor time
        self.honours_range, self.needs_md5, self.page_keys = True, False, 1000
        self.sorts_keys = True  # otherwise it lists by age, as rclone does
        # The ETag of an upload. "md5"; "kms": another one, as with a KMS key; "opaque": another one; "none".
        self.etags = "md5"
        self.domain: str | None = None  # if set, the bucket is named by the host BUCKET.DOMAIN, and not by the path
        self.drops: Callable[[str], bool] = lambda key: False  # confirms such an upload, and does not store it
        self.page: Callable[[Handler], str | None] = lambda request: None  # a proxy responds with this, and status 200
        self.before: Callable[[Handler], None] = lambda request: None  # may raise RejectionError
        self.keys: dict[str, tuple[str, str | None, float]] = {"key": ("secret", None, float("inf"))}  # secret, token, expiry
        self.web_tokens: set[str] = set()  # that STS accepts
        self.session_s, self.sts_fails = 3600.0, False
        self.requests: collections.Counter[str] = collections.Counter()  # by right, and "sts" and "connection"
        self.bytes: collections.Counter[str] = collections.Counter()  # "get" and "put"
        self.last_key = ""  # the access key of the last request
        self.files: dict[str, tuple[str, int]] = {}  # key: the file and its size
        self.lock, self.ended = threading.Lock(), False
        self.tls: ssl.SSLContext | None = None

    def use_tls(self, certificate: str) -> None:
        """For new connections. The file has the key too."""
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate)

    def handle_error(self, request: object, client_address: object) -> None:
        """A client that has given up or was killed."""

    def count(self, what: str, size: int = 0) -> None:
        with self.lock:
            self.requests[what] += 1
            self.bytes[what] += size

    def await_link(self, size: int) -> None:
        if self.bytes_per_s:
            with self.lock:
                self.link_free_at = sent_at = max(self.link_free_at, time.monotonic()) + size / self.bytes_per_s
            time.sleep(max(0.0, sent_at - time.monotonic()))

    def store(self, key: str, body: bytes | None) -> None:
        """None deletes."""
        path = os.path.join(self.directory, os.urandom(8).hex())
        if body is not None:
            with open(path, "wb") as f:
                f.write(body)
        with self.lock:
            old = self.files.pop(key, None)
            if body is not None:
                self.files[key] = path, len(body)
        if old:
            os.unlink(old[0])

    def open(self, key: str) -> BinaryIO | None:
        with self.lock:
            return open(self.files[key][0], "rb") if key in self.files else None

    def sizes(self) -> dict[str, int]:
        with self.lock:
            return {key: size for key, (_, size) in self.files.items()}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
    server: Server

    def setup(self) -> None:
        if self.server.tls:
            self.request = self.server.tls.wrap_socket(self.request, server_side=True)
        super().setup()
        self.server.count("connection")

    def log_message(self, *_: object) -> None:
        pass

    def respond(self, status: int, body: str = "", size: int | None = None, **headers: str) -> None:
        self.send_response(status)
        if status != 204:
            self.send_header("Content-Length", str(len(body.encode()) if size is None else size))
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body.encode())

    def authenticate(self) -> None:
        found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\S+), ?SignedHeaders=(\S+), ?Signature=(\w+)",
                             self.headers["Authorization"] or "")
        if not found:
            raise RejectionError(403, "AccessDenied")
        key, scope, names, date = found[1], found[2], found[3].split(";"), self.headers["x-amz-date"]
        if key not in self.server.keys:
            raise RejectionError(403, "InvalidAccessKeyId")
        secret, token, expiry = self.server.keys[key]
        if scope != f"{date[:8]}/{self.server.region}/s3/aws4_request":
            raise RejectionError(400, "AuthorizationHeaderMalformed")
        required = {"host"} | {h.lower() for h in self.headers if h.lower().startswith(("x-amz-", "content-md5", "content-type"))}
        digest = self.headers["x-amz-content-sha256"]
        if (names != sorted(set(names)) or not required <= set(names) or not all(self.headers[h] for h in names)
                or found[4] != signature(self.command, self.path, ((h, self.headers[h]) for h in names), digest, date, scope, secret)):
            raise RejectionError(403, "SignatureDoesNotMatch")
        if self.headers["x-amz-security-token"] != token:
            raise RejectionError(400, "InvalidToken")
        if time.time() > expiry:
            raise RejectionError(400, "ExpiredToken")
        if self.server.checks_payload and digest != hashlib.sha256(self.body).hexdigest():
            raise RejectionError(400, "XAmzContentSHA256Mismatch")
        self.server.last_key = key

    def assume_role(self) -> None:
        server, form = self.server, dict(urllib.parse.parse_qsl(self.body.decode()))
        server.count("sts")
        if server.sts_fails:
            raise RejectionError(500, "InternalFailure")
        if (form.get("Action"), form.get("Version")) != ("AssumeRoleWithWebIdentity", "2011-06-15") or not (
                form.get("RoleArn", "").startswith("arn:") and re.fullmatch(r"[\w+=,.@-]{2,64}", form.get("RoleSessionName", ""))):
            raise RejectionError(400, "ValidationError")
        if form.get("WebIdentityToken") not in server.web_tokens:
            raise RejectionError(400, "InvalidIdentityToken")
        key, secret, token = "ASIA" + os.urandom(8).hex(), *(base64.b64encode(os.urandom(n)).decode() for n in (30, 700))
        expiry = int(time.time() + server.session_s)
        server.keys[key] = secret, token, expiry
        self.respond(200, f"""<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
            <AssumeRoleWithWebIdentityResult><Credentials><SessionToken>{token}</SessionToken>
            <SecretAccessKey>{secret}</SecretAccessKey><AccessKeyId>{key}</AccessKeyId>
            <Expiration>{time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(expiry))}</Expiration>
            </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""")

    def get(self, key: str) -> None:
        if not (file := self.server.open(key)):
            self.server.count("get")
            raise RejectionError(403, "AccessDenied") if "list" in self.server.denied else RejectionError(404, "NoSuchKey")
        with file:
            first, size = 0, os.fstat(file.fileno()).st_size
            wanted = self.server.honours_range and re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers["Range"] or "")
            fields = {"ETag": f'"{os.path.basename(file.name)}"'} if self.server.etags != "none" else {}
            if not wanted:
                self.respond(200, "", size, **fields)
            elif (first := int(wanted[1])) >= size:
                raise RejectionError(416, "InvalidRange")
            else:
                last, whole = min(int(wanted[2]), size - 1), size
                size = last + 1 - first
                self.respond(206, "", size, Content_Range=f"bytes {first}-{last}/{whole}", **fields)
            self.server.count("get", size)
            self.server.await_link(size)
            if size:
                self.connection.sendfile(file, first, size)

    def put(self, key: str) -> None:
        if self.server.mode == "full":
            raise RejectionError(507, "XMinioStorageFull")
        if md5 := self.headers["Content-MD5"]:
            if base64.b64decode(md5) != hashlib.md5(self.body, usedforsecurity=False).digest():
                raise RejectionError(400, "BadDigest")
        elif self.server.needs_md5:
            raise RejectionError(400, "InvalidRequest", "Object lock requires the header Content-MD5")
        if not self.server.drops(key):
            self.server.store(key, self.body)
        self.server.count("put", len(self.body))
        tag = hashlib.md5(self.body, usedforsecurity=False).hexdigest() if self.server.etags == "md5" else os.urandom(16).hex()
        fields = {"ETag": f'"{tag}"'} if self.server.etags != "none" else {}
        if self.server.etags == "kms":
            fields["x_amz_server_side_encryption"] = "aws:kms"
        self.respond(200, "", None, **fields)

    def listing(self, query: dict[str, str]) -> None:
        if query.get("list-type") != "2":
            raise RejectionError(501, "NotImplemented")
        after = base64.b64decode(query["continuation-token"]).decode() if "continuation-token" in query else query.get("start-after", "")
        sizes, most = self.server.sizes(), min(int(query.get("max-keys", "1000")), self.server.page_keys)
        keys = [k for k in sizes if k.startswith(query.get("prefix", ""))]
        if self.server.sorts_keys:
            keys = sorted(k for k in keys if k > after)
        elif after in keys:
            keys = keys[keys.index(after) + 1:]
        token = f"<NextContinuationToken>{base64.b64encode(keys[most - 1].encode()).decode()}</NextContinuationToken>" if keys[most:] else ""
        self.server.count("list")
        self.respond(200, '<?xml version="1.0" encoding="UTF-8"?>\n<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">'
                     f"{token}<KeyCount>{len(keys[:most])}</KeyCount><IsTruncated>{'true' if token else 'false'}</IsTruncated>"
                     + "".join(f"<Contents><Key>{escape(k)}</Key><Size>{sizes[k]}</Size></Contents>" for k in keys[:most])
                     + "</ListBucketResult>")

    def carry_out(self) -> None:
        path, _, query = self.path.partition("?")
        bucket, _, key = urllib.parse.unquote(path)[1:].partition("/")
        if self.server.domain:
            bucket, key = self.headers["Host"].partition("." + self.server.domain)[0], urllib.parse.unquote(path)[1:]
        if (page := self.server.page(self)) is not None:
            self.respond(200, page)
            return
        self.server.before(self)
        self.authenticate()
        if self.server.mode == "throttle":
            raise RejectionError(503, "SlowDown")
        if bucket != self.server.bucket:
            raise RejectionError(404, "NoSuchBucket")
        right = RIGHTS[self.command] if key else "list"
        if right in self.server.denied:
            raise RejectionError(403, "AccessDenied")
        if right == "list":
            self.listing(dict(urllib.parse.parse_qsl(query)))
        elif right == "delete":
            self.server.store(key, None)
            self.server.count("delete")
            self.respond(204)
        else:
            (self.get if right == "get" else self.put)(key)

    def serve(self) -> None:
        server, size = self.server, int(self.headers.get("Content-Length", 0))
        self.body = self.rfile.read(size) if server.mode != "down" else b""
        while server.mode == "hang" and not server.ended:
            time.sleep(0.05)
        if server.mode == "down" or server.ended or len(self.body) < size:
            self.close_connection = True
            with contextlib.suppress(OSError):
                self.connection.shutdown(socket.SHUT_RDWR)
            return
        time.sleep(server.delay)
        try:
            (self.assume_role if self.command == "POST" else self.carry_out)()
        except RejectionError as e:
            status, code, message = (*e.args, "test")[:3]
            self.respond(status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>", x_amz_bucket_region=server.region)

    do_GET = do_PUT = do_DELETE = do_POST = serve
