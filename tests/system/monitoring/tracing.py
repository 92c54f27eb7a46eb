"""writ trace and GET /v1/trace/{id}, with real clients."""
import contextlib
import json
import re
import shutil
import struct
import subprocess
import sys
import urllib.parse
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from kafka import KafkaConsumer, KafkaProducer
from suites import suite
from support.command_line import apply, token, writ
from support.raw_client import PRODUCE, Client, Transactions, batch, produce_request
from support.three_nodes import Cluster

from node import BINARY, ROOT, Node, main, wait

CASE_DEFAULTS = suite("gate")
TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"
PARENT = f"00-{TRACE}-00f067aa0ba902b7-01"
TEAM = {"kind": "Team", "name": "t"}
ANYBODY = {"kind": "Producer", "name": "app", "team": "t", "topics": ["t.*"], "principals": ["anonymous"]}
OBJECT = {"format": "json", "schema": {"type": "object", "properties": {"total": {"minimum": 0}}}}


def topic(name: str, value: Any = None, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "t", "value": value or OBJECT, **more}


def trace(n: Any, wanted: str, query: str = "", by: str = "") -> Any:
    status, body, _ = n.http("GET", f"/v1/trace/{urllib.parse.quote(wanted, safe='')}{query}", token=not by,
                             headers={"Authorization": "Bearer " + by} if by else None)
    assert status == 200, body
    return body


def places(n: Any, wanted: str, by: str = "") -> list[tuple[str, str]]:
    return [(i["kind"], i.get("rejection", i).get("topic")) for i in trace(n, wanted, by=by)["items"]]


def expect(n: Any, wanted: str, *found: tuple[str, str], by: str = "") -> None:
    """Waits, because a search on a loaded machine may run out of time."""
    wait(lambda: sorted(places(n, wanted, by)) == sorted(found), seen=lambda: trace(n, wanted, by=by))


def send(n: Any, name: str, *records: tuple[Any, bytes, dict[str, bytes]]) -> None:
    producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", retries=100, linger_ms=50, api_version=(2, 1))
    sent = [producer.send(name, value, key, list(headers.items())) for key, value, headers in records]
    producer.flush()
    for each in sent:
        each.get()
    producer.close()


def wait_indexed(n: Any, files: int) -> None:
    wait(lambda: len(list(Path(n.data).glob("ids/*/*.ids"))) == files
         and "\nwrit_index_backlog_bytes 0\n" in n.http("GET", "/metrics")[1])


def test_a_request_through_three_services() -> None:
    """Three topics, a rejection, a retry, and a node that is killed on the way and stays down."""
    names = {"web": "t.orders", "billing": "t.payments", "shipping": "t.parcels"}
    with Cluster("--governance", "on") as c:
        keys = {s: json.loads(node_command("key", "new", "--out", f"{c.base}/{s}.key", "--kid", f"{s}/k1", "-o", "json"))
                for s in names}
        apply(c, TEAM, *(topic(t, replicas=3, min_insync_replicas=2, retry=["100ms"], index=["/order"],
                               signing={"required": True}) for t in names.values()),
              *({"kind": "Producer", "name": s, "team": "t", "topics": [t],
                 "keys": [{"id": "k1", "public_key": keys[s]["public_key"]}]} for s, t in names.items()))

        def write(service: str, total: int, to: str = "", *more: str) -> int:
            value = json.dumps({"order": "o-1", "total": total})
            signature = node_command("sign", "--key", f"{c.base}/{service}.key", "--topic", names[service], stdin=value)
            return int(c.produce(to or names[service], [value], "-H", signature.strip(), "-H", f"traceparent={PARENT}",
                                 *more, check=False).returncode)

        def read(group: str, name: str) -> None:
            assert "o-1" in c.kcat("-G", group, "-X", "auto.offset.reset=earliest", "-c", "1", "-q", name).stdout

        assert write("web", 5) == 0
        read("billing", "t.orders")
        victim = c.partition("t.orders")["leader"]
        c.call("kill", str(victim))
        retry = "t.orders.retry-1.billing"
        assert write("web", 5, retry, "-H", "writ-retry-reason=bank is down") == 0
        read("billing", retry)
        assert write("billing", -5) != 0
        assert write("billing", 5) == 0
        read("shipping", "t.payments")
        assert write("shipping", 5) == 0

        def is_whole(told: Any) -> bool:
            return [(i["kind"], i.get("rejection", i)["topic"], i.get("producer"),
                     [g["group"] for g in i.get("groups", []) if g["committed"]]) for i in told["items"]] == [
                ("record", "t.orders", "web", ["billing"]), ("retry", retry, "web", ["billing"]),
                ("rejection", "t.payments", None, []), ("record", "t.payments", "billing", ["shipping"]),
                ("record", "t.parcels", "shipping", [])] and [g["reason"] for g in told["not_covered"]] == ["node"]

        for wanted in (PARENT, TRACE, "o-1"):
            wait(lambda w=wanted: is_whole(trace(c, w)), seen=lambda w=wanted: trace(c, w))
        done = c.writ("trace", PARENT, "-o", "json", check=False)
        assert done.returncode == 1 and f"Not covered: node {victim} did not respond" in done.stderr, done
        told = json.loads(done.stdout)
        first, again = told["items"][:2]
        assert told["missing"] == [victim] and told["total"] == 5 and told["id"] == TRACE, told
        assert (first["signed_by"], first["signature"], again["reason"]) == ("web/k1", "valid", "bank is down"), told
        assert first["time"] <= first["groups"][0]["time"] <= again["time"] and first["groups"][0]["exact"], told
        done = c.writ("trace", TRACE, check=False)
        assert done.returncode == 1 and "the trace is incomplete" in done.stderr, done
        for text in ("t.orders/0@0", "signed by web/k1", "group billing", "bank is down", "payload.invalid at /total"):
            assert text in done.stdout, done.stdout
        assert f"node {victim} did not respond" in done.stderr and "failed attempts" in done.stderr, done.stderr


