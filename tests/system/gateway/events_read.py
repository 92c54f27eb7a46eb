"""Reading over HTTP on one node: pages, streams, groups and tickets."""
import base64
import contextlib
import json
import os
import subprocess
import sys
from collections.abc import Iterator

from kafka import KafkaProducer
from support.events_node import EventsNode, bearer, connect
from support.events_reader import (
    STREAM,
    Stream,
    all_pages,
    apply,
    page,
    path_of,
    values,
    writ,
)

from node import main, wait

FORMATS = """
{kind: Team, name: shop}
---
{kind: Producer, name: web, team: shop, topics: ["*"], principals: [anonymous], keys: [{id: k1, public_key: "%s"}]}
---
{kind: Topic, name: json, team: shop, partitions: 3, value: {format: json, schema: {type: object}}}
---
{kind: Topic, name: raw, team: shop, value: {format: bytes}}
---
{kind: Topic, name: pack, team: shop, value: {format: msgpack, schema: {type: object}}}
---
{kind: Topic, name: proto, team: shop, value: {format: protobuf, schema: 'syntax = "proto3"; message M { string id = 1; }'}}
"""
AVRO = """{kind: Topic, name: %s, team: shop, value: {format: avro, framing: %s, schema: {type: record, name: Paid, fields: [
 {name: id, type: long}, {name: total, type: {type: bytes, logicalType: decimal, precision: 9, scale: 2}}%s]}}}"""
PAID = b"\x82\x80\x80\x80\x80\x80\x80\x20\x04\x04\xd2"  # 2^53 + 1, and 12.34
ANYONE = """{kind: Producer, name: anyone, team: shop, topics: ["*"], principals: [anonymous]}"""


@contextlib.contextmanager
def shared() -> Iterator[EventsNode]:
    with EventsNode() as n:
        made = writ(n, "key", "new", "--kid", "web/k1", "--out", os.path.join(n.base, "key"))
        apply(n, FORMATS % made.split("public_key:")[1].split()[0])
        apply(n, ANYONE)
        yield n


def check_sent_again(n: EventsNode) -> None:
    """A page is a valid envelope, and stores the same records."""
    def content(items: list[dict]) -> list[dict]:
        return [{name: x for name, x in item.items() if name != "offset"} for item in items]

    for topic, query in ("pack", {}), ("proto", {}), ("raw", {}), ("framed", {"partition": 0, "from": 1}), ("raw", {"raw": "true"}):
        read = n.events("GET", path_of(topic, **query))
        reply = n.events("POST", f"/v1/topics/{topic}/records?envelope=true", read.body)
        assert reply.status == 200, reply
        again = page(n, topic, **query, cursor=read.json["next"])["items"]
        assert content(again) == content(read.json["items"]), (topic, reply, again)
    signed = n.events("POST", "/v1/topics/json/records?envelope=true", n.events("GET", path_of("json", raw="true")).body)
    assert signed.json["records"][0]["duplicate"], signed  # the signature holds, and is known


def test_pages_do_not_fetch_cached_records_again(n: EventsNode) -> None:
    count, size = 40, 5000
    apply(n, "{kind: Topic, name: paged, team: shop, partitions: 1, value: {format: json, schema: {type: string}}}")
    lines = "\n".join([json.dumps("x" * size)] * count)
    reply = n.events("POST", "/v1/topics/paged/records", lines.encode(), headers={"Content-Type": "application/x-ndjson"})
    assert reply.status == 200, reply
    before = n.metric("writ_kafka_sent_bytes_total")
    got = page(n, "paged", limit=1)
    for offset in range(1, 11):
        got = page(n, "paged", limit=1, cursor=got["next"])
        assert [item["offset"] for item in got["items"]] == [offset]

    def fetched() -> float:
        return float(n.metric("writ_kafka_sent_bytes_total") - before)
    wait(lambda: fetched() > count * size)
    assert fetched() < 4 * count * size  # the batch was sent for each page


