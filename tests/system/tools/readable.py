"""For a person, values and changed schemas are shown readably. Piped output and -o json are as programs know them."""
import json
import pathlib
import sys
from typing import Any

from kafka import KafkaProducer

import node
from tools.terminal import on_terminal, piped

BASE = [{"kind": "Team", "name": "t"},
        {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]}]


def long(n: int) -> bytes:
    n, out = (n << 1) ^ (n >> 63), b""
    while n > 127:
        n, out = n >> 7, out + bytes([n & 127 | 128])
    return out + bytes([n])


def unscaled(n: int, size: int) -> bytes:
    return long(size) + n.to_bytes(size, "big", signed=True)


def logical(kind: str, name: str, /, **more: Any) -> dict[str, Any]:
    return {"type": kind, "logicalType": name, **more}


def record(name: str, types: list[Any]) -> dict[str, Any]:
    return {"type": "record", "name": name, "fields": [{"name": f"f{i}", "type": t} for i, t in enumerate(types)]}


MONEY = logical("bytes", "decimal", precision=50, scale=2)
# The type, a value's bytes, and how it is shown.
FIELDS = [
    (MONEY, unscaled(1250, 2), "12.50"), (MONEY, unscaled(-5, 1), "-0.05"), (MONEY, unscaled(-256, 2), "-2.56"),
    (MONEY, unscaled(0, 1), "0.00"), (MONEY, unscaled(10**45 + 1, 20), "1" + "0" * 43 + ".01"),
    (["null", MONEY], long(1) + unscaled(128, 2), "1.28"), (["null", "int"], long(1) + long(7), '{"int":7}'),
    (logical("fixed", "decimal", name="D", size=4, precision=9), (-7).to_bytes(4, "big", signed=True), "-7"),
    (logical("bytes", "big-decimal"), long(3) + unscaled(12, 1) + long(-3), "12e3"),
    (logical("int", "date"), long(20484), '"2026-01-31"'), (logical("int", "date"), long(-1), '"1969-12-31"'),
    (logical("int", "time-millis"), long(34200005), '"09:30:00.005"'),
    (logical("long", "timestamp-micros"), long(-1), '"1969-12-31T23:59:59.999999Z"'),
    (logical("long", "timestamp-millis"), long(2**63 - 1), str(2**63 - 1)),
    (logical("long", "local-timestamp-nanos"), long(1769851800000000001), '"2026-01-31T09:30:00.000000001"'),
    (logical("fixed", "uuid", name="U", size=16), bytes(range(16)), '"00010203-0405-0607-0809-0a0b0c0d0e0f"'),
    (logical("fixed", "duration", name="S", size=12), bytes([1, 0, 0, 0, 2, 0, 0, 0, 0xE9, 3, 0, 0]), '"P1M2DT1.001S"'),
    ({"type": "int", "connect.name": "io.debezium.time.Date"}, long(20484), '"2026-01-31"'),
    (record("io.debezium.data.VariableScaleDecimal", ["int", "bytes"]), long(1) + unscaled(15, 1), "1.5"),
]
PROTO = """syntax = "proto3"; import "confluent/type/decimal.proto"; import "google/type/date.proto";
message M { confluent.type.Decimal sum = 1; google.type.Date day = 2; }"""


def test_values() -> None:
    topics = [{"name": "avro", "value": {"format": "avro", "schema": record("R", [t for t, _, _ in FIELDS])},
               "key": {"format": "avro", "schema": logical("int", "date")}},
              {"name": "proto", "value": {"format": "protobuf", "schema": PROTO}}]
    with node.Node() as n:
        status, told, _ = n.http("POST", "/v1/apply", {"documents": BASE + [{"kind": "Topic", "team": "t", **t} for t in topics]})
        assert status == 200, told
        producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", api_version=(2, 6))
        producer.send("avro", b"".join(data for _, data, _ in FIELDS), long(20484)).get(60)
        producer.send("proto", bytes.fromhex("0a060a0204e21802 120708ea0f1001181f")).get(60)
        producer.close()
        read = ("read", "avro", "--data", n.data)
        shown = "{" + ",".join(f'"f{i}":{text}' for i, (_, _, text) in enumerate(FIELDS)) + "}"
        for told in on_terminal(80, *read), piped(*read, "--readable"), piped(*read, "--readable", "--key", "20484"):
            assert shown in told and 'key "2026-01-31"' in told, told
        assert '"f4":1' + "0" * 43 + '.01,"f5":{"bytes":1.28}' in piped(*read, "--key", "2026-01-31")
        assert json.loads(on_terminal(80, *read, "-o", "json"))["value"]["f9"] == 20484
        assert '{"sum":12.50,"day":"2026-01-31"}' in on_terminal(80, "read", "proto", "--data", n.data)
        assert '"value":"BOI="' in piped("read", "proto", "--data", n.data)


def test_schema_changes() -> None:
    def schema(n: int) -> dict[str, Any]:
        return {"type": "record", "name": "R", "doc": "long " * 500,
                "fields": [{"name": f"f{i}", "type": "int", "default": 0} for i in range(n)]}

    def lines(told: str) -> list[str]:
        return [line for line in told.splitlines() if line.startswith("  ")]
    with node.Node() as n:
        path = pathlib.Path(n.base) / "all.json"
        files = ("-f", str(path), "--data", n.data)

        def planned(fields: int) -> list[str]:
            value = {"format": "avro", "framing": "confluent", "schema": schema(fields)}
            path.write_text(json.dumps([*BASE, {"kind": "Topic", "name": "a", "team": "t", "value": value}]))
            return lines(piped("plan", *files))
        planned(1)
        piped("apply", *files)
        plan = planned(2)
        assert len(plan) == 2 and lines(on_terminal(200, "apply", *files)) == plan, plan
        plan = planned(3)
        assert lines(piped("apply", *files, "--readable")) == plan
        plan = planned(4)
        assert lines(piped("apply", *files)) == plan
        planned(5)
        assert "difference" not in on_terminal(200, "apply", *files, "-o", "json")
        plan = planned(6)
        n.http("POST", "/subjects/a-value/versions", {"schema": json.dumps(schema(6))})
        node.wait(lambda: n.http("GET", "/v1/proposals")[1]["items"])
        proposal = n.http("GET", "/v1/proposals")[1]["items"][0]["id"]
        assert lines(on_terminal(200, "proposal", "accept", str(proposal), "--data", n.data)) == plan


if __name__ == "__main__":
    node.main(sys.modules[__name__])
