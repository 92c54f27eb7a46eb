"""An OpenID Connect issuer on loopback, for tests: keys that rotate, tokens, and the endpoint at which
clients get them."""
import base64
import contextlib
import http.server
import json
import threading
import time
import urllib.parse
from typing import Any, Self

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa, utils
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def number(value: int, size: int = 0) -> str:
    return encode(value.to_bytes(size or (value.bit_length() + 7) // 8, "big"))


class Key:
    """One signing key of RS256, ES256 or EdDSA."""

    def __init__(self, kid: str, algorithm: str) -> None:
        self.kid, self.algorithm = kid, algorithm
        self.private: Any = {"RS256": lambda: rsa.generate_private_key(65537, 2048),
                             "ES256": lambda: ec.generate_private_key(ec.SECP256R1()),
                             "EdDSA": ed25519.Ed25519PrivateKey.generate}[algorithm]()

    def public(self) -> dict[str, str]:
        jwk = {"kid": self.kid, "alg": self.algorithm, "use": "sig"}
        public = self.private.public_key()
        if self.algorithm == "EdDSA":
            return jwk | {"kty": "OKP", "crv": "Ed25519", "x": encode(public.public_bytes(Encoding.Raw, PublicFormat.Raw))}
        numbers = public.public_numbers()
        if self.algorithm == "RS256":
            return jwk | {"kty": "RSA", "n": number(numbers.n), "e": number(numbers.e)}
        return jwk | {"kty": "EC", "crv": "P-256", "x": number(numbers.x, 32), "y": number(numbers.y, 32)}

    def sign(self, text: bytes) -> bytes:
        if self.algorithm == "EdDSA":
            return self.private.sign(text)
        if self.algorithm == "RS256":
            return self.private.sign(text, padding.PKCS1v15(), hashes.SHA256())
        r, s = utils.decode_dss_signature(self.private.sign(text, ec.ECDSA(hashes.SHA256())))
        return r.to_bytes(32, "big") + s.to_bytes(32, "big")


class Issuer:
    """with Issuer() as i: i.url, i.token("alice"). Clients with the secret "secret" get tokens of their
    own name at i.url + "/token"."""

    def __init__(self, algorithm: str = "RS256", lifetime_s: int = 300) -> None:
        self.lifetime_s, self.given = lifetime_s, 0
        self.keys = [Key("k1", algorithm)]
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.answer(outer.get(self.path))

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                self.answer(outer.post(self.path, body, self.headers.get("Authorization", "")))

            def answer(self, value: dict[str, Any] | None) -> None:
                text = json.dumps(value or {"error": "invalid_client"}).encode()
                self.send_response(200 if value else 401)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                with contextlib.suppress(BrokenPipeError):  # who asked has given up
                    self.wfile.write(text)

            def log_message(self, *_: object) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}"

    def __enter__(self) -> Self:
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()

    def get(self, path: str) -> dict[str, Any] | None:
        if path == "/.well-known/openid-configuration":
            return {"issuer": self.url, "jwks_uri": self.url + "/keys", "token_endpoint": self.url + "/token"}
        return {"keys": [k.public() for k in self.keys]} if path == "/keys" else None

    def post(self, path: str, body: str, authorization: str) -> dict[str, Any] | None:
        """The client credentials grant (RFC 6749, 4.4)."""
        form = dict(urllib.parse.parse_qsl(body))
        name, secret = form.get("client_id", ""), form.get("client_secret", "")
        if authorization.startswith("Basic "):
            name, _, secret = base64.b64decode(authorization[6:]).decode().partition(":")
        if path != "/token" or form.get("grant_type") != "client_credentials" or secret != "secret":
            return None
        self.given += 1
        return {"access_token": self.token(name), "token_type": "Bearer", "expires_in": self.lifetime_s}

    def token(self, name: str, /, **claims: Any) -> str:
        now = int(time.time())
        key = self.keys[-1]
        said = {"iss": self.url, "aud": "writ", "sub": name, "iat": now, "exp": now + self.lifetime_s} | claims
        text = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": key.algorithm, "kid": key.kid}, said))
        return text + "." + encode(key.sign(text.encode()))

    def rotate(self, algorithm: str) -> None:
        """A new key; the old one is not published any more."""
        self.keys = [Key(f"{algorithm}-{time.monotonic_ns()}", algorithm)]

    def settings(self) -> list[str]:
        return ["--oauth-issuer", self.url, "--oauth-audience", "writ"]