def test_formats(n: EventsNode) -> None:
    producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", api_version=(2, 1))

    def send(topic: str, value: bytes | None, **more: object) -> None:
        producer.send(topic, value, **more).get(60)

    send("pack", b"\x81\xa1n\xcf\xff\xff\xff\xff\xff\xff\xff\xff")
    send("proto", b"\x0a\x03p-1")
    assert values(n, "pack") == [{"n": 2**64 - 1}] and values(n, "proto", where="/id=p-1") == [{"id": "p-1"}]
    for topic, framing in ("bare", "none"), ("framed", "confluent"):
        apply(n, AVRO % (topic, framing, ""))
        for more, rest in ("", b""), (", {name: note, type: string, default: ''}", b"\x02x"):
            apply(n, AVRO % (topic, framing, more), "--accept", "breaks-schema")
            schema_id = n.http("GET", f"/subjects/{topic}-value/versions/latest")[1]["id"]
            send(topic, (b"\0" + schema_id.to_bytes(4, "big") if framing != "none" else b"") + PAID + rest)
        old = {"id": 2**53 + 1, "total": 12.34}
        assert values(n, topic) == [old, old | {"note": "x"}], values(n, topic)
    send("raw", b"\xff\0", key=b"\xfe", headers=[("h", b"\x80")])
    send("raw", b"", key=b"k")
    send("raw", b"two\r\n\ndata: lines")
    binary, empty, lines = page(n, "raw")["items"]
    assert (binary["key_base64"], binary["value_base64"]) == ("/g==", "/wA=")
    assert binary["headers"] == [{"name": "h", "value_base64": "gA=="}] and empty["value"] == "" and lines["key"] is None
    assert Stream(n, "raw", from_=2, partition=0).value() == lines["value"] == "two\r\n\ndata: lines"
    producer.close()
    value = '{"id": "signed"}'
    signature = writ(n, "sign", "--key", os.path.join(n.base, "key"), "--topic", "json", "--record-key", "s", stdin=value).strip()
    n.produce("json", [f"s|{value}"], "-K|", "-H", signature)
    item, = page(n, "json", key="s", raw="true")["items"]
    assert (item["signed_by"], item["signature"], base64.b64decode(item["value_base64"])) == ("web/k1", "valid", value.encode())
    check_sent_again(n)


def test_compacted(n: EventsNode) -> None:
    apply(n, "{kind: Topic, name: table, team: shop, retention: {cleanup: compact}, compaction: {max_lag: 1s},"
             " key: {required: true}, value: {format: bytes}}")
    n.produce("table", ["first|0", *(f"k{i % 2}|{i}" for i in range(1, 1000))], "-K|", "-X", "batch.num.messages=7")
    wait(lambda: values(n, "table") == ["0", "998", "999"])
    assert [x["offset"] for x in all_pages(n, "table", order="newest", limit=1)] == [999, 998, 0]
    assert "gaps" not in page(n, "table")


def test_paging(n: EventsNode) -> None:
    earlier = len(page(n, "json")["items"])
    start = page(n, "json", from_="latest")
    assert start["items"] == [] and not start["more"]
    for batch, codec in enumerate(("none", "gzip", "snappy", "lz4", "zstd")):
        n.produce("json", [f'k{i % 7}|{{"n": {batch * 60 + i}, "odd": {json.dumps(i % 2 == 1)}}}' for i in range(60)],
                  "-K|", "-z", codec, "-H", f"codec={codec}")
    items = all_pages(n, "json", cursor=start["next"], limit=70)
    assert sorted(x["value"]["n"] for x in items) == list(range(300)) and items == sorted(items, key=lambda x: x["time"])
    newest = all_pages(n, "json", order="newest", limit=45, header="codec")
    assert sorted(x["value"]["n"] for x in newest) == list(range(300))
    assert [x["time"] for x in newest] == [x["time"] for x in reversed(items)]
    middle = items[150]["time"]
    assert len(values(n, "json", from_=middle, limit=1000)) == sum(x["time"] >= middle for x in items)
    assert len(values(n, "json", from_=middle, order="newest", limit=1000, header="codec")) == sum(x["time"] < middle for x in items)
    assert values(n, "json", header="codec=lz4", key=["k0", "k1"], where=["/odd=true", "/n=187"], fields="n") == [{"n": 187}]
    search = page(n, "json", where="/n=299", budget=100)
    assert search["items"] == [] and search["more"] and search["scanned"] == 100 and search["scanned_to"] == items[99 - earlier]["time"]
    assert len(all_pages(n, "json", where="/n=299", budget=100, cursor=search["next"])) == 1
    future, last = page(n, "json", from_="2999-01-01T00:00:00+02:00"), page(n, "json", order="newest", limit=1)
    assert future["items"] == [] and page(n, "json", cursor=future["next"], wait="50ms")["items"] == []
    with subprocess.Popen(["curl", "-sS", n.url() + path_of("json", cursor=future["next"], wait=60)], stdout=subprocess.PIPE) as poll:
        n.produce("json", ['{"n": 300}'])
        assert [x["value"] for x in json.loads(poll.communicate(timeout=90)[0])["items"]] == [{"n": 300}]
    assert values(n, "json", cursor=last["newer"]) == [{"n": 300}]