def node_command(*words: str, stdin: str = "") -> str:
    return subprocess.run([BINARY, *words], input=stdin, text=True, stdout=subprocess.PIPE, check=True, timeout=60).stdout


def test_a_new_producer_does_not_inherit_flows() -> None:
    with Node("--governance", "on") as n:
        key = json.loads(node_command("key", "new", "--out", f"{n.base}/k1", "--kid", "shop/k1", "-o", "json"))
        producer = {"kind": "Producer", "name": "shop", "team": "t", "topics": ["t.a"]}
        apply(n, TEAM, topic("t.a"), {**producer, "keys": [{"id": "k1", "public_key": key["public_key"]}]})
        n.produce("t.a", ["{}"], "-H", node_command("sign", "--key", f"{n.base}/k1", "--topic", "t.a", stdin="{}").strip())
        path = "/v1/flows?topic=t.a&services=true"
        wait(lambda: [f["service"]["name"] for f in n.http("GET", path)[1]["items"][0]["producers"]] == ["shop"])
        writ(n, "delete", "producer", "shop")
        apply(n, {"kind": "Team", "name": "u"}, {**producer, "team": "u"})
        item = n.http("GET", path)[1]["items"][0]
        assert [(f["key_id"], f["team"], f["service"]) for f in item["producers"]] == [("shop/k1", None, None)], item
        assert [d["used"] for d in item["declared"]] == [False], item


@contextlib.contextmanager
def shared() -> Iterator[Node]:
    with Node("--governance", "on", "--set", "group-initial-rebalance-delay=0s") as n:
        apply(n, TEAM, ANYBODY)
        yield n


