"""The gateway's limits and promises hold for the node, although a client's connections are on different loops."""
import base64
import concurrent.futures
import contextlib
import http.client
import select
import sys
import time
from collections.abc import Iterator

from access.revocation import writ
from suites import suite
from support.events_node import EventsNode, connect, request

from gateway.events_gateway import SSE, threads
from node import main, wait

CASE_DEFAULTS = suite("gate")
CONNECTIONS, STREAMS = 48, 6
TOPICS = [f"shop.t{i}" for i in range(STREAMS)]  # a reader is served by the loop of its topic
BYTES = {"Content-Type": "application/octet-stream"}


def path(topic: str) -> str:
    return f"/v1/topics/{topic}/records"


def login(user: str, password: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


@contextlib.contextmanager
def shared() -> Iterator[EventsNode]:
    with EventsNode("--set", "cores=16", "--set", f"events-max-connections={CONNECTIONS}",
                    "--set", f"events-max-streams={STREAMS}") as n:
        for topic in TOPICS:
            n.make_topic(topic)
        yield n


@contextlib.contextmanager
def spread(n: EventsNode, count: int = 16) -> Iterator[list[http.client.HTTPConnection]]:
    """Connections that a first request has distributed over the loops."""
    wait(lambda: n.metric("writ_events_connections") == 0 and n.metric("writ_events_streams") == 0)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(contextlib.closing(connect(n.url()))) for _ in range(count)]
        for c in clients:
            assert request(c, "POST", path("shop.missing"), "1").status == 404
        assert "writ-gateway-2" in threads(n)
        yield clients


def test_connections(n: EventsNode) -> None:
    with spread(n, CONNECTIONS) as clients, contextlib.closing(connect(n.url())) as extra:
        assert n.metric("writ_events_connections") == CONNECTIONS
        for c in clients:  # they can still move, all to the same loop
            assert request(c, "POST", "/v1/topics/shop.missing/queues/q/take").status == 404
        assert request(extra, "GET", "/readyz").status == 200
        wait(lambda: n.events("POST", path("shop.missing"), "1").status == 404)  # in place of an idle one, on another loop
        extra.close()
        wait(lambda: n.metric("writ_events_connections") == CONNECTIONS - 1)


def test_streams_and_revocation(n: EventsNode) -> None:
    writ(n, "user", "add", "ada", "--password-file", "-", stdin="words of ada")
    fields = SSE | login("ada", "words of ada")
    with spread(n) as clients:
        streams = []
        for c, topic in zip(clients, TOPICS, strict=False):
            c.request("GET", path(topic) + "?from=latest", headers=fields)
            streams.append(c.getresponse())
        assert [s.status for s in streams] == [200] * STREAMS and n.metric("writ_events_streams") == STREAMS
        for topic in TOPICS:
            assert request(clients[-1], "GET", path(topic), headers=fields).problem == (429, "streams.too-many")
        writ(n, "user", "remove", "ada")
        assert all(request(c, "POST", path(TOPICS[0]), "1", fields).status == 401 for c in clients[STREAMS:])
        assert all(b'"status":401' in s.read() for s in streams)


def test_quotas(n: EventsNode) -> None:
    with spread(n) as clients:
        writ(n, "apply", "-f", "-", stdin="{kind: Quota, name: slow, principal: anonymous, produce: 1KiB, fetch: 1KiB}")
        assert request(clients[1], "POST", path(TOPICS[1]), bytes(500000), BYTES).status == 200
        assert {request(c, "POST", path(TOPICS[0]), "1").problem for c in clients} == {(429, "rate.exceeded")}
        assert request(clients[0], "GET", path(TOPICS[1])).json["items"]
        assert {request(clients[0], "GET", path(t)).problem for t in TOPICS} == {(429, "rate.exceeded")}
        writ(n, "delete", "quota", "slow")
        wait(lambda: request(clients[0], "GET", path(TOPICS[0])).status == 200)
        assert {request(c, "POST", path(TOPICS[0]), "1").status for c in clients} == {200}


