"""A different record with a known `once` ID is kept in the quarantine, and leaves it only with a new ID."""
import json
import re
import sys
import time
from typing import Any

from suites import suite
from support.command_line import apply, writ
from support.events_node import EventsNode, Reply
from support.team_member import MEMBER, MemberNode
from support.users import user

import node

CASE_DEFAULTS = suite("gate")
PAID, QUARANTINE = "shop.paid", "shop.paid.quarantine"
ONCE = {"header": "id"}
REUSED = "once.id-reused"


def produce(n: node.Node, record_id: str, *values: str, topic: str = PAID) -> None:
    n.produce(topic, list(values), "-H", f"id={record_id}")


def post(n: EventsNode, value: Any, query: str = "", **headers: str) -> Reply:
    return n.events("POST", f"/v1/topics/{PAID}/records?{query}", value, {name.replace("_", "-"): text for name, text in headers.items()})


def redrive(n: node.Node, *words: str, topic: str = PAID, code: int = 0, by: str = "") -> dict[str, int]:
    printed = writ(n, "redrive", topic, "-o", "json", *words, code=code, by=by)
    result: dict[str, Any] = json.JSONDecoder().raw_decode(printed[printed.index("{"):])[0]
    return {name: count for name, count in result.items() if type(count) is int and count}


def alarmed(n: node.Node) -> list[str]:
    """The series from which the alarms about records are computed."""
    names = "verdicts_total|quarantined_total|quarantine_records|quarantine_at_risk_partitions|topic_valid_records_rejected_total"
    return [line for line in re.findall(rf"^writ_(?:{names}){{.* [1-9]\d*$", n.http("GET", "/metrics")[1], re.MULTILINE) if "accepted" not in line]


def test_kept_once_and_written_only_with_a_new_id() -> None:
    with EventsNode() as n:
        n.make_topic(PAID, partitions=2, once=ONCE)
        produce(n, "a", "first", "first")
        assert n.http("GET", f"/v1/topics/{QUARANTINE}")[0] == 404
        for _ in range(3):
            produce(n, "a", "second")
        n.produce(PAID, ["third", "fourth"], "-H", "id=b", "-p", "1")
        stored = sorted(n.consume(PAID)), sorted(n.consume(QUARANTINE))
        assert stored == (["first", "third"], ["fourth", "second"]), stored
        assert not alarmed(n) and "quarantine" not in writ(n, "status")
        node.wait(lambda: REUSED in writ(n, "rejections"))
        assert redrive(n) == {"reused": 2}
        assert redrive(n, "--where", "true") == {"reused": 2}
        second = ("--where", 'headers["id"] == "a"')
        assert redrive(n, *second, "--set", 'header:id="b"', code=1) == {"refused": 1, "unselected": 1}

        n.make_topic(PAID, partitions=2, once={**ONCE, "window": "1s"})
        node.wait(lambda: produce(n, "a", "first") or n.consume(PAID).count("first") == 2)  # type: ignore[func-returns-value]
        assert redrive(n, "--where", 'headers["id"] == "b"', "--set", 'header:note="x"', code=1) == {"refused": 1, "unselected": 1}
        assert redrive(n) == {"reused": 2}
        assert redrive(n, "--set", 'header:id=headers["id"] + "-2"') == {"accepted": 2, "corrected": 2}
        assert (sorted(set(n.consume(PAID))), n.consume(QUARANTINE)) == (["first", "fourth", "second", "third"], [])


def test_beside_invalid_records() -> None:
    with EventsNode() as n:
        n.make_topic(PAID, once=ONCE, mode="quarantine", value={"format": "json", "schema": {"minimum": 0}, "compatibility": "NONE"})
        produce(n, "a", "-1", "1", "2")
        produce(n, "b", "-2")
        assert (n.consume(PAID), sorted(n.consume(QUARANTINE))) == (["1"], ["-1", "-2", "2"])
        n.make_topic(PAID, once=ONCE, mode="quarantine", value={"format": "json", "schema": {}, "compatibility": "NONE"})
        assert redrive(n) == {"accepted": 1, "repeats": 1, "reused": 1}
        assert (n.consume(PAID), sorted(n.consume(QUARANTINE))) == (["1", "-2"], ["-1", "2"])
        assert redrive(n) == {"reused": 2}
        assert redrive(n, "--discard", "--accept", "loses-records") == {"discarded": 2}
        produce(n, "a", "2")
        assert n.consume(QUARANTINE) == ["2"]


def test_expires_with_the_topics_retention() -> None:
    with EventsNode() as n:
        n.make_topic(PAID, once=ONCE, retention={"time": "3s"})
        began = time.monotonic()
        produce(n, "a", "first", "second")
        assert n.consume(QUARANTINE) == ["second"] or time.monotonic() - began > 3
        node.wait(lambda: not alarmed(n) and n.consume(QUARANTINE) == [])
        assert time.monotonic() - began > 3


