"""Where events are served over HTTP: listeners, logins, origins, limits, and forwarding to a partition's leader."""
import base64
import concurrent.futures
import contextlib
import os
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.parse

from access.revocation import writ
from suites import suite
from support.events_node import EventsCluster, EventsNode, bearer, connect, request
from support.issuer import Issuer
from support.tls_door import Authority

from node import BINARY, main, wait

RECORDS = "/v1/topics/shop.t/records"
SSE = {"Accept": "text/event-stream"}
GRANTS = """
{kind: Grant, name: admins, principals: [boss], role: administrator}
---
{kind: Grant, name: readers, principals: [ada, eli, cert], role: consumer, topics: [shop.t], groups: ["*"]}
---
{kind: Grant, name: not-from-there, principals: [ada], effect: deny, operations: [all], topics: [shop.t], hosts: [127.0.0.9]}
"""


def basic(user, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def once(url, method="GET", path=RECORDS, body=None, headers=None, **options):
    with contextlib.closing(connect(url, **options)) as connection:
        return request(connection, method, path, body, headers)


def stream(url, headers=None, **options):
    connection = connect(url, **options)
    connection.request("GET", RECORDS + "?from=latest", headers=SSE | (headers or {}))
    return connection.getresponse()


def raw(url):
    place = urllib.parse.urlsplit(url)
    return socket.create_connection((place.hostname, place.port), timeout=100)


def until_closed(s):
    return b"".join(iter(lambda: s.recv(65536), b""))


def threads(n):
    names = []
    for task in os.listdir(f"/proc/{n.pid()}/task"):
        with contextlib.suppress(OSError), open(f"/proc/{n.pid()}/task/{task}/comm", encoding="utf-8") as f:
            names.append(f.read().strip())
    return names


def test_admin_listener() -> None:
    with EventsNode("--set", "events-listen=off") as n:
        n.make_topic("shop.t")
        admin, token = n.url(admin=True), bearer(n.status["token"])
        assert "events" not in n.http("GET", "/v1/status")[1] and "writ-gateway" not in threads(n)
        assert once(admin).problem == (401, "token.required")
        assert "writ-gateway" in threads(n)

        connection = connect(admin)
        connection.connect()
        first = connection.sock
        for offset in range(3):  # one connection moves between the two threads
            assert request(connection, "POST", RECORDS, "{}", token).json["records"][0]["offset"] == offset
            assert request(connection, "GET", "/v1/topics/shop.t", None, token).status == 200
        assert connection.sock is first

        fields = f"Host: x\r\nAuthorization: {token['Authorization']}\r\n"
        post = f"POST {RECORDS} HTTP/1.1\r\n{fields}Content-Type: application/json\r\n"
        with raw(admin) as s:
            s.sendall((f"{post}Content-Length: 2\r\n\r\n{{}}GET /healthz HTTP/1.1\r\n{fields}\r\n"
                       f"{post}Transfer-Encoding: chunked\r\n\r\n1\r\n{{\r\n1\r\n}}\r\n0\r\n\r\n"
                       f"GET /readyz HTTP/1.1\r\n{fields}Connection: close\r\n\r\n").encode())
            text = until_closed(s).decode()
        assert text.count("HTTP/1.1 200") == 4 and text.index('"offset":3') < text.index("alive") < text.index('"offset":4'), text

        writ(n, "user", "add", "ada", "--password-file", "-", stdin="words of ada")
        assert once(admin, headers=basic("ada", "words of ada")).problem == (403, "access.off")
        assert once(admin, headers=token | {"Origin": "https://a.example"}).problem == (403, "origin.denied")


def test_events_listener() -> None:
    listen = "events-listen=127.0.0.1:0 anonymous=on origins=https://a.example"
    with EventsNode("--set", listen, "--set", "events-max-streams=2", "--set", "events-max-connections=40") as n:
        n.make_topic("shop.t")
        url = n.url()
        for path in ("/v1/topics", "/metrics", "/healthz", "/openapi.json", "/subjects", "/v1/kafka"):
            assert once(url, path=path, headers=bearer(n.status["token"])).problem == (404, "path.unknown"), path
        reply = once(url, "DELETE")
        assert reply.status == 405 and {"GET", "POST"} <= set(reply.headers["Allow"].split(", "))
        assert once(url, path=RECORDS + "?form=earliest").problem == (400, "query.invalid")
        assert once(url, path=RECORDS + "?" + "&".join(["key=a"] * 129)).problem == (400, "query.invalid")
        assert once(url, headers=bearer("wrong")).problem == (401, "token.wrong")  # not served as anonymous
        assert once(url, headers={"X-Request-Id": "r-1"}).headers["X-Request-Id"] == "r-1"

        page = {"Origin": "https://a.example"}
        reply = once(url, "OPTIONS", headers=page | {"Access-Control-Request-Method": "POST",
                                                     "Access-Control-Request-Headers": "authorization, ce-id"})
        assert reply.status == 204 and reply.headers["Access-Control-Allow-Headers"] == "authorization, ce-id"
        for each in (reply, once(url, headers=page), once(url, headers=page | bearer("wrong"))):
            assert each.headers["Access-Control-Allow-Origin"] == "https://a.example", each
        assert once(url, "POST", body="{}", headers={"Origin": "https://b.example"}).problem == (403, "origin.denied")
        assert n.consume("shop.t") == []

        post = f"POST {RECORDS} HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n"
        for rest, status in (("Content-Length: 2000000000\r\nExpect: 100-continue\r\n\r\n", 413),
                             ("Transfer-Encoding: chunked\r\n\r\n1\r\n{\r\nzz\r\n", 400)):
            with raw(url) as s:
                s.sendall((post + rest).encode())
                assert until_closed(s).startswith(b"HTTP/1.1 %d " % status), rest
        with raw(url) as s:  # the client waits for permission, and closes its side after the body
            s.sendall((post + "Content-Length: 2\r\nExpect: 100-continue\r\n\r\n").encode())
            assert s.recv(25) == b"HTTP/1.1 100 Continue\r\n\r\n"
            s.sendall(b"{}")
            s.shutdown(socket.SHUT_WR)
            assert b'"offset":0' in until_closed(s)

        streams = [stream(url), stream(url)]
        reply = once(url, headers=SSE)
        assert reply.problem == (429, "streams.too-many") and reply.headers["Retry-After"]
        assert n.metric("writ_events_streams") == 2
        streams.pop().close()
        wait(lambda: n.metric("writ_events_streams") == 1)

        with contextlib.ExitStack() as stack:
            for _ in range(100):  # with the reserve and the room for new connections
                stack.enter_context(raw(url))
            wait(lambda: '"limit":"events-max-connections"' in n.log())
        wait(lambda: once(url).status == 200)

        n.call("term", "1")
        assert b"event: end" in streams[0].read()  # a complete chunked response

    for value, why in (("9492", "host:port"), ("127.0.0.1:0 tls=on", "tls-certificate"), ("127.0.0.1:0 login=off", "not understood"),
                       ("127.0.0.1:0 origins=https://a.example/", "not an origin"), ("127.0.0.1:0 anonymous", "on or off")):
        done = subprocess.run([BINARY, "serve", "--data", "unused", "--events-listen", value], capture_output=True, text=True, check=False)
        assert done.returncode == 2 and why in done.stderr, (value, done.stderr)


def test_logins() -> None:
    with tempfile.TemporaryDirectory() as directory, Issuer() as issuer:
        ca = Authority(directory)
        own = ca.issue("node", "127.0.0.1")
        settings = ("events-listen=127.0.0.1:0 tls=on certificates=optional origins=*", f"tls-certificate={own}", f"tls-key={own}",
                    f"tls-client-ca={ca.path}", "trusted-proxies=127.0.0.2", f"oauth-issuer={issuer.url}", "oauth-audience=writ")
        plain, certified = ssl.create_default_context(cafile=ca.path), ssl.create_default_context(cafile=ca.path)
        certified.load_cert_chain(ca.issue("cert"))
        with EventsNode(*(word for setting in settings for word in ("--set", setting))) as n:
            url = n.url()
            n.make_topic("shop.t")
            writ(n, "apply", "-f", "-", stdin=GRANTS.replace("cert]", 'cert, "CN=cert"]'))
            for user in ("ada", "bob"):
                writ(n, "user", "add", user, "--password-file", "-", stdin=f"words of {user}")
            writ(n, "access", "on")
            ada, named = basic("ada", "words of ada"), bearer(writ(n, "token", "add", "job", "--role", "consumer").strip())

            def status(headers=None, context=plain, **options):
                return once(url, headers=headers, context=context, **options).status

            assert url.startswith("https://") and status() == 401
            with concurrent.futures.ThreadPoolExecutor(40) as pool:  # more than can be checked at once
                assert set(pool.map(status, [ada] * 40)) == {200}
            assert [status(basic("ada", "wrong")), status(basic("bob", "words of bob")), status(named)] == [401, 403, 200]
            wait(lambda: status(bearer(issuer.token("eli"))) == 200)
            assert status(context=certified) == 200 and status(bearer("wrong"), certified) == 401
            assert status({"Origin": "https://any.example"}, certified) == 401
            assert status(path="/readyz") == 200
            beacon = ada | {"Origin": "https://any.example", "Content-Type": "text/plain"}
            assert once(url, "POST", RECORDS + "?json=true", body="1", headers=beacon, context=plain).problem == (403, "origin.denied")
            assert once(url, "OPTIONS", headers={"Origin": "https://any.example"}, context=plain).status == 204
            wait(lambda: {"password.wrong", "token.wrong"} <= {e["code"] for e in n.http("GET", "/v1/audit/refused")[1]["items"]})

            assert status(ada, source="127.0.0.9") == 403
            assert status(ada | {"X-Forwarded-For": "127.0.0.9"}, source="127.0.0.2") == 403
            assert status(ada | {"X-Forwarded-For": "127.0.0.3"}, source="127.0.0.9") == 403
            assert status(ada | {"X-Forwarded-For": "127.0.0.9"}, source="127.0.0.3") == 200

            brief = bearer(issuer.token("eli", exp=int(time.time()) + 2))
            streams = [stream(url, headers, context=plain) for headers in (brief, ada, named)]
            writ(n, "user", "passwd", "ada", "--password-file", "-", stdin="other words")
            writ(n, "token", "revoke", "job")
            for response in streams:  # on a slow machine, the brief token may have expired already
                assert b'"status":401' in response.read()
            assert [status(ada), status(named), status(basic("ada", "other words"))] == [401, 401, 200]


@suite("soak")
def test_a_busy_stream_ends_with_its_certificate() -> None:
    with tempfile.TemporaryDirectory() as directory:
        ca = Authority(directory)
        own = ca.issue("node", "127.0.0.1")
        settings = ("events-listen=127.0.0.1:0 tls=on certificates=required", f"tls-certificate={own}", f"tls-key={own}",
                    f"tls-client-ca={ca.path}", "login-lifetime=3s")
        context = ssl.create_default_context(cafile=ca.path)
        context.load_cert_chain(ca.issue("cert"))
        with EventsNode(*(word for setting in settings for word in ("--set", setting))) as n:
            n.make_topic("shop.t")
            with contextlib.closing(stream(n.url(), context=context)):
                def has_ended():
                    assert n.events("POST", RECORDS, "{}", token=n.status["token"], admin=True).status == 200
                    time.sleep(0.1)  # the pace of the records
                    return n.metric("writ_events_streams") == 0
                wait(has_ended)


def send_during(c, at, fault, prefix):
    """Sends from several connections while `fault` strikes. Returns the values and their offsets."""
    stored, struck = {}, []

    def send(number):
        with contextlib.closing(connect(c.url(at))) as connection:
            for i in range(100000):
                reply = request(connection, "POST", RECORDS, f'"{prefix}-{number}-{i}"')
                assert reply.status == 200, reply
                stored[f'"{prefix}-{number}-{i}"'] = reply.json["records"][0]["offset"]
                if struck and len(stored) > struck[0] + 50:
                    return

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        senders = [pool.submit(send, number) for number in range(8)]
        try:
            wait(lambda: len(stored) > 50 or any(s.done() for s in senders))
            fault()
        finally:
            struck.append(len(stored))
        for sender in senders:
            sender.result()
    return stored


@suite("gate")
def test_cluster_loses_a_leader() -> None:
    with EventsCluster() as c:
        c.make_topic("shop.t")
        stored = {}
        for name, number in (("killed", signal.SIGKILL), ("frozen", signal.SIGSTOP)):
            leader = c.leaders("shop.t")[0]
            pid = c.node(leader)["pid"]
            stored |= send_during(c, leader % 3 + 1, lambda pid=pid, number=number: os.kill(pid, number), name)
            c.call("kill", str(leader))
            c.call("start", str(leader), "--wait")
            wait(lambda: len(c.partition("shop.t")["isr"]) == 3)
        log = c.consume("shop.t")
        assert [value.strip('"') for value in log] == [value.strip('"') for value in sorted(stored, key=stored.get)]


@suite("gate")
def test_cluster_forwards_callers() -> None:
    with EventsCluster("--set", "events-max-connections=64") as c:
        c.make_topic("shop.t", writers=("ada", "job"))
        leader = c.leaders("shop.t")[0]
        other = leader % 3 + 1
        url, ada = c.url(other), basic("ada", "words of ada")
        for at in (leader, other):  # no producer has this principal
            reply = c.events("POST", RECORDS, "{}", at=at)
            assert 400 <= reply.status < 500 and b"anonymous" in reply.body, reply
        writ(c, "apply", "-f", "-", stdin=GRANTS)
        writ(c, "user", "add", "ada", "--password-file", "-", stdin="words of ada")
        writ(c, "access", "on")
        assert once(url).problem == (401, "token.required")

        # Each address needs a connection of its own, and this pool has 16.
        with concurrent.futures.ThreadPoolExecutor(30) as pool:
            replies = list(pool.map(lambda i: once(url, "POST", body="{}", headers=ada, source=f"127.0.1.{i}"), range(1, 61)))
        assert sorted(r.json["records"][0]["offset"] for r in replies) == list(range(60)), replies
        assert 1 <= c.metric("writ_events_broker_connections", other) <= 20
        assert once(url, "POST", body="{}", headers=ada, source="127.0.0.9").status == 403

        # The leader closes the forwarded connections itself.
        writ(c, "user", "remove", "ada")

        def leader_log():
            with open(c.node(leader)["log"], encoding="utf-8") as f:
                return f.read()
        wait(lambda: "connections ended with their users' passwords" in leader_log())
        assert once(url, "POST", body="{}", headers=ada).status == 401

        # A node that cannot learn of revocations stops serving.
        writ(c, "apply", "-f", "-", stdin=GRANTS.replace("[ada, eli", "[anonymous, eli"))
        response = stream(c.url(leader))
        c.call("kill", *(str(i) for i in (1, 2, 3) if i != leader))
        assert b'"status":503' in response.read()
        assert once(c.url(leader)).problem == (503, "unavailable")


if __name__ == "__main__":
    main(sys.modules[__name__])
