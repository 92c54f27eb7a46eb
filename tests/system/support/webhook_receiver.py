"""A receiver of webhooks on loopback, and the documents that lead to it."""
import dataclasses
import email.message
import http.server
import json
import socket
import ssl
import subprocess
import threading
from collections.abc import Callable
from typing import Any

from node import BINARY, Node

POLICY = {"kind": "Policy", "name": "hooks", "prefix": "shop.", "webhooks": {"networks": ["127.0.0.1"]}}
RESPONSE_BODY = b"the receiver's private response"


@dataclasses.dataclass
class Delivery:
    path: str
    headers: email.message.Message
    body: bytes
    status: int = 0

    @property
    def json(self) -> Any:
        return json.loads(self.body)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    server: "Receiver"

    def do_POST(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        delivery = Delivery(self.path, self.headers, self.rfile.read(length))
        if len(delivery.body) < length:
            return
        response = self.server.respond.get(self.path, lambda _: 200)(delivery)
        delivery.status, fields = response if isinstance(response, tuple) else (response, {})
        self.server.deliveries.append(delivery)
        self.send_response(delivery.status)
        for name, value in {**fields, "Content-Length": len(RESPONSE_BODY)}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(RESPONSE_BODY)

    do_GET = do_POST

    def log_message(self, *_: object) -> None:
        pass


class Receiver(http.server.ThreadingHTTPServer):
    """It holds its port from the start, but refuses connections until listen() is called."""
    request_queue_size = 256
    block_on_close = False

    def __init__(self, listening: bool = True) -> None:
        super().__init__(("127.0.0.1", 0), Handler, bind_and_activate=False)
        self.allow_reuse_address = False
        self.server_bind()
        self.deliveries: list[Delivery] = []
        self.respond: dict[str, Callable[[Delivery], Any]] = {}  # by path: a status, or a status and headers
        self.tls: ssl.SSLContext | None = None
        if listening:
            self.listen()

    def listen(self) -> None:
        self.server_activate()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def use_certificate(self, file: str) -> None:
        """New connections use TLS with this certificate and key."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(file)
        self.tls = context

    def finish_request(self, request: socket.socket, address: Any) -> None:
        with self.tls.wrap_socket(request, server_side=True) if self.tls else request as connection:
            super().finish_request(connection, address)

    def handle_error(self, *_: object) -> None:
        pass  # a node was killed in a request, or has rejected the certificate

    def hook(self, name: str, topic: str, **fields: Any) -> dict[str, Any]:
        return {"kind": "Webhook", "name": name, "team": "shop", "topic": topic, "timeout": "2m",
                "url": f"http://127.0.0.1:{self.server_port}/{name}", **fields}

    def of(self, name: str, status: int | None = None) -> list[Delivery]:
        return [d for d in list(self.deliveries) if d.path == "/" + name and status in (None, d.status)]

    def numbers(self, name: str) -> set[int]:
        """The member n of the values that were accepted."""
        return {d.json["n"] for d in self.of(name, 200) if "writ-test" not in d.headers}


def apply(n: Node, *documents: dict[str, Any]) -> Any:
    return n.change("POST", "/v1/apply", {"documents": list(documents)})


def status_of(n: Node, name: str) -> dict[str, Any]:
    return n.http("GET", f"/v1/webhooks/{name}/status")[1]


def produce(n: Node, topic: str, numbers: range | list[int], keys: int = 1000) -> None:
    n.produce(topic, [f'k{i % keys}|{{"n": {i}}}' for i in numbers], "-K", "|", "-X", "enable.idempotence=true")


def writ(n: Node, *words: str, code: int = 0, stdin: str = "") -> str:
    done = subprocess.run([BINARY, *words, "--data", n.data], input=stdin, text=True, capture_output=True, timeout=120, check=False)
    assert done.returncode == code, (words, done.stdout, done.stderr)
    return done.stdout if code == 0 else done.stderr