def test_formats(n: Any) -> None:
    order = {"type": "record", "name": "Order", "fields": [{"name": "id", "type": ["null", "string"]}]}
    avro = {"type": "record", "name": "R", "fields": [{"name": "order", "type": ["null", order]}]}
    proto = 'syntax = "proto3"; message R { Order order = 1; } message Order { string order_id = 1; }'
    formats = {"t.json": (OBJECT, b'{"order":{"id":"o\\u002d7"}}', "/order/id"),
               "t.bytes": ({"format": "bytes"}, b'{"order":["o-6","o-7"]}', "/order"),
               "t.avro": ({"format": "avro", "schema": avro}, b"\x02\x02\x06o-7", "/order/id"),
               "t.proto": ({"format": "protobuf", "schema": proto}, b"\x0a\x05\x0a\x03o-7", "/order/order_id"),
               "t.pack": ({"format": "msgpack", "schema": {"type": "object"}}, b"\x81\xa5order\x81\xa2id\xa3o-7", "/order/id"),
               "t.framed": ({"format": "avro", "schema": avro, "framing": "confluent"}, b"\x02\x02\x06o-7", "/order/id")}
    apply(n, *(topic(name, value) for name, (value, _, _) in formats.items()))
    prefix = struct.pack(">bi", 0, n.http("GET", "/subjects/t.framed-value/versions/latest")[1]["id"])
    for name, (_, data, _) in formats.items():
        send(n, name, (b"k-1", prefix * (name == "t.framed") + data, {"ce_id": b"e-1", "Tenant": b"acme"}))
    records = [("record", name) for name in formats]
    wait_indexed(n, len(formats))
    expect(n, "o-7")
    apply(n, *(topic(name, value, index=[pointer]) for name, (value, _, pointer) in formats.items()))
    expect(n, "o-7", *records)
    apply(n, topic("t.json", index=["key", "header:tenant"]))
    expect(n, "o-7", *records[1:])
    expect(n, "k-1", records[0])
    expect(n, "acme", records[0])
    n.kill()
    shutil.rmtree(Path(n.data, "ids"))
    n.start()
    wait_indexed(n, len(formats))
    expect(n, "o-7", *records[1:])
    expect(n, "e-1", *records)
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [topic("t.json", index=["order.id"])]})
    assert status == 422 and "/index/0" in json.dumps(body), body


def test_spellings(n: Any) -> None:
    spring = uuid.UUID(int=1 << 100)
    apply(n, topic("t.ids"))
    send(n, "t.ids", (None, b"{}", {"kafka_correlationId": spring.bytes}), (None, b"{}", {"X-Correlation-ID": "a/b ü%2F+".encode()}),
         (None, b'{"id":"e-9"}', {"content-type": b"application/cloudevents+json; charset=UTF-8"}))
    for wanted in (str(spring), "a/b ü%2F+", "e-9"):
        expect(n, wanted, ("record", "t.ids"))
        assert "t.ids/0@" in writ(n, "trace", wanted)
    assert "producer app (inferred)" in writ(n, "trace", "e-9")


def test_white_space_around_an_id(n: Any) -> None:
    wanted = "ccf92f3577b34da6a3ce929d0e0e4736"
    apply(n, topic("t.spaced"))
    send(n, "t.spaced", *((None, b"{}", {"traceparent": f"00-{wanted}-00f067aa0ba902b7-01{end}".encode()}) for end in ("", "\t", "\r\n")))
    for spelling in wanted, wanted + "\r":
        expect(n, spelling, *[("record", "t.spaced")] * 3)


def test_the_case_of_a_uuid(n: Any) -> None:
    lower = str(uuid.UUID(int=0xABCDEF << 100))
    apply(n, topic("t.cases", index=["key", "/id"], mode="quarantine"))
    send(n, "t.cases", (lower.encode(), b"{}", {}), (None, json.dumps({"id": lower.upper()}).encode(), {}), (lower.upper().encode(), b"7", {}))
    for wanted in lower, lower.upper():
        expect(n, wanted, *[("record", "t.cases")] * 2, ("rejection", "t.cases"), ("quarantined", "t.cases.quarantine"))


def test_the_case_of_a_request_id(n: Any) -> None:
    for name, sent in ("t.upper", "8C9E6679-7425-40DE-944B-E07FC1F90AE7"), ("t.lower", "aaf92f3577b34da6a3ce929d0e0e4736"):
        assert n.http("POST", "/v1/apply", {"documents": [topic(name)]}, headers={"X-Request-Id": sent})[0] == 200
        wait(lambda sent=sent: {i["kind"] for i in trace(n, sent.swapcase())["items"]} == {"audit", "log"})
        assert "/v1/apply" in writ(n, "logs", "--request-id", sent.swapcase())
        assert "within --since and --until" in writ(n, "trace", sent, "--until", "2020-01-01")
        assert "apply" in writ(n, "audit", "--correlation-id", sent.swapcase())
    # One request ID in two spellings, each with a change and a rejected request.
    lower = "bbf92f3577b34da6a3ce929d0e0e4736"
    whole = f"00-{lower}-00f067aa0ba902b7-01"
    for i, sent in enumerate([lower, lower.upper(), lower]):
        assert n.http("POST", "/v1/apply", {"documents": [topic(f"t.spelled{i}")]}, headers={"X-Request-Id": sent})[0] == 200
        assert n.http("DELETE", f"/v1/topics/t.none{i}", headers={"X-Request-Id": sent})[0] == 404
    wait(lambda: len(json.loads(writ(n, "audit", "--correlation-id", whole, "-o", "json"))["items"]) == 6)
    assert [i["kind"] for i in trace(n, whole)["items"]].count("audit") == 6
    for order in "asc", "desc":
        path = f"/v1/audit?correlation_id={whole}&order={order}&limit=2"
        first = n.http("GET", path)[1]
        items = first["items"] + n.http("GET", f"{path}&cursor={first['next']}")[1]["items"]
        assert [i["correlation_id"] for i in items] == [lower, lower.upper(), lower], items


