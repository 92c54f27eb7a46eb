"""Traces of records that were not stored, and of records that a queue has not finished."""
import contextlib
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.command_line import token, writ
from support.events_node import EventsNode
from support.events_worker import report, take_exactly
from support.raw_client import PRODUCE, Client, batch, produce_request
from support.webhook_receiver import POLICY, Receiver, apply

from monitoring.tracing import OBJECT, PARENT, send, trace
from node import main, wait

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared() -> Iterator[EventsNode]:
    with EventsNode() as n:
        yield n


def expect(n: Any, wanted: str, *found: str) -> None:
    wait(lambda: sorted(i["rejection"]["code"] if "rejection" in i else i["kind"] for i in trace(n, wanted)["items"]) == sorted(found),
         seen=lambda: trace(n, wanted))


def test_every_record_of_a_rejected_batch(n: Any) -> None:
    n.make_topic("shop.batch", value=OBJECT, index=["key", "/parts"])
    parts = b'{"total":-1,"parts":[%s]}' % b",".join(b'"part-%d"' % i for i in range(40))
    with Client(n) as client:
        client.produce("shop.batch", 0, [(None, b"{}")])
        client.send(PRODUCE, 3, produce_request(None, "shop.batch", 0, batch([(b"good", b"{}"), *((b"bad-%d" % i, b"1") for i in range(150))])))
        client.send(PRODUCE, 3, produce_request(None, "shop.batch", 0, batch([(None, parts)])))
    n.kcat("-P", "-t", "shop.batch", "-X", "acks=0", "-k", "hasty", stdin="{}\n1\n")
    for wanted in "good", "bad-149":
        expect(n, wanted, "batch.rejected")
    for wanted in "bad-0", "bad-99", "part-39":
        expect(n, wanted, "payload.invalid")
    expect(n, "hasty", "record", "payload.invalid")
    assert "because of the record at index 1: payload.invalid" in writ(n, "trace", "good")
    assert len(n.http("GET", "/v1/rejections?topic=shop.batch&limit=1000")[1]["items"]) == 102
    assert not trace(n, "good", by=token(n, "viewer", "viewer"))["items"]


def test_duplicates(n: Any) -> None:
    n.make_topic("shop.once", value=OBJECT, index=["header:try"], once={"header": "x-correlation-id"})
    for tries in [b"a1"], [b"a2"], [b"a3", b"b1"], [b"c1", b"a4", b"c2"]:
        send(n, "shop.once", *((None, b"{}", {"x-correlation-id": t[:1], "try": t}) for t in tries))
    assert n.events("POST", "/v1/topics/shop.once/records", "{}", {"X-Correlation-Id": "b", "traceparent": PARENT}).status == 200
    for wanted in "a2", "a3", "a4", "c2", PARENT:
        expect(n, wanted, "record.duplicate")
    expect(n, "c1", "record")
    assert "the same ID, at offset 2" in writ(n, "trace", "c2")


def test_records_that_could_not_be_converted(n: Any) -> None:
    schema = {"type": "record", "name": "R", "fields": [{"name": "order", "type": "string"}, {"name": "total", "type": "int"}]}
    n.make_topic("shop.avro", value={"format": "avro", "schema": schema}, key={"format": "avro", "schema": {"type": "long"}},
                 index=["key", "/order"])
    for key, order, code in ("4711", "u-1", "payload.invalid"), ("no-number", "u-2", "key.invalid"):
        assert n.events("POST", f"/v1/topics/shop.avro/records?key={key}", {"order": order, "total": "x"}).status == 422
        expect(n, key, code)
        expect(n, order, code)


def test_records_that_the_gateway_rejects(n: Any) -> None:
    n.make_topic("shop.early", value=OBJECT, index=["/order"])
    for order, query, body in ("e-1", "key_field=/id", {"order": "e-1"}), ("e-2", "envelope=true", {"partition": 9, "value": {"order": "e-2"}}):
        assert n.events("POST", f"/v1/topics/shop.early/records?{query}", body, {"X-Correlation-Id": f"of-{order}"}).status == 422
        expect(n, order, "batch.rejected")
        expect(n, f"of-{order}", "batch.rejected")
    assert "key_field finds no key" in writ(n, "trace", "e-1")


