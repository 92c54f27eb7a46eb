"""Rules in contracts and Policies on a real node (docs/how-to/write-rules.md, docs/reference/rules.md)."""
import contextlib
import json
import pathlib
import re
import sys
from collections.abc import Iterator
from typing import Any

from governing import TEAM
from suites import suite
from support.command_line import writ
from support.examples import example
from support.proving import next_millisecond, prove
from support.signing import PRODUCER, apply, new_key, post, read, signed
from support.team_member import MemberNode
from support.transcripts import assert_in_order, typed

import node

PAGE = "docs/how-to/write-rules.md"
OPEN = {**PRODUCER, "name": "open", "principals": ["anonymous", "admin"]}
SCHEMA = {"type": "object", "required": ["n"], "properties": {"n": {"type": "integer"}}}
POSITIVE = {"name": "positive", "expression": "value.n > 0", "message": "must be positive"}
SMALL = {"name": "small", "expression": "value.n < 10", "mode": "shadow"}


def topic(name: str, *rules: Any, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "orders", "value": {"format": "json", "schema": SCHEMA},
            "rules": list(rules), **more}


def policy(prefix: str, expression: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Policy", "name": prefix, "prefix": prefix, "rules": [{"name": "p", "expression": expression}], **more}


def send(n: Any, name: str, *numbers: int, key: str = "") -> Any:
    headers = {"Content-Type": "application/vnd.writ.records+json", **({"Idempotency-Key": key} if key else {})}
    body = {"records": [{"value": {"n": x}, "headers": {"correlation-id": f"{name}-{x}"}} for x in numbers]}
    return n.http("POST", f"/v1/topics/{name}/records", body, headers=headers)[1]["records"]


def wait_counted(n: Any, name: str, rule: str, outcome: str, count: int) -> None:
    series = f'writ_rule_violations_total{{topic="{name}",rule="{rule}",outcome="{outcome}"}} {count}\n'
    node.wait(lambda: series in n.http("GET", "/metrics")[1])
    node.wait(lambda: count == sum(e["count"] for e in n.http("GET", f"/v1/rejections?topic={name}")[1]["items"]
                                   if (e["rule"], e["outcome"]) == (rule, outcome)))


@contextlib.contextmanager
def shared() -> Iterator[tuple[node.Node]]:
    with node.Node() as n:
        apply(n, TEAM, PRODUCER, OPEN)
        yield (n,)


def test_an_undeclared_property_does_not_avoid_a_policy(n: Any) -> None:
    apply(n, policy("shop.loose", "!has(value.tenant) || value.tenant == 'a'"), topic("shop.loose"))
    statuses = [n.http("POST", "/v1/topics/shop.loose/records", {"n": 1, **more})[0] for more in ({}, {"tenant": "a"}, {"tenant": "b"})]
    assert [status < 300 for status in statuses] == [True, True, False], statuses


def test_as_the_page_says() -> None:
    with MemberNode() as n:
        follow_the_page(n, n.admit("billing"))


def follow_the_page(n: Any, member: dict[str, str]) -> None:
    team, contract = example(PAGE, "contract").split("---\n", 1)
    tenants, by = example(PAGE, "tenants"), member["WRIT_TOKEN"]
    assert team == "kind: Team\nname: billing\n"
    path = pathlib.Path(n.base, "invoices.yaml")
    path.write_text(contract)
    told = typed('cd "$BASE"\n' + example(PAGE, "commands"), n.base, BASE=n.base, **member)  # typed() rewrites /tmp
    assert_in_order(example(PAGE, "output").splitlines(), told)
    path.write_text('{"id": "i", "net": 1000.10, "tax": 0.20, "total": 1000.30}')
    assert "\naccepted" in writ(n, "explain", "billing.invoices", str(path), "--record-key", "i", by=by)
    path.write_text(contract.replace("value.total,", "value.totl,"))
    assert_in_order(["column 32", '"total"', "rule.invalid"], writ(n, "plan", "-f", str(path), by=by, code=1))
    path.write_text(contract.replace("< 1000", "< 500"))
    assert '/small/expression: "value.total < 1000" -> "value.total < 500"' in writ(n, "plan", "-f", str(path), by=by)
    path.write_text(tenants.replace("name: tenants", "name: billing\nowner: billing"))  # the prefix has a Policy already
    assert "policy.billing#own-tenant: records that violate it" in writ(n, "apply", "-f", str(path))


def test_common_rules_compile(n: Any) -> None:
    rows = re.findall(r"\| `(.*)` \|$", pathlib.Path(node.ROOT, PAGE).read_text(), re.MULTILINE)
    schema = """syntax = "proto3"; import "google/protobuf/timestamp.proto";
        message M { message L { int32 quantity = 1; string sku = 2; } enum S { NEW = 0; SHIPPED = 1; }
        google.protobuf.Timestamp start = 1; google.protobuf.Timestamp end = 2; optional string coupon = 3;
        S status = 4; optional string carrier = 5; repeated L lines = 6; string tenant = 7; double total = 8; }"""
    rules = [{"name": f"r{i}", "expression": row.replace("\\|", "|")} for i, row in enumerate(rows)]
    assert rules
    apply(n, topic("shop.common", *rules, value={"format": "protobuf", "schema": schema}))


def test_rejection(n: Any) -> None:
    apply(n, topic("shop.strict", POSITIVE, SMALL))
    bad, good = send(n, "shop.strict", 0, 11)
    assert [bad[k] for k in ("code", "rule", "path", "detail")] == [
        "rule.failed", "rules#positive", "/n", "positive: must be positive"], bad
    assert good["offset"] == 0 and "rules#small" in json.dumps(good), good
    n.produce("shop.strict", ['{"n":-1}'], check=False)
    n.produce("shop.strict", ['{"n":12}', '{"n":13}', '{"n":1}'])
    wait_counted(n, "shop.strict", "rules#positive", "refused", 2)
    wait_counted(n, "shop.strict", "rules#small", "shadow", 3)
    node.wait(lambda: "positive: must be positive" in json.dumps(n.http("GET", "/v1/trace/shop.strict-0")[1]))


def test_a_missing_header_over_http(n: Any) -> None:
    apply(n, topic("shop.headed", {"name": "a", "expression": "'a' in headers"},
                   {"name": "b", "expression": "string(value.n) == headers['b']"}))
    for query, hinted in ("", True), ("header=a:1", True), ("header=a:1&header=b:2", False):
        status, body = n.http("POST", f"/v1/topics/shop.headed/records?{query}", {"n": 1})[:2]
        assert status == 422 and ("?header=NAME:VALUE" in json.dumps(body)) == hinted, body


def test_undelete_warns_of_a_rule_that_does_not_fit(n: Any) -> None:
    apply(n, topic("shop.back"), policy("shop.back", "true", deletion={"grace": "1h"}))
    writ(n, "delete", "topic", "shop.back", "--accept", "loses-records")
    apply(n, policy("shop.back", "value.other > 0", deletion={"grace": "1h"}))
    assert "warning: a Policy's rule does not fit" in writ(n, "topic", "undelete", "shop.back")


def test_quarantine_beside_shadow(n: Any) -> None:
    sender = {"name": "sender", "expression": "writer.principal == 'anonymous' || value.n > 0"}
    apply(n, topic("shop.held", POSITIVE, SMALL, mode="quarantine"))
    for _ in range(2):  # the repeat has the same outcomes
        told = send(n, "shop.held", 0, 11, 1, key="k")
        assert [r.get("offset") for r in told] == [None, 1, 2] and told[0]["status"] == 202, told
    n.produce("shop.held", ['{"n":-1}'])
    wait_counted(n, "shop.held", "rules#positive", "quarantined", 2)
    wait_counted(n, "shop.held", "rules#small", "shadow", 1)
    apply(n, topic("shop.held", sender, mode="quarantine"))
    assert "sender: must satisfy" in writ(n, "redrive", "shop.held", code=1)
    assert [r["value"]["n"] for r in read(n, "shop.held")] == [11, 1, -1]


def test_retry_topics(n: Any) -> None:
    apply(n, topic("shop.again", {"name": "w", "expression": "writer.principal == 'admin'"}, POSITIVE, retry=["1s"]))
    for number in 1, 0:
        n.produce("shop.again.retry-1.g", [json.dumps({"n": number})], "-H", "writ-retry-reason=x", check=number > 0)
    wait_counted(n, "shop.again.retry-1.g", "rules#positive", "refused", 1)


def test_proposals_and_older_schemas(n: Any) -> None:
    def avro(*fields: Any) -> str:
        return json.dumps({"type": "record", "name": "R", "fields": fields})

    def register(schema: str) -> Any:
        return n.http("POST", "/subjects/shop.avro-value/versions", {"schema": schema})

    number, note = {"name": "n", "type": "int"}, {"name": "note", "type": "string", "default": "none"}
    value = {"format": "avro", "framing": "confluent", "compatibility": "BACKWARD", "accept": "compatible",
             "schema": avro(number)}
    apply(n, topic("shop.avro", POSITIVE, value=value),
          policy("shop.avro", "!has(value.note) || value.note == 'none'", proposals="compatible"))
    frame = b"\0" + register(avro(number))[1]["id"].to_bytes(4, "big")
    assert register(avro(note, number))[0] == 422  # the Policy's rule begins to apply
    proposal = n.http("GET", "/v1/proposals")[1]["items"][0]["id"]
    assert "rule.affected" in json.dumps(n.http("POST", f"/v1/proposals/{proposal}/accept", {})[1])
    assert register(avro(note, number, {"name": "other", "type": "int", "default": 0}))[0] == 200
    assert post(n, ("shop.avro", b"k", frame + b"\2", []))["offset"] == 0
    assert post(n, ("shop.avro", b"k", frame + b"\1", []))["rule"] == "rules#positive"
    assert register(avro(note))[0] != 200
    proposal = n.http("GET", "/v1/proposals")[1]["items"][0]["id"]
    assert "rule.invalid" in json.dumps(n.http("POST", f"/v1/proposals/{proposal}/accept", {})[1])


@suite("gate")
def test_proofs_and_restore() -> None:
    name = "shop.proven"
    with node.Node() as n, node.Node() as second:
        own = {"name": "own", "expression": "writer.producers == ['shop']"}
        apply(n, TEAM, PRODUCER, OPEN, topic(name, own, POSITIVE, signing={"groups": "allow", "window": "1h"}),
              policy(name, "value.n < 5"))
        assert post(n, signed(new_key(n), name, 2)[1])["offset"] == 0
        assert send(n, name, 1)[0]["rule"] == "rules#own"
        next_millisecond()
        apply(n, policy(name, "value.n > 5"))
        writ(n, "backup", f"{n.base}/backup")
        writ(second, "restore", f"{n.base}/backup")
        writ(second, "restore", "--open")
        for cluster in n, second:
            told = prove(cluster, name, 0)
            assert_in_order([f"meets the rule policy.{name}#p (value.n < 5)", "meets the rule rules#positive"], told["proves"])
            assert_in_order(["a Policy changed at", "rules#own"], told["cannot_prove"])
            assert send(cluster, name, 1)[0]["rule"] == f"policy.{name}#p"
        writ(n, "delete", "policy", name)
        apply(n, topic(name + ".raw", value={"format": "bytes"}))
        assert "a rule does not fit the topic" in writ(n, "restore", f"{n.base}/backup", "--beside", code=1)
        assert "(value.n < 5)" in prove(n, name, 0)["proves"]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