def test_integer_keys(n: Any) -> None:
    apply(n, topic("t.numbers", index=["key"]))
    send(n, "t.numbers", *((struct.pack(form, number), b"{}", {}) for form in (">i", ">q") for number in (1042, -7, 123456789)))
    for wanted in "1042", "-7", "123456789":
        expect(n, wanted, *[("record", "t.numbers")] * 2)
    assert "t.numbers/0@" in writ(n, "trace", "1042")


def test_integer_headers(n: Any) -> None:
    apply(n, topic("t.counted", index=["header:order"]))
    headers = {"order": struct.pack(">q", 2042), "correlation-id": struct.pack(">i", 2043)}
    send(n, "t.counted", (None, b"{}", headers))
    for wanted in "2042", "2043":
        expect(n, wanted, ("record", "t.counted"))


def test_byte_order_mark(n: Any) -> None:
    apply(n, topic("t.marked", index=["/order"], mode="quarantine"))
    send(n, "t.marked", (None, '{"order":"m-1"}'.encode("utf-8-sig"), {}))
    expect(n, "m-1", ("rejection", "t.marked"), ("quarantined", "t.marked.quarantine"))


def test_a_group_that_moved_back(n: Any) -> None:
    apply(n, topic("t.again"))
    send(n, "t.again", (None, b"{}", {"ce_id": b"a-1"}))
    with Client(n) as client:
        client.commit("t.replay", "t.again", 0, 1)
        wait(lambda: re.search(r"committed past it at \S+\n", writ(n, "trace", "a-1")))
        client.commit("t.replay", "t.again", 0, 0)
        wait(lambda: "but has moved back to offset 0" in writ(n, "trace", "a-1"))


def test_a_group_that_never_commits(n: Any) -> None:
    apply(n, topic("t.stuck"))
    send(n, "t.stuck", (None, b"{}", {"ce_id": b"s-1"}))
    consumer = KafkaConsumer("t.stuck", bootstrap_servers=n.kafka, group_id="t.stuck-reader", enable_auto_commit=False,
                             auto_offset_reset="earliest", api_version=(2, 1))

    def groups() -> list[tuple[str, bool]]:
        return [(g["group"], g["committed"]) for i in trace(n, "s-1")["items"] for g in i["groups"]]

    with contextlib.closing(consumer):
        wait(lambda: consumer.poll(100))
        wait(lambda: groups() == [("t.stuck-reader", False)], seen=groups)
        consumer.commit()
        wait(lambda: groups() == [("t.stuck-reader", True)], seen=groups)


def test_a_later_producer_is_not_inferred(n: Any) -> None:
    apply(n, {**ANYBODY, "name": "old", "topics": ["handed"]}, topic("handed", index=["key"]))
    send(n, "handed", (b"h-1", b"{}", {}))
    expect(n, "h-1", ("record", "handed"))
    assert trace(n, "h-1")["items"][0]["producer"] == "old"
    apply(n, {**ANYBODY, "name": "old", "topics": ["other"]}, {**ANYBODY, "name": "new", "topics": ["handed"]})
    send(n, "handed", (b"h-1", b"{}", {}))
    wait(lambda: [i["producer"] for i in trace(n, "h-1")["items"]] == [None, "new"], seen=lambda: trace(n, "h-1"))


