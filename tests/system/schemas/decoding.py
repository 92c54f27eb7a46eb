"""Records without a frame are read with the schema version that wrote them; IDs in headers and fields."""
import json
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from kafka import KafkaProducer
from monitoring import tracing
from monitoring.tracing import ANYBODY, TEAM, expect, send, topic, trace
from suites import suite
from support.command_line import apply, writ

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")

shared = tracing.shared


def strings(*names: str, **more: Any) -> dict[str, Any]:
    """An Avro record of strings. "new=old" is a field with an alias."""
    fields = [{"name": n.split("=")[0], "aliases": n.split("=")[1:], "type": "string", "default": ""} for n in names]
    return {"format": "avro", "schema": {"type": "record", "name": "R", "fields": fields},
            "compatibility": "NONE", "accept": "latest", **more}


def datum(*texts: str) -> bytes:
    return b"".join(bytes([2 * len(t)]) + t.encode() for t in texts)


def produce(n: Any, name: str, value: bytes, age_s: int = 0) -> None:
    producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", retries=100, api_version=(2, 1))
    producer.send(name, value, value, timestamp_ms=int((time.time() - age_s) * 1000)).get()
    producer.close()


def page(n: Any, name: str, query: str = "") -> Any:
    pages = []

    def is_whole() -> bool:
        status, body, _ = n.http("GET", f"/v1/topics/{name}/records?from=earliest&{query}")
        pages.append(body)
        return bool(status == 200 and body["scanned"] and not body["more"])
    wait(is_whole, seen=lambda: pages[-1])
    return pages[-1]


def shown(n: Any, name: str, part: str = "value") -> list[tuple[Any, str]]:
    """Each record's part and the start of its warning, on which HTTP and writ read must agree."""
    over_http = page(n, name)["items"]
    printed = [json.loads(line) for line in writ(n, "read", name, "-o", "json").splitlines() if line.startswith("{")]
    one, other = ([(r.get(part), r.get(f"{part}_warning", "").split(":")[0]) for r in rs] for rs in (over_http, printed))
    assert one == other, (one, other)
    return one


def test_reordered_fields_and_a_restore() -> None:
    """The timestamps point to the wrong versions."""
    def contract(*names: str) -> dict[str, Any]:
        key = {"format": "avro", "schema": strings(*names)["schema"]}
        return topic("t.o", strings(*names), key=key, index=["/id", "key/id"], queue={"dead_letters": "keep"})

    def check(n: Any) -> None:
        want = [({"id": "o-1", "who": "ann"}, ""), ({"id": "o-2", "who": "bob"}, "")]
        assert shown(n, "t.o") == shown(n, "t.o", "key") == want
        assert shown(n, "t.o.dead.g") == want[:1]
        assert [r["offset"] for r in page(n, "t.o", "where=/id=o-1")["items"]] == [0]
        expect(n, "o-1", ("record", "t.o"), ("dead-letter", "t.o.dead.g"))
        expect(n, "o-2", ("record", "t.o"))
        expect(n, "ann")

    with Node("--governance", "on") as n:
        apply(n, TEAM, ANYBODY, contract("id", "who"))
        produce(n, "t.o", datum("o-1", "ann"), age_s=-60)
        apply(n, contract("who", "id"))
        produce(n, "t.o", datum("bob", "o-2"), age_s=3600)
        apply(n, contract("who", "id", "note"))
        queue, taken = "/v1/topics/t.o/queues/g", []

        def take() -> bool:
            taken.extend(n.http("POST", f"{queue}/take?from=earliest&max=1&lock=1h&wait=5s")[1].get("items", []))
            return bool(taken)
        wait(take)
        assert taken[0]["value"] == {"id": "o-1", "who": "ann"}, taken
        assert n.http("POST", f"{queue}/reject", {"receipts": [taken[0]["receipt"]]})[0] == 200
        check(n)
        writ(n, "backup", f"{n.base}/backup")
        with Node("--governance", "on") as restored:
            writ(restored, "restore", f"{n.base}/backup")
            writ(restored, "restore", "--open")
            check(restored)


def test_doubts_are_reported(n: Any) -> None:
    apply(n, topic("t.both", strings("id", "who", accept="compatible")))
    apply(n, topic("t.both", strings("who", "id", accept="compatible"), index=["/id"], mode="shadow"))
    send(n, "t.both", (None, datum("o-3", "cy"), {}), (None, b"\xff", {}))
    assert shown(n, "t.both") == [({"who": "o-3", "id": "cy"}, "ambiguous"), (None, "cannot be decoded")]
    assert page(n, "t.both", "where=/id=o-3")["undecodable"] == 2
    wait(lambda: list(Path(n.data).glob("ids/*/*.ids")))
    wait(lambda: [i.get("ambiguous") for i in trace(n, "o-3")["items"]] == [True])
    wait(lambda: ("undecodable", "t.both") in [(g["reason"], g.get("topic")) for g in trace(n, "none")["not_covered"]])


def test_a_filter_counts_only_doubts_that_matter(n: Any) -> None:
    apply(n, topic("t.doubt", strings("id", "who", accept="compatible")))
    apply(n, topic("t.doubt", strings("who", "id", accept="compatible")))
    send(n, "t.doubt", (b"a", datum("x", "y"), {}), (b"b", datum("x", "y"), {}))
    assert page(n, "t.doubt", "where=/id=x")["undecodable"] == 2
    assert page(n, "t.doubt", "where=/id=x&key=a")["undecodable"] == 1


