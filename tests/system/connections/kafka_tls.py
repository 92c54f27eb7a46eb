"""Kafka connections with TLS, which the data thread or a network thread encrypts itself."""
import contextlib
import os
import pathlib
import random
import signal
import socket
import ssl
import struct
import sys
import tempfile
from collections.abc import Iterator

from gateway.events_gateway import until_closed
from gateway.events_tls import write_list
from suites import suite
from support.events_node import EventsNode
from support.raw_client import PRODUCE, Client, batch, one_partition, produce_request
from support.tls_door import Authority

from node import main, wait

FETCH, API_VERSIONS = 1, 18


def frame(key: int, version: int, body: bytes = b"") -> bytes:
    return struct.pack(">ihhih", len(body) + 10, key, version, 7, -1) + body


def exactly(s: socket.socket, size: int) -> bytes:
    data = bytearray()
    while len(data) < size:
        piece = s.recv(min(size - len(data), 65536))
        assert piece, "the connection was closed"
        data += piece
    return bytes(data)


def response(s: socket.socket) -> bytes:
    return exactly(s, struct.unpack(">i", exactly(s, 4))[0])[4:]


def is_served(s: socket.socket) -> bool:
    s.sendall(frame(API_VERSIONS, 0))
    return response(s)[:2] == b"\0\0"


@contextlib.contextmanager
def tls_node(ca: Authority, cores: int, *more: str) -> Iterator[EventsNode]:
    own = ca.issue("node", "127.0.0.1")
    settings = ("listener=apps=127.0.0.1:0 tls=on certificates=optional", f"tls-certificate={own}", f"tls-key={own}",
                f"tls-client-ca={ca.path}", f"cores={cores}", *more)
    with EventsNode(*(word for setting in settings for word in ("--set", setting))) as n:
        yield n


def context_of(ca: Authority, certificate: str = "") -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=ca.path)
    context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
    if certificate:
        context.load_cert_chain(certificate)
    return context


def tcp(n: EventsNode) -> socket.socket:
    """A connection with a small receive buffer."""
    s = socket.socket()
    s.settimeout(100)
    s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    s.connect(("127.0.0.1", int(n.http("GET", "/v1/status")[1]["listeners"][0]["address"].split(":")[1])))
    return s


def dial(n: EventsNode, context: ssl.SSLContext) -> ssl.SSLSocket:
    """Reading fails if the connection ends without a close notification."""
    return context.wrap_socket(tcp(n), server_hostname="127.0.0.1", suppress_ragged_eofs=False)


def check_transfers(n: EventsNode, context: ssl.SSLContext, topic: str) -> None:
    """Requests end anywhere in TLS records, and the responses are larger than the socket's buffers."""
    n.make_topic(topic, partitions=1, value={"format": "bytes"})
    with Client(n) as plain:
        plain.produce(topic, 0, [(None, b"first")])
    chance = random.Random(1)
    values = [chance.randbytes(size + chance.randrange(200)) for size in [16, 4000, 16200, 65400, 200000] * 5]
    requests = b"".join(frame(PRODUCE, 3, produce_request(None, topic, 0, batch([(None, v)]))) for v in values)
    offsets, fetch = range(1, len(values) + 1), struct.pack(">iiiib", -1, 60000, 1, 1 << 20, 0)
    with dial(n, context) as s:
        s.sendall(requests)
        assert [struct.unpack_from(">hq", response(s), -22) for _ in offsets] == [(0, offset) for offset in offsets]
        s.sendall(b"".join(frame(FETCH, 4, fetch + one_partition(topic, 0, struct.pack(">qi", offset, 1 << 20))) for offset in offsets))
        with dial(n, context) as other:
            assert is_served(other)
        assert all(value in response(s) for value in values)
        assert is_served(s)
    assert n.metric("writ_tls_received_bytes_total") > sum(map(len, values)) < n.metric("writ_tls_sent_bytes_total")


def check_ends(n: EventsNode, context: ssl.SSLContext) -> None:
    with dial(n, context) as s:  # a close notification without a FIN
        assert is_served(s)
        assert s.unwrap().recv(1) == b""
    with dial(n, context) as s:
        s.sendall(struct.pack(">i", 1))  # too short for a request
        assert until_closed(s) == b""
    with dial(n, context) as s:
        assert is_served(s)
        socket.socket.sendall(s, b"\x17\x03\x03\x00\x40" + bytes(64))
        try:
            raise AssertionError(s.recv(1))
        except ssl.SSLError as e:
            assert "BAD_RECORD_MAC" in e.reason, e


def check_descriptors(n: EventsNode, context: ssl.SSLContext) -> None:
    before = n.metric("process_open_fds")
    with contextlib.ExitStack() as stack:
        assert all(is_served(stack.enter_context(dial(n, context))) for _ in range(40))
        wait(lambda: n.metric("process_open_fds") < before + 80)


def check_connections(cores: int) -> None:
    with tempfile.TemporaryDirectory() as directory, tls_node(ca := Authority(directory), cores) as n:
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            context = context_of(ca)
            context.maximum_version = version
            check_transfers(n, context, f"shop.v{version.value}")
            check_ends(n, context)
        check_descriptors(n, context)
        wait(lambda: n.metric("writ_tls_connections") == 0)
        with dial(n, context) as s:
            assert is_served(s)
            os.kill(n.pid(), signal.SIGTERM)
            assert until_closed(s) == b""


def test_data_thread() -> None:
    check_connections(cores=1)


def test_tiny_records_take_turns() -> None:
    with tempfile.TemporaryDirectory() as directory, tls_node(ca := Authority(directory), 1) as n, dial(n, context_of(ca)) as s:
        n.make_topic("shop.tiny", partitions=1, value={"format": "bytes"})
        with Client(n) as plain:
            plain.produce("shop.tiny", 0, [(None, b"first")])
        before = n.metric("writ_requests_heavy_total")
        request = frame(PRODUCE, 3, produce_request(None, "shop.tiny", 0, batch([(None, bytes(30000))])))
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        for byte in request:
            s.send(bytes([byte]))
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)
        assert struct.unpack_from(">hq", response(s), -22) == (0, 1)
        wait(lambda: n.metric("writ_requests_heavy_total") >= before + 3)


def test_network_threads() -> None:
    check_connections(cores=4)


@suite("gate")
def test_lifetime() -> None:
    with tempfile.TemporaryDirectory() as directory, tls_node(ca := Authority(directory), 1, "login-lifetime=3s") as n, \
            dial(n, context_of(ca)) as anonymous:
        assert is_served(anonymous)
        with dial(n, context_of(ca, ca.issue("ending"))) as ending:
            ending.sendall(frame(API_VERSIONS, 0))
            with contextlib.suppress(ConnectionResetError):  # if it expired before the request was read
                until_closed(ending)
        assert is_served(anonymous)


@suite("gate")
def test_revoked_certificate() -> None:
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        ca, crl = Authority(directory), pathlib.Path(directory, "now.crl")
        revoked, kept = ca.issue("revoked"), ca.issue("kept")
        write_list(ca, crl)
        n = stack.enter_context(tls_node(ca, 4, f"tls-client-crl={crl}"))
        clients = []
        for certificate in [kept, revoked] * 30:
            clients.append(stack.enter_context(dial(n, context_of(ca, certificate))))
            assert is_served(clients[-1])
        write_list(ca, crl, revoked)
        assert all(until_closed(s) == b"" for s in clients[1::2])
        assert all(is_served(s) for s in clients[::2])
        wait(lambda: "their certificates do not count any more" in n.log())


if __name__ == "__main__":
    main(sys.modules[__name__])