def test_groups(n: EventsNode) -> None:
    n.make_topic("grouped", partitions=3)
    n.produce("grouped", [f"k{i % 7}|{i}" for i in range(302)], "-K|")
    first = page(n, "grouped", group="g", limit=100)
    assert n.events("POST", "/v1/topics/grouped/commits", {"group": "g", "cursor": first["next"]}).status == 200
    assert page(n, "grouped", group="g", limit=1000)["items"] == page(n, "grouped", cursor=first["next"], limit=1000)["items"]
    wait(lambda: json.loads(writ(n, "describe", "group", "g", "-o", "json"))["lag"] == 202)
    for topic, body in (("raw", {"group": "g", "cursor": first["next"]}), ("grouped", {"group": "g"}),
                        ("grouped", {"group": "g", "cursor": page(n, "grouped", order="newest")["next"]})):
        assert n.events("POST", f"/v1/topics/{topic}/commits", body).status == 400


def test_bad_requests(n: EventsNode) -> None:
    cursor = page(n, "json")["next"]
    for query in ({"limit": 0}, {"limit": 10001}, {"limit": [1, 2]}, {"wait": "2m"}, {"from": "soon"}, {"from": 5}, {"order": "up"},
                  {"where": "n=1"}, {"where": "/n"}, {"key": ["k"] * 33}, {"key": "k" * 3000}, {"raw": "true", "fields": "n"}, {"wher": ""}):
        assert n.events("GET", path_of("json", **query)).problem == (400, "query.invalid"), query
    for wrong in cursor[:-2], cursor + "AAAA", "%", "A" * 15500, page(n, "raw")["next"]:
        assert n.events("GET", path_of("json", cursor=wrong), headers=STREAM).problem == (400, "cursor.invalid")
    assert n.events("GET", path_of("json", topics="nothing")).problem == (404, "topic.unknown")
    assert n.events("GET", path_of("json", partition=3)).problem == (404, "partition.unknown")
    assert n.events("HEAD", path_of("json"), headers=STREAM).status == 200
    assert [gap["reason"] for gap in page(n, "json", partition=0, from_=10**6)["gaps"]] == ["beyond-end"]


def test_cut_anywhere(n: EventsNode) -> None:
    """Whatever prefix of curl's output a client has received, it resumes exactly."""
    for topic, partitions in ("a", 3), ("b", 2):
        n.make_topic(topic, partitions=partitions)
        n.produce(topic, [f"{i}|{topic}{i}" for i in range(4)], "-K|")
    text = subprocess.run(["curl", "-sSN", "-H", "Accept: text/event-stream", n.url() + path_of("a", topics="b", from_="earliest", limit=8)],
                          capture_output=True, text=True, timeout=90, check=True).stdout
    events = [dict(line.split(": ", 1) for line in block.splitlines()) for block in text.split("\n\n")[:-1]]
    assert events[0]["event"] == "progress" and 1000 <= int(events[0]["retry"]) <= 2000
    sent = [json.loads(e["data"])["value"] for e in events[1:]]
    assert sorted(sent) == [f"{topic}{i}" for topic in "ab" for i in range(4)]
    for i, event in enumerate(events[:-1]):
        resumed = Stream(n, "a", {"Last-Event-ID": event["id"]}, topics="b", from_="earliest")
        assert sorted(resumed.value() for _ in sent[i:]) == sorted(sent[i:])
        resumed.close()


