"""One principal leaks connections. Other principals, probes and writ status still get through, from the same address."""
import base64
import contextlib
import socket
import ssl
import struct
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator

from access.revocation import writ
from suites import suite
from support.events_node import EventsNode, connect
from support.raw_client import text
from support.tls_door import Authority

from capacity.limit_reasons import events
from node import main, wait

PASSWORD, LEAKED = "words of a user", 130
LIMITED = "prlimit --nofile=1200:1200"  # the admin listener gets 75 connections
RECORDS = "/v1/topics/shop.t/records"


class Scene:
    def __init__(self, n: EventsNode, context: ssl.SSLContext | None, stack: contextlib.ExitStack) -> None:
        self.n, self.context, self.stack = n, context, stack
        self.admin, self.events = (("https://" if context else "http://") + url.split("//")[1] for url in (n.url(admin=True), n.url()))
        self.kafka = "//" + n.http("GET", "/v1/status")[1]["listeners"][0]["address"]

    def dial(self, url: str, greets: bool = True) -> socket.socket:
        s = socket.create_connection(("127.0.0.1", urllib.parse.urlsplit(url).port), 120)
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.stack.enter_context(self.context.wrap_socket(s, server_hostname="127.0.0.1") if self.context and greets else s)

    def get(self, url: str, path: str, user: str = "", fields: dict[str, str] | None = None) -> int:
        """The status of a response on a new connection, which stays open."""
        c = self.stack.enter_context(contextlib.closing(connect(url, self.context)))
        login = {"Authorization": "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()} if user else {}
        c.request("GET", path, headers=login | (fields or {}))
        return self.stack.enter_context(c.getresponse()).status

    def logs_in(self, user: str) -> bool:
        s, secret = self.dial(self.kafka), f"\0{user}\0{PASSWORD}".encode()
        for key, version, body in (17, 1, text("PLAIN")), (36, 0, struct.pack(">i", len(secret)) + secret):
            s.sendall(struct.pack(">ihhih", len(body) + 10, key, version, 1, -1) + body)
            if not s.recv(4096):
                return False
        return True

    def largest_holders(self, limit: str) -> set[str]:
        return {line.get("largest_holder") for line in events(self.n, "rejected at a limit") if line["limit"] == limit}


@contextlib.contextmanager
def scene(tls: bool, *settings: str, wrap: str = "") -> Iterator[Scene]:
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        context, option = None, ""
        if tls:
            ca = Authority(directory)
            own = ca.issue("node", "127.0.0.1")
            context, option = ssl.create_default_context(cafile=ca.path), " tls=on"
            settings += ("admin-tls=optional", f"tls-certificate={own}", f"tls-key={own}")
        settings += ("events-listen=127.0.0.1:0" + option,)
        env = {"WRIT_LISTENER": "apps=127.0.0.1:0 login=plain" + option, "DEV_CLUSTER_WRAP": wrap}
        n = stack.enter_context(EventsNode(*(word for s in settings for word in ("--set", s)), env=env))
        n.make_topic("shop.t")
        for user in "ads", "shop":
            writ(n, "user", "add", user, "--password-file", "-", stdin=PASSWORD)
        yield Scene(n, context, stack)


def check_admin(s: Scene) -> None:
    def others_get_through() -> None:
        for path in "/healthz", "/readyz", "/syncz", "/metrics":
            assert s.get(s.admin, path) == 200, path
        assert s.get(s.admin, "/subjects", "shop") == 200
        writ(s.n, "status")

    assert {s.get(s.admin, "/subjects", "ads") for _ in range(LEAKED)} <= {200, 503}
    others_get_through()
    assert "ads" in s.largest_holders("open files")
    wait(lambda: any(line.startswith("writ_limit_full") and "admin listener" in line and '"ads"' in line
                     for line in s.n.http("GET", "/metrics")[1].splitlines()))
    for greets, begun in (False, b""), (True, b"GET /subjects HTTP/1.1\r\n"), (True, b""):
        for _ in range(LEAKED):
            s.dial(s.admin, greets).sendall(begun)
        others_get_through()


def check_events(s: Scene) -> None:
    def stream(user: str) -> int:
        return s.get(s.events, RECORDS, user, {"Accept": "text/event-stream"})

    assert [stream("ads") for _ in range(20)] == [200] * 16 + [503] * 4
    for _ in range(LEAKED):
        s.dial(s.events)
    assert stream("shop") == 200 and s.get(s.events, "/readyz") == 200
    assert "ads" in s.largest_holders("events-max-connections")


def check_kafka(s: Scene) -> None:
    assert [s.logs_in("ads") for _ in range(17)] == [True] * 16 + [False]
    for _ in range(LEAKED):
        s.dial(s.kafka).sendall(b"\0")
    assert s.logs_in("shop")
    assert "ads" in s.largest_holders("max-connections")


def check_all(tls: bool) -> None:
    with scene(tls, "max-connections=16", "events-max-connections=16", wrap=LIMITED) as s:
        check_kafka(s)
        check_events(s)
        check_admin(s)


def test_plaintext() -> None:
    check_all(tls=False)


@suite("soak")
def test_tls() -> None:
    check_all(tls=True)


if __name__ == "__main__":
    main(sys.modules[__name__])
