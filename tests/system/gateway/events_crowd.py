"""The memory of many idle streams on one node, and that one record reaches them all."""
import os
import resource
import socket
import ssl
import sys
import tempfile
import urllib.parse

from suites import suite
from support.events_node import EventsNode, connect, request
from support.tls_door import Authority

from node import main

CASE_DEFAULTS = suite("soak")
RECORDS = "/v1/topics/shop.t/records"
STREAMS = int(os.environ.get("WRIT_STREAMS", "10000"))


def read_until(s, text):
    data = b""
    while text not in data:
        piece = s.recv(4096)
        assert piece, data
        data += piece


def measure(n, most_bytes, context=None):
    _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    count = min(STREAMS, (limit - 5000) * 3 // 4)
    place = urllib.parse.urlsplit(n.url())
    n.make_topic("shop.t")

    def open_stream():
        s = socket.create_connection((place.hostname, place.port), timeout=100)
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        s = context.wrap_socket(s, server_hostname=place.hostname) if context else s
        s.sendall(f"GET {RECORDS}?from=latest HTTP/1.1\r\nHost: x\r\nAccept: text/event-stream\r\n\r\n".encode())
        read_until(s, b"event: progress")
        return s

    streams = [open_stream()]
    before = n.private_bytes()
    streams += [open_stream() for _ in range(count)]
    each = (n.private_bytes() - before) // count
    print(f"{count} streams, {each} bytes each")
    assert request(connect(n.url(), context), "POST", RECORDS, '"for all"').status == 200
    for s in streams:
        read_until(s, b"for all")
        s.close()
    assert each <= most_bytes


def test_plaintext() -> None:
    with EventsNode() as n:
        measure(n, 16000)


def test_tls() -> None:
    with tempfile.TemporaryDirectory() as directory:
        ca = Authority(directory)
        own = ca.issue("node", "127.0.0.1")
        with EventsNode("--set", "events-listen=127.0.0.1:0 tls=on anonymous=on",
                        "--set", f"tls-certificate={own}", "--set", f"tls-key={own}") as n:
            measure(n, 48000, ssl.create_default_context(cafile=ca.path))


if __name__ == "__main__":
    main(sys.modules[__name__])