def test_sharing(n: EventsNode) -> None:
    """One decoding for all readers, and a reader that does not read delays nobody."""
    n.make_topic("busy")
    slow, *streams = [Stream(n, "busy") for _ in range(30)]
    decoded = n.metric("writ_events_read_decoded_total")
    n.produce("busy", ["one"])
    assert {s.value() for s in (slow, *streams)} == {"one"}
    wait(lambda: n.metric("writ_events_read_decoded_total") == decoded + 1)
    for s in streams[1:]:
        s.close()
    lines = [f"{i:020000}" for i in range(500)]
    n.produce("busy", lines, "-z", "lz4")
    assert [streams[0].value() for _ in lines] == lines
    assert [slow.value() for _ in lines] == lines


def test_unread_pages(n: EventsNode) -> None:
    """Clients that do not read their pages cannot fill the node's memory."""
    n.make_topic("large")
    n.produce("large", [f"{i:020000}" for i in range(500)], "-z", "lz4")
    held = []
    while len(held) < 200:
        connection = connect(n.url())
        connection.request("GET", path_of("large", limit=1000))
        held.append((connection, connection.getresponse()))
        if int(held[-1][1].headers["Content-Length"]) < 100000:
            break
    assert 16 <= len(held) < 200 and held[-1][1].read().count(b'"more":true') == 1
    assert len(json.loads(held[0][1].read())["items"]) > 5
    for connection, response in held:
        response.close()
        connection.close()
    wait(lambda: len(values(n, "large", limit=1000)) > 5)


def test_changes(n: EventsNode) -> None:
    n.make_topic("c")
    filtered = Stream(n, "c", key="none", heartbeat=1)
    first = filtered.event()
    assert filtered.response.headers["X-Accel-Buffering"] == "no" and filtered.response.readline() == b": heartbeat\n"
    n.produce("c", ["0", "1", "2"])
    while (progress := filtered.event()).data["scanned"] < 3:
        pass
    assert progress.name == "progress" and values(n, "c", cursor=progress.id) == []
    writ(n, "topic", "cut", "c", "--partition", "0", "--before", "2", "--accept", "loses-records")
    wait(lambda: values(n, "c") == ["2"])
    gap = {"topic": "c", "reason": "retention", "partition": 0, "from": 0, "to": 2, "cut": True}
    stream = Stream(n, "c", cursor=first.id)
    event = stream.next()
    assert (event.name, event.data, stream.value()) == ("gap", gap, "2") and page(n, "c", cursor=first.id)["gaps"] == [gap]
    apply(n, "{kind: Topic, name: c, team: shop, partitions: 2, value: {format: bytes}}")
    n.produce("c", ["added"], "-p", "1")
    assert stream.value() == "added" and values(n, "c", cursor=progress.id) == ["added"]
    writ(n, "delete", "topic", "c", "--now", "--accept", "loses-records")
    assert stream.ending() == 404
    n.make_topic("c")
    n.produce("c", ["again"])
    stream = Stream(n, "c", cursor=progress.id)
    assert (stream.event().data, stream.value()) == ({"topic": "c", "reason": "recreated"}, "again")
    assert n.events("POST", "/v1/topics/c/commits", {"group": "g", "cursor": progress.id}).problem == (409, "cursor.outdated")


def login(token: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(token.encode()).decode()} if ":" in token else bearer(token)


def mint(n: EventsNode, token: str, **body: object) -> str:
    reply = n.events("POST", "/v1/topics/orders/tickets", body, login(token))
    assert reply.status == 201, reply
    return reply.json["ticket"]