def test_accepting_only_the_latest_leaves_earlier_doubts(n: Any) -> None:
    apply(n, topic("t.tight", strings("id", "who", accept="compatible")))
    apply(n, topic("t.tight", strings("who", "id", accept="compatible")))
    produce(n, "t.tight", datum("o-5", "ed"), age_s=3600)
    apply(n, topic("t.tight", strings("who", "id", accept="latest"), index=["/id"]))
    produce(n, "t.tight", datum("flo", "o-6"), age_s=3600)
    for more in (), ("note",):
        apply(n, topic("t.tight", strings("who", "id", *more, accept="latest"), index=["/id"]))
        assert shown(n, "t.tight") == [({"who": "o-5", "id": "ed"}, "ambiguous"), ({"who": "flo", "id": "o-6"}, "")]
        expect(n, "o-5", ("record", "t.tight"))
        expect(n, "flo")


def test_renamed_fields(n: Any) -> None:
    apply(n, topic("t.renamed", strings("id", "who")))
    produce(n, "t.renamed", datum("o-4", "di"))
    apply(n, topic("t.renamed", strings("order=id", "who")))
    assert shown(n, "t.renamed") == [({"order": "o-4", "who": "di"}, "")]
    apply(n, topic("t.renamed", strings("who", "order=id", framing="confluent"), index=["/order"]))
    assert shown(n, "t.renamed") == [({"id": "o-4", "who": "di"}, "")]
    expect(n, "o-4", ("record", "t.renamed"))


def test_protobuf(n: Any) -> None:
    def change(fields: str) -> None:
        schema = f'syntax = "proto3"; message A {{ string x = 1; string y = 2; }} message R {{ {fields} }}'
        apply(n, topic("t.proto", {"format": "protobuf", "schema": schema, "compatibility": "NONE",
                                   "unknown_fields": "accept"}, type="R"))
    change("string a = 1; string b = 2;")
    produce(n, "t.proto", b"\x0a\x01A\x12\x01B")
    for fields in ("string b = 1; string a = 2;", "string a = 1; reserved 2;"):
        change(fields)
        assert shown(n, "t.proto") == [({"a": "A", "b": "B"}, "")]


def test_following_across_a_change(n: Any) -> None:
    out, token = Path(n.base, "followed"), Path(n.base, "follower.token")
    token.touch(0o600)
    token.write_text(n.status["token"])
    apply(n, topic("t.live", strings("a", "b")))
    produce(n, "t.live", datum("A", "B"))
    with out.open("w") as file, subprocess.Popen(
            [BINARY, "read", "t.live", "--from", "0", "--follow", "-o", "json", "--token-file", token,
             "--server", n.status["nodes"][0]["admin"]], stdout=file) as follower:
        try:
            wait(out.read_text)
            apply(n, topic("t.live", strings("b", "a")))
            produce(n, "t.live", datum("B", "A"))
            wait(lambda: out.read_text().count("\n") == 2)
        finally:
            follower.kill()
    assert [json.loads(line)["value"] for line in out.read_text().splitlines()] == [{"a": "A", "b": "B"}] * 2


def test_trace_headers(n: Any) -> None:
    whole, span = "00f92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
    root = f"1-{whole[:8]}-{whole[8:]}"
    headers = [{"traceparent": f'"00-{whole}-{span}-01"'}, {"traceparent": f"00-{whole.upper()}-{span}-01"},
               {"b3": f"{whole}-{span}-1"}, {"X-B3-TraceId": f'"{whole}"'}, {"sentry-trace": f"{whole}-{span}"},
               {"uber-trace-id": f"{whole[2:]}:f06:0:1"}, {"uber-trace-id": f"{whole}%3A{span}%3A0%3A1"},
               {"X-Amzn-Trace-Id": f"Self=1-0;Root={root};Sampled=1"},
               {"x-datadog-trace-id": str(int(whole[16:], 16)), "x-datadog-tags": f"_dd.p.dm=-1,_dd.p.tid={whole[:16]}"}]
    apply(n, topic("t.headers", mode="shadow", index=["key"]))
    send(n, "t.headers", *((None, b"{}", {k: v.encode() for k, v in h.items()}) for h in headers),
         (b"00ABCDEF12", b'{"total":-1}', {"b3": f"{span}-{span}".encode()}))
    for spelling in (whole, whole.upper(), whole[2:], root, f"{whole}-{span}-1"):
        expect(n, spelling, *[("record", "t.headers")] * len(headers))
    expect(n, headers[-1]["x-datadog-trace-id"], ("record", "t.headers"))
    expect(n, span[2:].upper(), ("record", "t.headers"), ("rejection", "t.headers"))
    expect(n, "abcdef12")


def test_pointers(n: Any) -> None:
    closed = {"format": "json", "schema": {"additionalProperties": False, "properties": {"items": {}}}}
    document = topic("t.items", closed, index=["/items/sku", "/items/0/lot", "/itmes"])
    path = Path(n.base, "items.json")
    path.write_text(json.dumps(document))
    said = writ(n, "apply", "-f", str(path))
    assert said.count("can match nothing") == 1 and "index /itmes" in said, said
    send(n, "t.items", (None, b'{"items":[{"sku":"s-1","lot":"l-1"},[{"sku":["s-2"],"lot":"l-2"}]]}', {}))
    for wanted in ("s-1", "s-2", "l-1"):
        expect(n, wanted, ("record", "t.items"))
    expect(n, "l-2")


if __name__ == "__main__":
    main(sys.modules[__name__])
