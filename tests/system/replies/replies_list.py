"""The causes in the list of overdue records, and what a caller may see of them."""
import contextlib
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.command_line import writ
from support.events_worker import post, take_exactly
from support.failure_client import Client
from support.raw_client import batch
from support.team_member import MemberNode
from support.teams import admins, apply, grant, send, set_up, team, topic
from support.users import user, writ_as

from node import main, wait

CASE_DEFAULTS = suite("gate")
INVALID_RECORD, DENIED, GZIP = 87, 29, 1
VALUE = {"format": "json", "schema": {"type": "object", "properties": {
    "id": {"type": "string"}, "who": {"type": "string"}, "total": {"type": "integer"}}}}


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode("--governance", "on") as n:
        set_up(n, "ada bob mia sue eve svc", admins("ada"), team("shop"), team("billing", "bob"), team("mail", "mia"),
               grant("billing", "team:billing", role="consumer", topics=["shop.*"], groups=["billing*"], personal=True),
               grant("support", "sue", role="consumer", topics=["shop.*"], groups=["billing"]),
               grant("service", "svc", role="consumer", topics=["shop.*", "pay.*"], groups=["billing*"], personal=True),
               grant("mail", "team:mail", role="viewer"),
               {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*", "pay.*"], "principals": ["svc", "admin"]})
        yield (n,)


class Service(Client):
    """The service NAME answers shop.NAME with pay.NAME."""

    def __init__(self, n: MemberNode, name: str, asked: Any = None, answered: Any = None, **fields: Any) -> None:
        self.node, self.name, self.to, self.reply = n, name, f"shop.{name}", f"pay.{name}"
        common = {"value": VALUE, "partitions": 1, "personal": {"mode": "none"}}
        apply(n, None, topic(self.to, "shop", **common | {"retry": ["1h"]} | (asked or {})),
              topic(self.reply, "shop", **common | {"mode": "enforce"} | (answered or {})))
        self.declare(**fields)
        super().__init__(n, "svc")

    def declare(self, within: str = "1h", **fields: Any) -> None:
        apply(self.node, None, {"kind": "Producer", "name": self.name, "team": "billing", "principals": ["svc"], "groups": ["billing*"],
                                "replies": [{"to": self.to, "with": [self.reply], "id": "/id", "within": within}], **fields})

    def write(self, name: str, *values: Any, codec: int = 0) -> int:
        records = batch([(b"k", v if isinstance(v, bytes) else json.dumps(v).encode()) for v in values], codec=codec)
        request = {"acks": -1, "timeout_ms": 60000, "topic_data": [{"name": name, "partition_data": [{"records": records}]}]}
        return int(self.call("Produce", request, 9)["responses"][0]["partition_responses"][0]["error_code"])

    def ask(self, *ids: str) -> None:
        wait(lambda: self.write(self.to, *({"id": i} for i in ids)) == 0)

    def fail(self, kind: str, offset: int, record_id: str, reason: str) -> None:
        headers = [("writ-retry-reason", reason.encode()), ("writ-retry-origin", f"{self.to}/0/{offset}".encode())]
        assert self.send(f"{self.to}.{kind}.billing", headers, json.dumps({"id": record_id}).encode()) == 0

    def commit(self, name: str, offset: int) -> None:
        request = {"group_id": "billing", "generation_id_or_member_epoch": -1,
                   "topics": [{"name": name, "partitions": [{"partition_index": 0, "committed_offset": offset}]}]}

        def is_committed() -> bool:
            self.call("FindCoordinator", {"key": "billing"}, 3)
            return bool(self.call("OffsetCommit", request, 8)["topics"][0]["partitions"][0]["error_code"] == 0)
        wait(is_committed)

    def listed(self, who: str | None = None, query: str = "") -> Any:
        path = f"/v1/overdue?service={self.name}&pending=true&{query}"
        wait(lambda: send(self.node, None, "GET", path)[1]["complete"], seen=lambda: send(self.node, None, "GET", path))
        status, body = send(self.node, who, "GET", path)
        assert status == 200, body
        return body

    def causes(self) -> list[tuple[Any, ...]]:
        return [(i["cause"], i["reason"]) for i in self.listed(query="limit=1000")["items"]]


def test_groups_and_retries(n: MemberNode) -> None:
    with Service(n, "retried") as s:
        s.ask("a", "b", "b", "c")
        assert s.causes() == [("unread", None)] * 4
        s.fail("retry-1", 1, "b", "bank is\ndown")
        s.commit(s.to, 3)
        assert s.causes() == [("no-reply", None), ("retrying", "bank is down"), ("no-reply", None), ("unread", None)]
        s.fail("dead", 1, "b", "gave up")
        s.commit(f"{s.to}.retry-1.billing", 1)
        assert s.causes()[1] == ("dead-letter", "gave up")
        writ(n, "redrive", s.to, "--group", "billing")
        assert s.causes()[1] == ("retrying", "gave up")
        s.commit(f"{s.to}.retry-1.billing", 2)
        s.commit(s.to, 0)
        assert [cause for cause, _ in s.causes()] == ["unread", "no-reply", "unread", "unread"]

        first = s.listed(query="limit=3")
        rest = s.listed(query=f"limit=3&after={first['next']}")
        assert ([i["offset"] for i in first["items"] + rest["items"]], rest["next"], rest["overdue"]) == ([0, 1, 2, 3], None, 4)
        assert send(n, None, "GET", "/v1/overdue?after=1.2.3")[0] == 400


def test_overdue_records_are_redriven(n: MemberNode) -> None:
    def redrive(*more: str) -> Any:
        done = writ_as(n, user("bob"), "redrive", s.to, "--group", "billing", "--overdue", s.name, "-o", "json", *more)
        assert done.stdout and done.returncode == (1 if json.loads(done.stdout)["refused"] and not more else 0), done
        return json.loads(done.stdout)

    def counts(*more: str) -> tuple[int, int]:
        result = redrive(*more)
        return result["accepted"], result["refused"]

    def enforce(value: Any) -> None:
        changed = topic(s.to, "shop", value=value, partitions=1, personal={"mode": "none"}, retry=["1h"], mode="enforce")
        assert send(n, None, "POST", "/v1/apply", {"documents": [changed], "accept": ["breaks-schema"]})[0] == 200

    with Service(n, "redriven", {"mode": "shadow"}) as s:
        ids = [f"o-{i}" for i in range(2100)]
        s.ask("answered", "dead", "rejected", *ids)
        assert s.write(s.to, {"id": "invalid", "total": "x"}) == 0  # no enforced version accepts it
        enforce(VALUE)
        s.ask("unread")
        assert s.write(s.to, {"id": "uncommitted"}) == 0 and s.write(s.reply, {"id": "answered"}) == 0
        assert s.write(s.reply, {"id": "rejected", "total": "x"}, {"id": "uncommitted", "total": "x"}) == INVALID_RECORD
        s.fail("dead", 1, "dead", "gave up")
        s.commit(s.to, 4 + len(ids))
        s.listed()
        early = writ_as(n, user("bob"), "redrive", s.to, "--group", "billing", "--overdue", s.name)
        assert early.stdout.startswith("0 records") and f"{5 + len(ids)} replies are not due yet" in early.stderr, early
        s.declare(within="1s")
        wait(lambda: counts("--dry-run") == (1 + len(ids), 1), seen=lambda: redrive("--dry-run"))
        strict = {**VALUE, "schema": {"type": "object", "properties": {"id": {"type": "string", "not": {"enum": ["o-7", "invalid"]}}}}}
        enforce(strict)
        assert [counts(), counts(), counts("--dry-run")] == [(1 + len(ids), 1), (0, 1), (0, 1)]
        copies = [json.loads(line) for line in writ(n, "read", f"{s.to}.retry-1.billing", "-n", "9999", "-o", "json").splitlines()]
        assert sorted(c["value"]["id"] for c in copies) == sorted({"rejected", *ids})
        assert s.causes()[:2] == [("dead-letter", "gave up"), ("retrying", "overdue: reply-rejected")]
        assert "declares no replies" in writ(n, "redrive", s.to, "--group", "billing", "--overdue", "web", code=1)


def test_a_member_redrives_for_a_service_without_clearance(n: MemberNode) -> None:
    def redrive() -> Any:
        return writ_as(n, user("sue"), "redrive", s.to, "--group", "billing", "--overdue", s.name)

    def is_masked() -> Any:
        return send(n, None, "GET", "/v1/overdue?service=unseen&limit=0")[1]["relations"][0].get("masked")

    with Service(n, "unseen", asked={"retry": [], "personal": {"mode": "mask", "fields": ["/who"]}}, within="1s") as s:
        wait(lambda: s.write(s.to, {"id": "a", "who": "secret"}) == 0)
        s.commit(s.to, 1)
        wait(lambda: send(n, None, "GET", "/v1/overdue?service=unseen&limit=0")[1]["overdue"])
        assert "is new" not in writ_as(n, user("sue"), "redrive", s.to, "--group", "billing", "--overdue", "misspelled").stderr
        refused = redrive()  # the service would get less than it has read
        assert refused.returncode == 1 and "personal: true" in refused.stderr and "is new" in refused.stderr, refused
        apply(n, None, grant("unseen", "uncleared", role="consumer", topics=[s.to, s.reply], groups=["billing"]))
        s.declare(within="1s", principals=["uncleared"])
        done = redrive()
        assert done.stdout.startswith("1 record went into"), done
        copy = writ(n, "read", f"{s.to}.retry-1.billing")
        assert "writ-masked" in copy and "secret" not in copy, copy
        s.declare(within="1s", principals=["team:mail"])
        assert is_masked()
        apply(n, None, grant("unseen-clear", "mia", operations=["read"], topics=[s.to], personal=True))
        for holder in "team:mail", "*":
            s.declare(within="1s", principals=[holder])
            assert not is_masked(), holder


def test_queues(n: MemberNode) -> None:
    with Service(n, "queued") as s:
        s.ask("a", "b", "c", "d")
        options = {"topic": s.to, "token": n.status["token"]}
        items = take_exactly(n, "billing-jobs", 4, **options)
        for action, item in zip(("release?reason=busy&", "reject?reason=never&", "acknowledge?"), items[1:], strict=True):
            assert post(n, "billing-jobs", f"{action}receipt={item['receipt']}", **options).status == 200
        expected = [("unread", None), ("retrying", "busy"), ("dead-letter", "never"), ("no-reply", None)]
        wait(lambda: s.causes() == expected, seen=s.causes)
        writ(n, "redrive", s.to, "--group", "billing-jobs")
        assert s.causes()[2] == ("retrying", "never")


def test_every_rejected_reply_is_found(n: MemberNode) -> None:
    with Service(n, "rejected", answered={"index": ["/who"], "personal": {"mode": "label", "subject": "/who"}}) as s:
        ids = [f"o-{i}" for i in range(150)]
        s.ask(*ids, "valid", "http", "silent")
        assert s.write(s.reply, *({"id": i, "who": f"of-{i}", "total": "x"} for i in ids), {"id": "valid"}) == INVALID_RECORD
        assert n.events("POST", f"/v1/topics/{s.reply}/records", {"id": "http", "total": "x"}, token=n.status["token"]).status == 422
        items = s.listed(query="limit=1000")["items"]
        assert [(i["cause"], i["certain"]) for i in items] == [("reply-rejected", True)] * 152 + [("unread", True)]
        assert [items[i]["verdict"]["code"] for i in (0, 149, 150, 151)] == ["payload.invalid", *["batch.rejected"] * 2, "payload.invalid"]
        assert items[0]["reason"].startswith(f"rejected by {s.reply}: payload.invalid at /total: ")
        writ(n, "erase", "--subject", "of-o-0", "--topic", s.reply, "--reference", "DSR-1", "--accept", "loses-records")
        wait(lambda: [cause for cause, _ in s.causes()[:2]] == ["unread", "reply-rejected"], seen=lambda: s.causes()[:2])
        assert s.write(s.reply, b"{") == INVALID_RECORD
        assert s.causes()[-1] == ("unread", "not certain: a reply was rejected whose ID could not be read")


def test_quarantined_and_denied_replies(n: MemberNode) -> None:
    with Service(n, "kept", answered={"mode": "quarantine"}) as s:
        s.ask("a", "b")
        wait(lambda: s.write(s.reply, {"id": "a", "total": "x"}) == 0)
        assert [(i["cause"], i["certain"]) for i in s.listed()["items"]] == [("reply-rejected", True), ("unread", True)]
        assert s.listed()["items"][0]["verdict"]["topic"] == s.reply
        assert s.write(s.reply, b"{") == 0
        assert not s.listed()["items"][1]["certain"]
    with Service(n, "denied") as s, Client(n, "eve") as eve:
        s.ask("a")
        assert eve.send("shop.denied", []) == DENIED and s.listed()["items"][0]["certain"]
        assert eve.send(s.reply, []) == DENIED and not s.listed()["items"][0]["certain"]
    with Service(n, "malformed") as s:
        s.ask("a")
        assert n.events("POST", f"/v1/topics/{s.reply}/records?partition=9", {"id": "a"}, token=n.status["token"]).status == 404
        assert not s.listed()["items"][0]["certain"]


def test_a_rejection_before_the_node_has_seen_the_record(n: MemberNode) -> None:
    replies = [{"to": "shop.quick", "with": ["pay.quick"], "id": "/id", "within": "1s"}]
    with Service(n, "quick", answered={"signing": {"required": True}}, replies=replies) as s:
        s.ask("a")
        assert s.write(s.reply, {"id": "a"}) == INVALID_RECORD
        wait(lambda: send(n, None, "GET", "/v1/overdue?service=quick&limit=0")[1]["overdue"])
        assert s.listed()["items"][0]["verdict"]["code"] == "signature.missing"


def test_a_caller_sees_what_a_trace_would_show(n: MemberNode) -> None:
    with Service(n, "masked", asked={"personal": {"mode": "mask", "fields": ["/id"]}}) as s:
        s.ask("secret-1", "secret-2")
        s.fail("dead", 0, "secret-1", "secret-1 has no card")
        assert s.write(s.reply, {"id": "secret-2", "total": "x"}) == INVALID_RECORD
        assert s.listed()["hidden"] == [] and s.listed()["items"][0]["reason"] == "secret-1 has no card"
        member, support = s.listed("bob"), s.listed("sue")
        assert [(i["id"], i["reason"]) for i in member["items"]] == [("secret-1", "secret-1 has no card"), ("secret-2", None)]
        assert [(i["cause"], i["id"], i["reason"], i["verdict"], i["group"]) for i in support["items"]] == [
            ("dead-letter", None, None, None, "billing"), ("reply-rejected", None, None, None, None)]
        assert "secret" not in json.dumps(support) and s.reply not in json.dumps(support) and len(support["hidden"]) == 3
        viewer = s.listed("mia")
        assert (viewer["overdue"], viewer["items"], len(viewer["hidden"])) == (2, [], 1)
        assert send(n, "eve", "GET", "/v1/overdue?service=masked")[0] in (403, 404)
        assert "masked" not in json.dumps(send(n, "eve", "GET", "/v1/overdue")[1])
    replies = [{"to": "shop.chosen", "with": ["pay.chosen"], "id": "/id", "within": "1h", "when": "!has(value.who)"}]
    with Service(n, "chosen", asked={"personal": {"mode": "mask", "fields": ["/who"]}}, replies=replies) as s:
        s.ask("a")
        assert [(len(s.listed(who)["items"]), s.listed(who)["overdue"]) for who in ("bob", "sue")] == [(1, 1), (0, 1)]
        s.declare(replies=[{**replies[0], "within": "1s"}])
        s.commit(s.to, 1)
        wait(lambda: send(n, None, "GET", "/v1/overdue?service=chosen&limit=0")[1]["overdue"])
        for path in "/v1/status", "/v1/findings":
            wait(lambda path=path: '"chosen"' in json.dumps(send(n, "bob", "GET", path)[1]), seen=lambda path=path: send(n, "bob", "GET", path))
            assert "chosen" not in json.dumps(send(n, "eve", "GET", path)[1])
        refused = writ_as(n, user("sue"), "redrive", s.to, "--group", "billing", "--overdue", s.name)
        assert refused.returncode == 1 and "you may not list" in refused.stderr, refused


def test_well_known_headers_are_ids(n: MemberNode) -> None:
    trace = "4bf92f3577b34da6a3ce929d0e0e473"
    for name, header, ids, replied in (
            ("correlated", "X-Correlation-Id", ["a", "b"], "a"), ("clouded", "ce_id", ["a", "b"], "a"),
            ("traced", "b3", [f"{trace}{i}-00f067aa0ba902b7" for i in "67"], f"{trace}6-11f067aa0ba902b7"),
            ("dogged", "x-datadog-trace-id", ["17", "18"], "17")):
        replies = [{"to": f"shop.{name}", "with": [f"pay.{name}"], "id": f"header:{header}", "within": "1h"}]
        with Service(n, name, replies=replies) as s:
            for topic_name, record_id in (s.to, ids[0]), (s.to, ids[1]), (s.reply, replied):
                headers = [(header.lower(), record_id.encode())]
                wait(lambda t=topic_name, h=headers: s.send(t, h, b"{}") == 0)
            assert ([i["offset"] for i in s.listed()["items"]], s.listed()["without_id"]) == ([1], 0), (header, s.listed())


def test_zero_is_an_id_in_protobuf(n: MemberNode) -> None:
    schema = {"format": "protobuf", "schema": 'syntax = "proto3"; message Paid { uint64 id = 1; string note = 2; }'}
    with Service(n, "zero", answered={"value": schema, "type": "Paid"}) as s:
        s.ask("0", "1")
        wait(lambda: s.write(s.reply, b"\x12\x01x") == 0)
        assert [i["id"] for i in s.listed()["items"]] == ["1"]


@suite("soak")
def test_long_ids_are_cut_when_they_are_read() -> None:
    count, size = 64, 900_000
    with shared() as (n,), Service(n, "long") as s:
        ids = [f"{i:02}" + "x" * size for i in range(count)]
        s.ask("first")
        assert s.write(s.reply, {"id": "first"}) == 0
        for each in ids:  # compressed, because the client's checksum is slow
            assert s.write(s.to, {"id": each}, codec=GZIP) == 0
        s.fail("dead", 3, ids[2], "why" * 1000)
        s.listed(query="limit=1")
        pathlib.Path(f"/proc/{n.pid()}/clear_refs").write_text("5", encoding="ascii")  # resets the peak
        before = n.rss("VmHWM")
        items = s.listed(query="limit=1000")["items"]
        assert n.rss("VmHWM") - before < count * size // 2
        assert [i["id"] for i in items] == [each[:1024] for each in ids]
        assert (items[2]["cause"], items[2]["reason"]) == ("dead-letter", ("why" * 1000)[:1024]), items[2]


def test_a_team_learns_that_it_has_lost_the_permission(n: MemberNode) -> None:
    with Service(n, "revoked") as s:
        s.listed()
        apply(n, None, {"kind": "Grant", "name": "revoked", "effect": "deny", "principals": ["team:billing", "svc"],
                        "operations": ["read", "describe"], "topics": [s.to]})
        body = send(n, "bob", "GET", "/v1/overdue?service=revoked")[1]
        assert (body["complete"], [r["state"] for r in body["relations"]]) == (False, ["stopped"]), body
        assert s.name in writ(n, "doctor", "--finding", "replies.stopped")


def test_the_team_dismisses_a_record(n: MemberNode) -> None:
    with Service(n, "late", replies=[{"to": "shop.late", "with": ["pay.late"], "id": "/id", "within": "1s"}], groups=[]) as s:
        s.ask("a", "b", "c")
        assert s.write(s.to, {}) == 0
        wait(lambda: "1 of 3 overdue replies" in writ(n, "overdue", "late", "--limit", "1", by=user("bob")))
        dismiss = ("overdue", "late", "--reason", "refunded", "--dismiss")
        writ(n, *dismiss, "shop.late/0@0", by=user("mia"), code=1)
        writ(n, *dismiss, "shop.late/0@0", by=user("bob"))
        for record in "shop.late/0@0", "shop.late/0@3", "shop.late/0@9", "shop.late/65536@1":
            assert "is not waiting for a reply" in writ(n, *dismiss, record, by=user("bob"), code=1)
        table = writ(n, "overdue", "late", by=user("bob"))
        assert "shop.late/0@0" not in table and "shop.late/0@1" in table and "1 without an ID" in table, table
        assert "not certain: the Producer lists no groups" in table and "refunded" in writ(n, "audit", "--action", "overdue.dismiss", "-o", "json")
        assert "web declares no replies" in writ(n, "overdue", "web") and "late" in writ(n, "overdue", "latte", code=1)


if __name__ == "__main__":
    main(sys.modules[__name__])