def test_streams_take_turns_under_a_quota(n: EventsNode) -> None:
    """The first stream's backlog would use the quota for five minutes."""
    n.make_topic("shop.backlog")
    lines = f'"{"x" * 1000}"\n' * 3000
    assert n.events("POST", path("shop.backlog"), lines, {"Content-Type": "application/x-ndjson"}).status == 200
    writ(n, "apply", "-f", "-", stdin="{kind: Quota, name: slow, client_id: writ-http, fetch: 10KiB}")
    with spread(n) as clients:
        streams = []
        for i, c in enumerate(clients[:STREAMS]):
            c.request("GET", path("shop.backlog") + "?from=earliest&heartbeat=1s", headers=SSE)
            streams.append(c.getresponse())
            while i == 0 and b'"offset":100,' not in next(streams[0]):  # the burst
                pass
        before = n.metric("writ_events_read_records_total")
        for s in streams[1:]:
            while b'"offset":2,' not in (line := next(s)):
                assert line[:1] != b":" or n.metric("writ_events_read_records_total") < before + 200
    writ(n, "delete", "quota", "slow")


def test_a_reused_key_is_noticed_in_another_partition(n: EventsNode) -> None:
    n.make_topic("shop.keys", partitions=2)
    key = {"Idempotency-Key": "k"}
    with spread(n) as clients:
        assert request(clients[1], "POST", path("shop.keys") + "?partition=0", "1", key).status == 200
        assert {request(c, "POST", path("shop.keys") + "?partition=1", "2", key).status for c in clients} == {422}


def test_senders_share_one_connection_to_the_broker(n: EventsNode) -> None:
    def send(c: http.client.HTTPConnection) -> list[int]:
        return [request(c, "POST", path("shop.order"), "1").json["records"][0]["offset"] for _ in range(10)]

    n.make_topic("shop.order")
    with spread(n) as clients, concurrent.futures.ThreadPoolExecutor(16) as pool:
        offsets = [send(clients[0])]
        links, stored = n.metric("writ_events_broker_connections"), n.metric("writ_events_send_stored_total")
        offsets += pool.map(send, clients)
        assert all(o == sorted(o) for o in offsets) and sorted(i for o in offsets for i in o) == list(range(170))
        assert n.metric("writ_events_broker_connections") <= links
        assert n.metric("writ_events_send_stored_total") == stored + 160


def test_pipelined_requests_follow_their_connection(n: EventsNode) -> None:
    n.make_topic("shop.pipe")
    post = f"POST {path('shop.pipe')} HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 1\r\n\r\n1"
    text = "".join(f"{post}GET {path(t)}?from=latest HTTP/1.1\r\nHost: a\r\n\r\n" for t in TOPICS)
    with spread(n) as clients:
        s = clients[0].sock
        s.sendall(text.encode() + b"GET /readyz HTTP/1.0\r\n\r\n")
        replies = b"".join(iter(lambda: s.recv(65536), b"")).split(b"HTTP/1.1 200 ")[1:]
        assert len(replies) == 2 * len(TOPICS) + 1
        assert all(b'"offset":%d' % i in replies[2 * i] for i in range(len(TOPICS)))


def test_request_bodies(n: EventsNode) -> None:
    size = 8 << 20
    with spread(n, 33) as clients:  # 32 such bodies fit
        for c in clients:
            with contextlib.suppress(ConnectionError):
                c.request("POST", path(TOPICS[0]), bytes(size - 1), BYTES | {"Content-Length": str(size)})
        assert select.select([c.sock for c in clients], [], [], 100)[0][0].recv(12) == b"HTTP/1.1 503"


def test_failed_logins(n: EventsNode) -> None:
    writ(n, "user", "add", "bob", "--password-file", "-", stdin="words of bob")
    with spread(n) as clients:
        began = time.monotonic()
        statuses = [request(c, "POST", path(TOPICS[0]), "1", login("bob", "wrong")).status for c in clients * 10]
        assert set(statuses) <= {401, 429} and statuses.count(401) <= 56 + 11 * (time.monotonic() - began)


def test_a_stop_completes_the_requests_of_all_loops() -> None:
    def send(c: http.client.HTTPConnection) -> int:
        stored = 0
        with contextlib.suppress(OSError, http.client.HTTPException):
            while request(c, "POST", path("shop.t"), "1").status == 200:
                stored += 1
        return stored

    with concurrent.futures.ThreadPoolExecutor(16) as pool, EventsNode("--set", "cores=16") as n:
        n.make_topic("shop.t")
        with spread(n) as clients:
            counts = pool.map(send, clients)
            wait(lambda: n.metric("writ_events_send_stored_total") > 100)
            n.call("term", "1")
            acknowledged = sum(counts)
        n.start()
        offset = n.events("POST", path("shop.t"), "1").json["records"][0]["offset"]
        assert acknowledged <= offset <= acknowledged + 16  # a slow disk may leave one of each in doubt


if __name__ == "__main__":
    main(sys.modules[__name__])