def test_failed_attempts(n: Any) -> None:
    def attempts(wanted: str, by: str = "") -> set[tuple[str, str]]:
        return {(a["group"], a["reason"]) for i in trace(n, wanted, by=by)["items"] for a in i.get("failed_attempts", [])}

    n.make_topic("shop.jobs", index=["key"])
    with Receiver() as r, Client(n) as client:
        r.respond["/broken"] = lambda d: 500 if d.json["n"] else 200
        r.respond["/busy"] = lambda d: (429, {"Retry-After": "600"}) if d.json["n"] else 200
        apply(n, POLICY, r.hook("broken", "shop.jobs", start="earliest"), r.hook("busy", "shop.jobs", start="earliest"))
        client.produce("shop.jobs", 0, [(b"easy", b'{"n":0}'), (b"hard", b'{"n":1}')])
        easy, hard = take_exactly(n, "mail", 2)
        assert report(n, "mail", "acknowledge", [easy]).status == 200
        assert report(n, "mail", "release?reason=timeout", [hard]).status == 200
        assert report(n, "mail", "release?reason=full&delay=1h", take_exactly(n, "mail", 1)).status == 200
        failed = {("mail", "timeout"), ("mail", "full"), ("webhook.broken", "the endpoint responded 500"),
                  ("webhook.busy", "the endpoint responded 429")}
        wait(lambda: attempts("hard") >= failed, seen=lambda: trace(n, "hard"))
        wait(lambda: all(text in writ(n, "trace", "hard") for text in (": timeout", "unfinished: waiting until", "attempts used: 2")))
        assert not attempts("easy") & failed
        narrow = next(w for w in writ(n, "token", "add", "narrow", "--role", "consumer", "--prefix", "shop.").split() if w.startswith("writ_"))
        assert "mail" not in str(trace(n, "hard", by=narrow))
        for name in "broken", "busy":
            n.change("DELETE", f"/v1/webhooks/{name}", None, statuses=(200, 204))
    n.kill()
    n.start()
    wait(lambda: attempts("hard") >= failed, seen=lambda: trace(n, "hard"))


def test_records_that_a_queue_drops(n: Any) -> None:
    def attempts(wanted: str) -> list[tuple[str, str]]:
        return [(a["outcome"], a["reason"] or "") for i in trace(n, wanted)["items"] for a in i.get("failed_attempts", [])]

    def take(lock: str) -> str:
        taken: list[Any] = []

        def has_one() -> bool:
            taken.extend(n.events("POST", f"{queue}/take?wait=5s&lock={lock}").json.get("items", []))
            return bool(taken)
        wait(has_one)
        return str(taken[0]["receipt"])

    queue = "/v1/topics/shop.drops/queues/sweeper"
    n.make_topic("shop.drops", index=["key"], queue={"dead_letters": "drop"})
    send(n, "shop.drops", (b"crashes", b"{}", {}), (b"unwanted", b"{}", {}))
    for _ in range(4):
        assert n.events("POST", f"{queue}/release?receipt={take('1h')}").status == 200
    take("1s")
    expected = [("released", "")] * 4 + [("lock-expired", "the record was dropped")]
    wait(lambda: attempts("crashes") == expected, seen=lambda: trace(n, "crashes"))
    assert not attempts("unwanted")
    assert n.events("POST", f"{queue}/release?delay=1h&receipt={take('1h')}").status == 200
    writ(n, "group", "records", "sweeper", "-t", "shop.drops", "--give-up", "0:1", "--message", "obsolete")
    wait(lambda: attempts("unwanted") == [("released", ""), ("rejected", "obsolete")], seen=lambda: trace(n, "unwanted"))


def test_a_denied_write_is_not_covered(n: Any) -> None:
    n.make_topic("shop.denied")
    assert n.events("POST", "/v1/topics/shop.denied/records", {}, token=token(n, "onlooker", "viewer")).status == 403
    wait(lambda: [g["reason"] for g in trace(n, "any")["earlier_gaps"]] == ["unread"], seen=lambda: trace(n, "any"))
    wait(lambda: not trace(n, "any", "?since=2200-01-01T00:00:00Z")["earlier_gaps"])


def expect_gaps(n: Any, *reasons: str, query: str = "") -> None:
    wait(lambda: {g["reason"] for g in trace(n, "any", query)["earlier_gaps"]} == set(reasons), 120, lambda: trace(n, "any", query))
    wait(lambda: not trace(n, "any", query)["not_covered"])


def delete_and_write(n: Any, name: str) -> None:
    writ(n, "delete", "topic", name, "--now", "--accept", "loses-records")
    wait(lambda: n.events("POST", f"/v1/topics/{name}/records", {}).status == 404)


def test_a_topic_that_is_deleted_and_restored_beside_others() -> None:
    with EventsNode() as n:
        for name in "shop.kept", "shop.lost":
            n.make_topic(name)
        since = n.http("GET", "/v1/flows")[1]["since"]
        writ(n, "backup", f"{n.base}/backup")
        expect_gaps(n)
        delete_and_write(n, "shop.lost")
        expect_gaps(n, "unread")
        writ(n, "restore", f"{n.base}/backup", "--beside")
        expect_gaps(n, "unread", "records-lost")
        kept, lost = n.http("GET", "/v1/flows")[1]["items"]
        assert since == kept["since"] < lost["since"], (since, kept, lost)
        assert "earlier use" in str(lost) and "earlier use" not in str(kept), (kept, lost)


@suite("soak")
def test_gaps_expire() -> None:
    with EventsNode() as saved, EventsNode("--set", "ledger-time=60s") as n:
        saved.make_topic("shop.brief", retention={"time": "1m"})
        saved.make_topic("shop.lost")
        writ(saved, "backup", f"{saved.base}/backup")
        writ(n, "restore", f"{saved.base}/backup")
        writ(n, "restore", "--open")
        delete_and_write(n, "shop.lost")
        expect_gaps(n, "unread", "history", "records-lost")
        expect_gaps(n)
        expect_gaps(n, "unread", "history", "records-lost", query="?since=2020-01-01T00:00:00Z")


if __name__ == "__main__":
    main(sys.modules[__name__])