def test_rejections(n: Any) -> None:
    apply(n, topic("t.strict", index=["/order"]), topic("t.lenient", mode="quarantine"))
    long = "f" * 64
    n.produce("t.strict", ['{"order":17,"total":-1}'], "-H", f"correlation-id={long}", "-H", f"traceparent={PARENT}",
              "-H", "ce_id=e-2", check=False)
    for wanted in (long, PARENT, TRACE, "e-2", "17"):
        expect(n, wanted, ("rejection", "t.strict"))
        assert ("payload.invalid" in writ(n, "rejections", "--correlation-id", wanted)) == (wanted != "17")
    send(n, "t.lenient", *((None, b"1", {"correlation-id": b"q-%d" % i}) for i in range(200)))
    for i in (0, 61, 199):
        expect(n, f"q-{i}", ("rejection", "t.lenient"), ("quarantined", "t.lenient.quarantine"))
        assert "quarantined" in writ(n, "rejections", "--correlation-id", f"q-{i}")
    assert sum(e["count"] for e in n.http("GET", "/v1/rejections?topic=t.lenient&limit=1000")[1]["items"]) == 200


def test_a_new_topic_does_not_inherit_rejections(n: Any) -> None:
    narrow = next(w for w in writ(n, "token", "add", "heir", "--role", "consumer", "--prefix", "t.again").split()
                  if w.startswith("writ_"))
    wide = token(n, "support", "consumer")

    def codes(order: str, by: str) -> set[str]:
        return {i["rejection"]["code"] for i in trace(n, order, by=by)["items"]}

    def reject(order: str) -> None:
        apply(n, topic("t.again", index=["/order"]))
        data = batch([(None, json.dumps({"order": order, "total": total}).encode()) for total in (-1, 1)])
        with Client(n) as client:
            request = produce_request(None, "t.again", 0, data)
            wait(lambda: struct.unpack_from(">h", client.send(PRODUCE, 3, request), -22)[0] == 87)  # INVALID_RECORD
        wait(lambda: codes(order, narrow) >= {"payload.invalid", "batch.rejected"}, seen=lambda: trace(n, order))

    reject("old-1")
    writ(n, "delete", "topic", "t.again", "--now", "--accept", "loses-records")
    reject("new-1")
    for by, topics in (narrow, 1), (wide, 2), ("", 2):
        assert codes("old-1", by) == ({"payload.invalid", "batch.rejected"} if topics == 2 else set())
        assert writ(n, "rejections", "--topic", "t.again", by=by).count("payload.invalid") == topics


def test_a_redrive(n: Any) -> None:
    apply(n, topic("t.mended", mode="quarantine", index=["key"]))
    send(n, "t.mended", (b"m-1", b'{"total":-1}', {}), (b"m-1", b"{}", {}))
    apply(n, topic("t.mended", {"format": "json", "schema": {"type": "object"}}, mode="quarantine", index=["key"]))
    writ(n, "redrive", "t.mended")
    wait(lambda: [i.get("redriven") for i in trace(n, "m-1")["items"] if i["kind"] == "record"] in ([True, None], [None, True]),
         seen=lambda: trace(n, "m-1"))
    assert writ(n, "trace", "m-1").count("Redriven: t.mended/0@") == 1


def check_requests_of_actions(attempting: set[str]) -> None:
    """Each request in the table of actions exists, and each route that can change something is in that table or in this list."""
    without_action = """beginIssuerSignIn beginSession cancelOperation changeOwnPassword checkLink compactTopic createSignInLink endSession
        explainRecord planChange planCut planDeletion requestAccess resetNode startGroupRecords startReset startSample startScrub takeKafka
        testWebhook validatePayload"""
    routes = "".join(p.read_text() for p in Path(ROOT, "controlplane/api").rglob("*routes.def"))
    methods = {name: method for method, name in re.findall(r'(?s)ROUTE\("(\w+)".*?\.operation = "(\w+)"', routes)}
    others = "".join(Path(ROOT, name).read_text() for name in ("controlplane/registry/routes.def", "node/wire/api.def"))
    unknown = attempting - {*methods, *re.findall(r'"(\w+)"', others)}
    unlisted = {name for name, method in methods.items() if method != "GET"} - attempting
    assert not unknown and unlisted == set(without_action.split()), (unknown, unlisted ^ set(without_action.split()))