def check_ticket_scope(n: EventsNode, ticket: str) -> None:
    assert values(n, "orders", ticket=ticket) == values(n, "orders", token=ticket) == [{"id": 1}]
    assert values(n, "orders", ticket=ticket, where="/id=2") == []
    for query in {"key": "other"}, {"fields": "/card"}, {"where": "/card=1"}, {"raw": "true"}, {"topics": "other"}, {"group": "g"}:
        assert n.events("GET", path_of("orders", ticket=ticket, **query)).problem == (403, "ticket.scope"), query
    assert n.events("GET", path_of("other", ticket=ticket)).problem == (403, "ticket.scope")
    assert n.events("GET", path_of("orders", ticket=ticket[:-4])).problem == (401, "ticket.invalid")
    for route in "tickets", "commits":
        assert n.events("POST", f"/v1/topics/orders/{route}", {}, token=ticket).status == 401
    assert n.events("GET", "/v1/topics", token=ticket, admin=True).status == 401


def test_tickets_and_permissions() -> None:
    with EventsNode("--set", "events-max-streams=2", "--set", "log-level=debug") as n:
        n.make_topic("orders")
        n.make_topic("other")
        apply(n, ANYONE + "\n---\n{kind: Grant, name: admins, principals: [boss], role: administrator}\n---\n"
              "{kind: Grant, name: readers, principals: [ada, bea, cyd, dan, eve], role: consumer, topics: ['*'], groups: [mine]}")
        assert n.events("POST", "/v1/topics/orders/tickets").status == 401
        tokens = {who: writ(n, "token", "add", who, "--role", "consumer", "--principal", who).strip() for who in ("ada", "bea", "dan", "eve")}
        writ(n, "user", "add", "cyd", "--password-file", "-", stdin="words of cyd")
        writ(n, "access", "on")
        tokens["cyd"] = "cyd:words of cyd"
        n.produce("orders", [json.dumps({"id": i, "customer": f"c{i}", "card": 1}) for i in (1, 2)])
        tickets = {who: mint(n, token, where="/customer=c1", fields="/id") for who, token in tokens.items()}
        check_ticket_scope(n, tickets["ada"])
        cursor = page(n, "orders", token=tokens["ada"], group="mine")["next"]
        assert n.events("GET", path_of("orders", group="theirs"), headers=login(tokens["cyd"])).status == 403
        for group, status in ("mine", 200), ("theirs", 403):
            assert n.events("POST", "/v1/topics/orders/commits", {"group": group, "cursor": cursor}, login(tokens["cyd"])).status == status
        streams = {who: [Stream(n, "orders", login(tokens[who])), Stream(n, "orders", ticket=tickets[who])] for who in ("ada", "bea", "cyd")}
        assert n.events("GET", path_of("orders", ticket=tickets["ada"]), headers=STREAM).problem == (429, "streams.too-many")
        stays = Stream(n, "orders", ticket=tickets["dan"])
        writ(n, "token", "revoke", "ada")
        apply(n, "{kind: Grant, name: closed, principals: [bea], effect: deny, operations: [read], topics: [orders]}")
        writ(n, "user", "passwd", "cyd", "--password-file", "-", stdin="other words")
        n.produce("orders", [json.dumps({"id": i, "customer": f"c{i - 2}"}) for i in (4, 3)])
        assert stays.value() == {"id": 3}
        for who, status in ("ada", 401), ("bea", 403), ("cyd", 401):
            assert [s.ending() for s in streams[who]] == [status] * 2, who
            assert n.events("GET", path_of("orders", ticket=tickets[who])).status == status
        brief = mint(n, tokens["dan"], ttl=1)
        expiring = n.events("GET", path_of("orders", ticket=brief), headers=STREAM)  # returns when the ticket has expired
        assert b'"status":401' in expiring.body
        assert n.events("GET", path_of("orders", ticket=brief)).problem == (401, "ticket.expired")
        assert "writ_ticket_" not in n.log()
        apply(n, "{kind: Quota, name: slow, principal: eve, fetch: 1KiB}")
        n.produce("other", ["x" * 200000] * 2)
        assert len(values(n, "other", token=tokens["eve"])) == 1 and len(values(n, "other", token=tokens["dan"])) == 2
        assert n.events("GET", path_of("other"), token=tokens["eve"]).problem == (429, "rate.exceeded")


if __name__ == "__main__":
    main(sys.modules[__name__])
