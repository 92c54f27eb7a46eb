"""Requests to third-party servers: forward proxies, private authorities and S3 signatures. All servers are on
loopback. The name NAME exists only for the proxy of these tests."""
import base64
import hashlib
import hmac
import http.server
import os
import re
import socket
import ssl
import sys
import threading
import urllib.parse
from typing import Self, TypeVar

from backup.backup_bucket import Handler, Store
from schemas.importing import Source, record
from suites import suite
from support.backups import Place, backup, writ
from support.issuer import Issuer
from support.tls_door import Authority

import node

CASE_DEFAULTS = suite("gate")
NAME = "store.test"
Server = TypeVar("Server", bound=http.server.HTTPServer)


def copy(source: socket.socket, sink: socket.socket) -> None:
    try:
        while data := source.recv(65536):
            sink.sendall(data)
        sink.shutdown(socket.SHUT_WR)
    except OSError:
        pass


class Tunnel(http.server.BaseHTTPRequestHandler):
    server: "Proxy"

    def do_CONNECT(self) -> None:
        self.server.seen.append(self.path)
        allowed = self.headers["Proxy-Authorization"] == "Basic " + base64.b64encode(b"user:p@ss").decode()
        self.send_response(200 if allowed else 407)
        self.end_headers()
        if allowed:
            with socket.create_connection(("127.0.0.1", self.server.target)) as upstream:
                threading.Thread(target=copy, args=(upstream, self.connection), daemon=True).start()
                copy(self.connection, upstream)

    def log_message(self, *_: object) -> None:
        pass


class Proxy(http.server.ThreadingHTTPServer):
    """Connects every tunnel to one port on loopback."""

    def __init__(self, target: int) -> None:
        super().__init__(("127.0.0.1", 0), Tunnel)
        self.target, self.seen = target, []

    def env(self, password: str = "p%40ss") -> dict[str, str]:
        url = f"http://user:{password}@127.0.0.1:{self.server_port}"
        return {"https_proxy": url, "http_proxy": url, "all_proxy": url, "no_proxy": ""}

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


def with_tls(server: Server, certificate: str) -> Server:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    return server


def is_signed(r: Handler, body: bytes, secret: str) -> bool:
    """By Amazon's rules for Signature Version 4 with S3."""
    found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=key/(\S+), ?SignedHeaders=(\S+), ?Signature=(\w+)",
                         r.headers["Authorization"])
    scope, names, date = found[1], found[2].split(";"), r.headers["x-amz-date"]
    required = {"host"} | {h.lower() for h in r.headers if h.lower().startswith(("x-amz-", "content-md5", "content-type"))}
    digest = hashlib.sha256(body).hexdigest()
    if names != sorted(set(names)) or not required <= set(names) or not all(r.headers[h] for h in names):
        return False
    path = urllib.parse.quote(urllib.parse.unquote_to_bytes(r.path), safe="/")
    headers = "".join(f"{h}:{' '.join(r.headers[h].split())}\n" for h in names)
    canonical = "\n".join([r.command, path, "", headers, found[2], digest])
    key = ("AWS4" + secret).encode()
    for part in (date[:8], "us-east-1", "s3", "aws4_request",
                 f"AWS4-HMAC-SHA256\n{date}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
        key = hmac.digest(key, part.encode(), "sha256")
    return r.headers["x-amz-content-sha256"] == digest and key.hex() == found[3]


def test_signed_backup_through_a_proxy() -> None:
    secret, token, sizes = "s/e+c:r%41et=", "to+ken/" * 300 + "==", []

    def check(r: Handler) -> tuple[int, str] | None:
        sizes.append(len(r.body))
        return None if is_signed(r, r.body, secret) and r.headers["x-amz-security-token"] == token else (403, "BadSignature")

    with Place() as place, node.Node("--governance", "off") as n:
        authority = Authority(place.path)
        with with_tls(Store(), authority.issue("store", NAME)) as store, Proxy(store.server_port) as proxy:
            store.before = check
            env = {**store.env, **proxy.env(), "AWS_ENDPOINT_URL_S3": f"https://{NAME}:443", "AWS_REGION": "us-east-1",
                   "AWS_SECRET_ACCESS_KEY": secret, "AWS_SESSION_TOKEN": token, "SSL_CERT_FILE": authority.path}
            where = "s3://bucket/a b/ü+=&?#%41~*//../x"
            n.produce("a", ["x" * 1000] * 3000)
            assert "Warning" not in backup(n, where, env=env).stderr
            assert max(sizes) > 1 << 20 and set(proxy.seen) == {f"{NAME}:443"}, (max(sizes), proxy.seen)
            assert "/bucket/" + urllib.parse.quote(where[12:]) + "/manifest.json" in store.objects, list(store.objects)
            assert "Whole" in writ("backup", where, "--verify", env=env).stdout
            for change, message in (({"AWS_SECRET_ACCESS_KEY": "wrong"}, "BadSignature"),
                                    ({"AWS_SESSION_TOKEN": "a\r\nInjected: b"}, "control character"),
                                    ({"AWS_ENDPOINT_URL_S3": "https://other.test"}, "is not accepted: hostname mismatch")):
                failed = writ("backup", where, "--verify", env={**env, **change}, check=False)
                assert failed.returncode and message in failed.stderr, failed.stderr


def test_authorities_and_loopback() -> None:
    with Place() as place, node.Node("--governance", "off") as n:
        authority, other = Authority(place.path), Authority(place.path, "other")
        source = with_tls(Source({"a": [(7, record("A"), {})]}), authority.issue("127.0.0.1", "localhost"))
        with source, Store() as plain, Proxy(source.server_port) as proxy:
            def run(server: str, trusted: Authority) -> str:
                done = writ("registry", "import", server, "--data", n.data, check=False,
                            env={**proxy.env(), "SSL_CERT_FILE": trusted.path})
                return done.stdout + done.stderr

            url = f"https://localhost:{source.server_port}"
            assert "is not accepted: unable to get local issuer" in run(url, other)
            assert "is not accepted: IP address mismatch" in run(url.replace("localhost", "127.0.0.1"), authority)
            assert "does not speak TLS" in run(f"https://127.0.0.1:{n.me['admin'].rsplit(':', 1)[1]}", authority)
            assert "1 versions of 1 subjects" in run(url, authority)
            backup(n, "s3://bucket/x", env={**plain.env, **proxy.env()})
            assert not proxy.seen
        with open(os.path.join("/proc", str(n.pid()), "maps"), encoding="utf-8") as maps:
            assert "libcurl" not in maps.read()


def test_issuer_through_a_proxy() -> None:
    with Place() as place:
        authority, issuer = Authority(place.path), Issuer("EdDSA")
        with_tls(issuer.server, authority.issue("issuer", NAME))
        issuer.url = f"https://{NAME}"
        settings = {"oauth-issuer": issuer.url, "oauth-audience": "writ", "oauth-jwks-ca": authority.path}
        flags = [word for k, v in settings.items() for word in ("--set", f"{k}={v}")]
        with issuer, Proxy(issuer.server.server_port) as proxy, node.Node(*flags, env={"https_proxy": proxy.env()["https_proxy"],
                                                                                       "no_proxy": ""}) as n:
            node.wait(lambda: "writ_oauth_issuer_reachable 1" in n.http("GET", "/metrics")[1] and len(proxy.seen) >= 2)
            bearer = {"Authorization": "Bearer " + issuer.token("alice")}
            node.wait(lambda: n.http("GET", "/v1/topics", token=False, headers=bearer)[0] != 401)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