def test_the_audit_filter_knows_every_action(n: Any) -> None:
    source = "".join(p.read_text() for p in Path(ROOT, "controlplane/decide").rglob("*.c"))
    statements = re.findall(r"plan_set_action\([^;]*;|actions\[\w*\] = [^;]*;|\[SUBJECT_\w+\] = {.*", source)
    actions = {a for s in statements for a in re.findall(r'"([a-z.-]+)"', s)}
    table = re.findall(r'{"([a-z.-]+)",([^}]*)}', Path(ROOT, "governance/audit/actions.c").read_text())
    actions |= {"group.retry", "group.give-up"}
    assert {action for action, _ in table} > actions > {"damage.skipped", "tier.commit", "webhook.hold", "subject.reserve"}, actions
    check_requests_of_actions({request for _, requests in table for request in re.findall(r"\w+", requests)})
    for action in "bootstrap", "webhook.set-headers", "login", "CreateTopics":
        assert "None." in writ(n, "audit", "--action", action, "--target", "Token/none")
    assert "damage.skipped" in writ(n, "audit", "--action", "damage.skiped", code=2)
    assert "takes no pattern" in writ(n, "audit", "--target", "Topic/t.*")
    for command in ["audit"], ["rejections"], ["trace", "x"], ["logs"]:
        assert "later than --until" in writ(n, *command, "--since", "1h", "--until", "2h")
    assert "has no node 9" in writ(n, "logs", "--node", "9")
    assert "has no node" not in writ(n, "logs", "--node", "1", "--request-id", "none")


def test_transactions(n: Any) -> None:
    apply(n, topic("t.txn", index=["key"]))
    with Client(n) as client:
        producer = Transactions(client, "writer")
        for commit in (True, False):
            producer.produce("t.txn", b"{}")
            producer.end(commit)
        producer.produce("t.txn", b"{}")
        wait(lambda: [i["transaction"] for i in trace(n, "k")["items"]] == ["committed", "aborted", "open"],
             seen=lambda: trace(n, "k"))
    assert "aborted transaction" in writ(n, "trace", "k")
    for offset, reason in ("1", "marker"), ("2", "was aborted"), ("3", "marker"):
        assert reason in writ(n, "prove", "t.txn", "0", offset, "--out", f"{n.base}/none.proof", code=1)


def test_pages_and_permissions(n: Any) -> None:
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [topic("t.many", partitions=3), topic("t.secret")]},
                             headers={"X-Request-Id": "r-1"})
    assert status == 200, body
    send(n, "t.many", *((b"%d" % i, b"{}", {"correlation-id": b"r-1"}) for i in range(1200)))
    send(n, "t.secret", (None, b"{}", {"correlation-id": b"r-1", "ce_id": b"e-3"}))
    with Client(n) as client:
        client.commit("t.early", "t.secret", 0, 0)
        client.commit("other", "t.secret", 0, 1)
    wait(lambda: not trace(n, "r-1")["not_covered"] and ("log", None) in places(n, "r-1"))
    whole = json.loads(writ(n, "trace", "r-1", "--limit", "5000", "-o", "json"))
    positions = [i["position"] for i in whole["items"]]
    others = [i["kind"] for i in whole["items"] if i["kind"] != "record"]
    assert set(others) == {"audit", "log"}, others
    assert len(set(positions)) == whole["total"] == 1201 + len(others) and positions == sorted(positions)
    assert [(g["group"], g["committed"]) for g in whole["items"][-1]["groups"]] == [("other", True), ("t.early", False)]
    page = trace(n, "r-1", f"?limit=7&cursor={positions[500]}")
    assert [i["position"] for i in page["items"]] == positions[501:508] and page["next"] == positions[507]
    assert n.http("GET", "/v1/trace/r-1?cursor=x")[0] == 400
    assert not trace(n, "r-1", "?until=2020-01-01T00:00:00Z")["items"]

    viewer = token(n, "viewer", "viewer")
    assert all(i["kind"] in ("audit", "log") for i in trace(n, "r-1", by=viewer)["items"])
    assert not trace(n, "e-3", "?scope=node&places=t.secret:0:0", by=viewer)["items"]
    narrow = next(w for w in writ(n, "token", "add", "narrow", "--role", "consumer", "--prefix", "t.s").split()
                  if w.startswith("writ_"))
    told = trace(n, "r-1", by=narrow)
    assert [(i["topic"], i["groups"]) for i in told["items"]] == [("t.secret", [])] and told["total"] == 1, told
    assert "t.many" not in json.dumps(told) and {g["reason"] for g in told["not_covered"]} == {"permission"}
    assert "groups that you may not describe" in json.dumps(told["not_covered"]), told


if __name__ == "__main__":
    main(sys.modules[__name__])