def test_rejected_if_it_cannot_be_kept() -> None:
    with EventsNode() as n:
        n.make_topic(QUARANTINE)
        n.make_topic(PAID, once=ONCE)
        produce(n, "a", "first")
        assert "Broker failed to validate" in n.kcat("-P", "-t", PAID, "-H", "id=a", stdin="second\n", check=False).stderr
        assert (n.consume(PAID), n.consume(QUARANTINE)) == (["first"], [])


def test_http_and_send_report_it() -> None:
    fields = [{"name": "a", "type": "int"}, {"name": "b", "type": "int"}]
    schema = {"type": "record", "name": "R", "fields": fields}
    with EventsNode() as n:
        n.make_topic(PAID, once=ONCE, value={"format": "avro", "schema": schema, "framing": "confluent"})
        assert post(n, '{"a": 1, "b": 2}', id="x").status == 200
        assert post(n, '{"b":2,"a":1}', id="x").json["records"][0]["duplicate"]
        fields.append({"name": "c", "type": "int", "default": 0})  # type: ignore[dict-item]
        n.make_topic(PAID, once=ONCE, value={"format": "avro", "schema": schema, "framing": "confluent"})
        assert post(n, '{"a": 1, "b": 2}', id="x").json["records"][0]["duplicate"]
        for _ in range(2):
            reply = post(n, {"a": 1, "b": 3}, id="x", Idempotency_Key="k")
            assert reply.problem == (422, REUSED) and b"a correction needs a new ID" in reply.body, reply
        assert post(n, {"a": 1, "b": 2}, "key=other", id="x").problem == (422, REUSED)
        printed = writ(n, "send", PAID, '{"a": 1, "b": 4}', "--header", "id=x", code=1)
        assert REUSED in printed and "a correction needs a new ID" in printed
        assert len(writ(n, "read", QUARANTINE, "--from", "start", "-o", "json").splitlines()) == 3
        assert not alarmed(n)


def test_an_idempotency_key_covers_headers() -> None:
    with EventsNode() as n:
        n.make_topic(PAID)
        trace = "00-{}-00f067aa0ba902b7-01".format
        assert post(n, {}, "header=payment:1", Idempotency_Key="k", traceparent=trace("1" * 32)).status == 200
        assert post(n, {}, "header=payment:1", Idempotency_Key="k", traceparent=trace("2" * 32)).headers["Idempotent-Replayed"]
        assert post(n, {}, "header=payment:2", Idempotency_Key="k").problem == (422, "idempotency.key-reused")


def test_a_teams_member_needs_no_administrator() -> None:
    with MemberNode() as n:
        n.admit("shop")
        n.change("POST", "/v1/apply", {"documents": [{"kind": "Topic", "name": PAID, "team": "shop", "once": ONCE, "value": {"format": "bytes"}}]})
        n.kcat_as(MEMBER, "-P", "-t", PAID, "-H", "id=a", stdin="first\nsecond\n")
        assert redrive(n, by=user(MEMBER)) == {"reused": 1}
        assert redrive(n, "--set", 'header:id="b"', by=user(MEMBER)) == {"accepted": 1, "corrected": 1}


def test_a_dead_letter_from_before_the_window_needs_a_guard() -> None:
    def service(name: str, *topics: str) -> dict[str, Any]:
        return {"kind": "Producer", "name": name, "team": "shop", "topics": list(topics), "groups": [name]}

    with EventsNode() as n:
        n.make_topic("shop.orders", retry=["1s"])
        n.make_topic(PAID, once={**ONCE, "window": "1s"})
        apply(n, service("billing", PAID), service("mail", "shop.mails"))
        for group in "billing", "mail", "undeclared":
            n.produce(f"shop.orders.dead.{group}", ["order"], "-H", "writ-retry-reason=failed")
        time.sleep(1.1)
        assert redrive(n, "--group", "mail", topic="shop.orders") == {"accepted": 1}
        for words in ("--group", "undeclared"), ("--group", "billing"), ("--group", "billing", "--where", "true"):
            printed = writ(n, "redrive", "shop.orders", *words, code=1)
            assert f"the once.window of {PAID}" in printed and "--accept stores-twice" in printed, printed
        assert redrive(n, "--group", "billing", topic="shop.orders", code=1) == {"refused": 1, "past_window": 1}  # for the console
        assert redrive(n, "--group", "billing", "--accept", "stores-twice", topic="shop.orders") == {"accepted": 1}
        n.make_topic(PAID, once={**ONCE, "window": "1h"})
        assert redrive(n, "--group", "undeclared", topic="shop.orders") == {"accepted": 1}


if __name__ == "__main__":
    node.main(sys.modules[__name__])
