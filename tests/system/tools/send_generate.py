"""writ send --generate, with a contract of each format."""
import json
import re
import subprocess
import sys
from typing import Any

from support.framework_requests import GOVERNED, TEAM, record

import node

WRITER = {"kind": "Producer", "name": "all", "team": "data", "topics": ["*"], "principals": ["admin"]}
OBJECT = {"type": "object", "required": ["id", "count"],
          "properties": {"id": {"type": "string", "pattern": "^o-[0-9]{4}$"}, "count": {"type": "integer"}, "note": {"type": "string"}}}
AVRO = record({"name": "id", "type": "string"}, {"name": "count", "type": "int"},
              {"name": "total", "type": ["null", {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}]})
PROTO = 'syntax = "proto3"; message Other { bool b = 1; } message Row { string id = 1; int32 count = 2; }'
POSITIVE = {"name": "positive", "expression": "value.count > 0"}


def topic(name: str, form: str, schema: object, framing: str = "none", **more: object) -> dict[str, object]:
    return {"kind": "Topic", "name": name, "team": "data", "partitions": 1,
            "value": {"format": form, "schema": schema, "framing": framing}, **more}


def run(n: node.Node, *words: str, reply: str = "y\n") -> subprocess.CompletedProcess[str]:
    return subprocess.run([node.BINARY, *words, "--data", n.data], input=reply, capture_output=True, text=True, timeout=120, check=False)


def stored(n: node.Node, name: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in run(n, "read", name, "--from", "start", "-o", "json").stdout.split("\n") if line]


def generate(n: node.Node, name: str, count: int, *more: str) -> list[dict[str, Any]]:
    done = run(n, "send", name, "--generate", str(count), *more)
    assert (done.returncode, done.stdout) == (0, f"{count} stored\n"), done
    return stored(n, name)[-count:]


def test_generated_records() -> None:
    with node.Node(*GOVERNED) as n:
        n.change("POST", "/v1/apply", {"documents": [
            TEAM, WRITER, {"kind": "Policy", "name": "ruled", "prefix": "ruled.", "rules": [POSITIVE]},
            topic("ruled.json", "json", OBJECT),
            topic("msgpack", "msgpack", OBJECT, rules=[POSITIVE], key={"format": "string", "required": True}),
            topic("avro", "avro", AVRO, "header", rules=[POSITIVE], key={"format": "avro", "schema": {"type": "long"}, "framing": "confluent"}),
            topic("protobuf", "protobuf", PROTO, "confluent", rules=[POSITIVE], type="Row"),
            topic("compacted", "json", OBJECT, retention={"cleanup": "compact"}),
            topic("once", "json", OBJECT, once={"header": "id"}),
            topic("events", "json", OBJECT, once={"id": "cloudevent"}),
            topic("never", "json", OBJECT, rules=[POSITIVE, {"name": "magic", "expression": "value.count * 2 == 7"}]),
            {"kind": "Topic", "name": "bytes", "team": "data", "value": {"format": "bytes"}}]})
        for reply in ("", "n\n"):
            done = run(n, "send", "avro", "--generate", "3", reply=reply)
            assert done.returncode == 1 and "Send 3? [y/N]" in done.stderr and not stored(n, "avro"), done
        for name in ("ruled.json", "msgpack", "avro", "protobuf"):
            records = generate(n, name, 30)
            assert all(r["value"]["count"] > 0 for r in records), records
            assert all((r["key"] is not None) == (name in ("msgpack", "avro")) for r in records), records
        for name in ("once", "events", "once"):
            assert len(generate(n, name, 5)) == 5
        assert len({r["key"] for r in generate(n, "compacted", 5)} - {None}) == 5
        first, same, other = ([r["value"] for r in generate(n, "ruled.json", 20, "--seed", seed)] for seed in "778")
        assert first == same != other
        assert all(r["key"] == r["value"]["id"] for r in generate(n, "msgpack", 5, "--key-field", "/id"))
        for name, text in (("never", "candidates fail rules#magic"), ("never", "send them with --file"),
                           ("bytes", "no contract with a schema")):
            done = run(n, "send", name, "--generate", "1")
            assert done.returncode == 1 and text in done.stderr and not stored(n, name), done
        for words in (["--seed", "1"], ["--generate", "0"], ["--generate", "1", "{}"], ["--generate", "1", "--seed", "-1"]):
            assert run(n, "send", "avro", *words).returncode == 2, words


def test_literals_of_rules() -> None:
    texts = ("cur", "id", "order_code", "email")
    expressions = ("value.cur in ['EUR', 'USD']", "value.id.startsWith('ord_')", "value.id.endsWith('.x')",
                   r"value.order_code.matches('^ORD-\\d{6}$')", "value.email.contains('@') && 73519264 == value.count")
    rules = [{"name": f"r{i}", "expression": e} for i, e in enumerate(expressions)]
    plain = {"type": "object", "required": [*texts, "count"],
             "properties": {"count": {"type": "integer"}, **{t: {"type": "string"} for t in texts}}}
    schemas = {"json": plain, "msgpack": plain,
               "avro": record({"name": "count", "type": "long"}, *({"name": t, "type": ["null", "string"]} for t in texts)),
               "protobuf": 'syntax = "proto3"; message Row { int64 count = 1; string cur = 2; string id = 3; '
                           "string order_code = 4; string email = 5; }"}
    with node.Node(*GOVERNED) as n:
        n.change("POST", "/v1/apply", {"documents": [TEAM, WRITER, *(topic(f, f, s, rules=rules) for f, s in schemas.items())]})
        for name in schemas:
            first, same = (json.dumps([r["value"] for r in generate(n, name, 30)]) for _ in range(2))
            assert first == same and "EUR" in first and "USD" in first, first
            assert len(set(re.findall(r"ORD-\d{6}", first))) > 10, first


if __name__ == "__main__":
    node.main(sys.modules[__name__])
