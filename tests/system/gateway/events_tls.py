"""An events listener with TLS, whose connections the gateway thread encrypts itself."""
import asyncio
import contextlib
import datetime
import hashlib
import json
import os
import pathlib
import random
import socket
import ssl
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from suites import suite
from support.events_node import EventsNode, connect, request
from support.tls_door import Authority

from gateway.events_gateway import RECORDS, once, stream, until_closed
from gateway.events_websocket import open_socket, receive, send
from node import main, wait

OBJECTS = "/v1/topics/shop.files/objects"


@contextlib.contextmanager
def tls_node(ca: Authority, options: str, *more: str) -> Iterator[EventsNode]:
    own = ca.issue("node", "127.0.0.1")
    settings = (f"events-listen=127.0.0.1:0 tls=on {options}", f"tls-certificate={own}", f"tls-key={own}", *more)
    with EventsNode(*(word for setting in settings for word in ("--set", setting))) as n:
        n.make_topic("shop.t")
        yield n


def tcp(n: EventsNode) -> socket.socket:
    """A connection with a small receive buffer."""
    s = socket.socket()
    s.settimeout(100)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
    s.connect(("127.0.0.1", urllib.parse.urlsplit(n.url()).port))
    return s


def strict(n: EventsNode, context: ssl.SSLContext) -> ssl.SSLSocket:
    """Reading fails if the connection ends without a close notification."""
    context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
    return context.wrap_socket(tcp(n), server_hostname="127.0.0.1", suppress_ragged_eofs=False)


def post(value: str, fields: str = "") -> bytes:
    return (f"POST {RECORDS} HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n{fields}"
            f"Content-Length: {len(value)}\r\n\r\n{value}").encode()


def large_bodies(n: EventsNode, context: ssl.SSLContext) -> None:
    n.make_topic("shop.files", value={"format": "json", "schema": {"type": "object"}}, attachments={"max_size": "16MiB"})
    data = random.Random(1).randbytes(12 << 20)
    with contextlib.closing(connect(n.url(), context)) as c:
        stored = request(c, "PUT", OBJECTS, data, {"Content-Type": "application/octet-stream"}).json
        assert stored["sha256"] == hashlib.sha256(data).hexdigest(), stored
        path = f"{OBJECTS}/{stored['reference']}"
        assert request(c, "GET", path).body == data
        for i in range(8):
            reply = request(c, "POST", RECORDS, json.dumps(str(i) * 300000))
            assert reply.status == 200, reply
        page = request(c, "GET", RECORDS + "?from=earliest")
        assert len(page.json["items"]) == 8 and len(page.body) > 8 * 300000
    assert n.metric("writ_tls_received_bytes_total") > len(data) < n.metric("writ_tls_sent_bytes_total")

    before = n.metric("writ_tls_sent_bytes_total")
    with strict(n, context) as slow:  # it holds back its own download and nobody else's
        slow.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n".encode())
        first = slow.recv(100)
        assert once(n.url(), path=path, context=context).body == data
        assert n.metric("writ_tls_sent_bytes_total") - before < len(data) + (4 << 20)
        assert (first + until_closed(slow)).partition(b"\r\n\r\n")[2] == data


