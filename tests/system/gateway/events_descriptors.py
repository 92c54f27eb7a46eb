"""Kafka clients and HTTP streams share the file descriptors of a node that has too few for both."""
import contextlib
import socket
import ssl
import struct
import sys
import tempfile
import urllib.parse
from collections.abc import Callable

from capacity.limit_reasons import reached
from suites import suite
from support.events_node import EventsNode
from support.tls_door import Authority

from node import main, wait

LIMITED = {"DEV_CLUSTER_WRAP": "prlimit --nofile=1200:1200"}  # leaves about 700 for clients
API_VERSIONS = struct.pack(">ihhih", 10, 18, 0, 1, -1)
STREAM = b"GET /v1/topics/shop.t/records HTTP/1.1\r\nHost: writ\r\nAccept: text/event-stream\r\n\r\n"


def fill(stack: contextlib.ExitStack, connect: Callable[[], socket.socket], request: bytes) -> int:
    """Opens connections until the node refuses one, and returns how many it serves."""
    for count in range(900):
        try:
            s = stack.enter_context(connect())
            s.sendall(request)
            if s.recv(4096)[:12] in (b"", b"HTTP/1.1 503"):
                return count
        except (ConnectionError, ssl.SSLError):
            return count
    raise AssertionError("no connection was closed")


def check_sharing(n: EventsNode, context: ssl.SSLContext | None = None) -> None:
    events, broker = urllib.parse.urlsplit(n.url()), urllib.parse.urlsplit("//" + n.kafka)

    def http() -> socket.socket:
        s = socket.create_connection(("127.0.0.1", events.port), 120)
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return context.wrap_socket(s, server_hostname="127.0.0.1") if context else s

    def kafka() -> socket.socket:
        return socket.create_connection(("127.0.0.1", broker.port), 120)

    n.make_topic("shop.t")
    with contextlib.ExitStack() as stack:
        assert 480 < fill(stack, http, STREAM) < 560
        assert "ulimit -n" in reached(n, "open files")[0]["do"]
        assert 150 < fill(stack, kafka, API_VERSIONS) < 200
        n.make_topic("shop.more", partitions=50)  # the admin API and the files are not affected
    wait(lambda: n.metric("process_open_fds") < 300 and n.metric("writ_events_streams") == 0)
    with contextlib.ExitStack() as stack:
        assert 440 < fill(stack, kafka, API_VERSIONS) < 560


def test_plaintext() -> None:
    with EventsNode(env=LIMITED) as n:
        check_sharing(n)


@suite("soak")
def test_tls() -> None:
    with tempfile.TemporaryDirectory() as directory:
        ca = Authority(directory)
        own = ca.issue("node", "127.0.0.1")
        with EventsNode("--set", "events-listen=127.0.0.1:0 tls=on anonymous=on", "--set", f"tls-certificate={own}",
                        "--set", f"tls-key={own}", env=LIMITED) as n:
            check_sharing(n, ssl.create_default_context(cafile=ca.path))


if __name__ == "__main__":
    main(sys.modules[__name__])