def in_one_segment(n: EventsNode, context: ssl.SSLContext, data: bytes, corrupt: bool = False) -> bytes:
    """Sends the client's last handshake message, the data and a close notification together, without a FIN."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    tls = context.wrap_bio(incoming, outgoing, server_hostname="127.0.0.1")
    with tcp(n) as s:
        while True:
            try:
                tls.do_handshake()
                break
            except ssl.SSLWantReadError:
                s.sendall(outgoing.read())
                assert incoming.write(s.recv(65536))
        tls.write(data)
        wire = outgoing.read()
        with contextlib.suppress(ssl.SSLWantReadError):
            tls.unwrap()
        s.sendall(wire[:-1] + bytes([wire[-1] ^ corrupt]) + outgoing.read())
        incoming.write(until_closed(s))
    received = b""
    with contextlib.suppress(ssl.SSLZeroReturnError):
        while piece := tls.read(65536):
            received += piece
    return received


def framing(n: EventsNode, context: ssl.SSLContext) -> None:
    with strict(n, context) as s:
        s.sendall(post("1", "Expect: 100-continue\r\n")[:-1])
        assert s.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n"
        s.sendall(b"1" + post("2" * 40000) * 5 + post("3", "Connection: close\r\n"))
        assert until_closed(s).count(b"HTTP/1.1 200") == 7
    assert in_one_segment(n, context, post("4") + post("5")).count(b"HTTP/1.1 200") == 2
    try:
        raise AssertionError(in_one_segment(n, context, post("6"), corrupt=True))
    except ssl.SSLError as e:
        assert "BAD_RECORD_MAC" in e.reason, e


async def websocket(n: EventsNode, context: ssl.SSLContext) -> None:
    async with open_socket(n, "?receive=false", ssl=context) as sender, open_socket(n, "?from=latest", ssl=context) as reader:
        await receive(reader, "progress")
        assert (await send(sender, send={"value": "w" * 300000}))["status"] == 200
        assert len(json.dumps(await receive(reader, "record"))) > 300000
        await asyncio.wait_for(await reader.ping(), 100)
    assert (sender.close_code, reader.close_code) == (1000, 1000)


def test_transfers() -> None:
    with tempfile.TemporaryDirectory() as directory, tls_node(ca := Authority(directory), "anonymous=on") as n:
        context, older = (ssl.create_default_context(cafile=ca.path) for _ in range(2))
        older.maximum_version = ssl.TLSVersion.TLSv1_2
        large_bodies(n, context)
        framing(n, context)
        framing(n, older)
        asyncio.run(websocket(n, context))
        wait(lambda: n.metric("writ_tls_connections") == 0)

        tasks = pathlib.Path(f"/proc/{n.pid()}/task")  # the handshake thread's low priority is not inherited
        gateway = next(int(t.name) for t in tasks.iterdir() if (t / "comm").read_text() == "writ-gateway\n")
        assert os.getpriority(os.PRIO_PROCESS, gateway) == os.getpriority(os.PRIO_PROCESS, n.pid())


def write_list(ca: Authority, path: pathlib.Path, *revoked: str) -> None:
    now, hour = datetime.datetime.now(datetime.UTC), datetime.timedelta(hours=1)
    made = x509.CertificateRevocationListBuilder().issuer_name(ca.certificate.subject).last_update(now - hour).next_update(now + hour)
    for file in revoked:
        serial = x509.load_pem_x509_certificate(pathlib.Path(file).read_bytes()).serial_number
        made = made.add_revoked_certificate(x509.RevokedCertificateBuilder().serial_number(serial).revocation_date(now - hour).build())
    path.with_suffix(".new").write_bytes(made.sign(ca.key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))
    path.with_suffix(".new").replace(path)


@suite("gate")
def test_revoked_certificate() -> None:
    with tempfile.TemporaryDirectory() as directory:
        ca, crl = Authority(directory), pathlib.Path(directory, "now.crl")
        files = [ca.issue("revoked"), ca.issue("kept")]
        revoked, kept = (ssl.create_default_context(cafile=ca.path) for _ in files)
        revoked.load_cert_chain(files[0])
        kept.load_cert_chain(files[1])
        write_list(ca, crl)
        with tls_node(ca, "certificates=required", f"tls-client-ca={ca.path}", f"tls-client-crl={crl}") as n, \
                strict(n, revoked) as ending, contextlib.closing(stream(n.url(), context=kept)) as staying:
            ending.sendall(f"GET {RECORDS} HTTP/1.1\r\nHost: x\r\nAccept: text/event-stream\r\n\r\n".encode())
            assert ending.recv(12) == b"HTTP/1.1 200"
            write_list(ca, crl, files[0])
            wait(lambda: "their certificates do not count any more" in n.log())
            until_closed(ending)
            assert n.events("POST", RECORDS, "{}", token=n.status["token"], admin=True).status == 200
            assert any(b'"offset":0' in line for line in staying)


if __name__ == "__main__":
    main(sys.modules[__name__])
