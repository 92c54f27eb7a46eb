"""The tools around rules: samples, Confluent's conditions, AsyncAPI, writ describe, and the sample shop."""
import contextlib
import json
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.events_node import EventsCluster, EventsNode

from node import BINARY, ROOT, main, wait

Json = dict[str, Any]
ORDER: Json = {"type": "record", "name": "Order", "fields": [{"name": "total", "type": "long"}]}
VALUE = {"format": "avro", "schema": ORDER, "framing": "confluent", "accept": "compatible"}


@contextlib.contextmanager
def shared() -> Iterator[Any]:
    with EventsNode("--governance", "optional") as n:
        n.make_topic("shop.first", value=VALUE)
        wait(lambda: n.http("GET", "/subjects/shop.first-value/versions/latest")[0] == 200)  # the registry has started
        yield n


def writ(n: Any, *words: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
    done = subprocess.run([BINARY, *words, "--data", n.data], input=stdin, text=True, capture_output=True, timeout=120,
                          check=False)
    assert done.returncode == 0, (words, done.stdout, done.stderr)
    return done


def impacts(n: Any, code: str, *documents: Json) -> list[Json]:
    text = "\n---\n".join(map(json.dumps, documents))
    plan = json.loads(writ(n, "plan", "-f", "-", "--sample", "100", "-o", "json", stdin=text).stdout)
    return [impact for impact in plan["impact"] if impact["code"] == code]


def send(n: Any, topic: str, total: int) -> int:
    return int(n.events("POST", f"/v1/topics/{topic}/records", {"total": total}).status)


def contract(n: Any, topic: str) -> Any:
    return n.http("GET", f"/v1/topics/{topic}")[1]["document"]


def rule(name: str, expression: str, **more: str) -> Json:
    return {"name": name, "expression": expression, "mode": "enforce", **more}


def condition(name: str, expression: str, **more: object) -> Json:
    return {"name": name, "kind": "CONDITION", "type": "CEL", "mode": "WRITE", "expr": expression, **more}


def register(n: Any, subject: str, *rules: Json) -> None:
    n.change("POST", f"/subjects/{subject}/versions", {"schema": json.dumps(ORDER), "ruleSet": {"domainRules": rules}})


def test_another_message_does_not_avoid_a_policy(n: Any) -> None:
    n.change("PUT", "/v1/policies/tenant", {"kind": "Policy", "name": "tenant", "prefix": "shop.two", "rules": [
        rule("own", "value.tenant == null || value.tenant in writer.producers")]}, (201,))
    n.make_topic("shop.two", value={"format": "protobuf", "framing": "confluent", "schema":
                                    'syntax = "proto3"; message A { int32 n = 1; } message B { string tenant = 1; }'})
    prefix = b"\0" + n.http("GET", "/v1/topics/shop.two")[1]["schema_id"].to_bytes(4, "big")
    first, second = (subprocess.run([BINARY, "explain", "shop.two", "-", "--data", n.data], input=prefix + value,
                                    capture_output=True, timeout=120, check=False).stdout
                     for value in (b"\0\x08\x01", b"\x02\x02\x0a\x05other"))
    assert b"pass   policy.tenant#own" in first and b"own: the value is not the message" in second, (first, second)


def test_an_older_version_does_not_avoid_a_policy(n: Any) -> None:
    n.change("PUT", "/v1/policies/older", {"kind": "Policy", "name": "older", "prefix": "shop.older", "rules": [
        rule("own", "value.tenant == null || value.tenant == 'ours'")]}, (201,))
    avro = {**ORDER, "fields": [{"name": "tenant", "type": "string"}, *ORDER["fields"]]}
    proto = 'syntax = "proto3"; message A { int32 n = 1; %s }'
    renamed, moved = "string org = 2 [json_name = 'tenant'];", "optional string tenant = 3;"
    for i, (form, old, new, record) in enumerate((
            ("avro", avro, ORDER, b"\x08%s\x02"),
            ("protobuf", proto % "string tenant = 2;", proto % "reserved 2;", b"\0\x12\x04%s"),
            ("protobuf", proto % renamed, proto % "reserved 2;", b"\0\x12\x04%s"),
            ("protobuf", proto % "string tenant = 2;", proto % f"string old_tenant = 2; {moved}", b"\0\x12\x04%s"),
            ("protobuf", proto % renamed, proto % f"string org = 2; {moved}", b"\0\x12\x04%s"))):
        topic = f"shop.older-{i}"
        n.make_topic(topic, value={**VALUE, "format": form, "schema": old})
        prefix = b"\0" + n.http("GET", f"/v1/topics/{topic}")[1]["schema_id"].to_bytes(4, "big")
        writ(n, "apply", "-f", "-", "--accept", "breaks-schema",
             stdin=json.dumps({**contract(n, topic), "value": {**VALUE, "format": form, "schema": new}}))
        for tenant, outcome in ((b"ours", b"pass"), (b"else", b"fail")):
            said = subprocess.run([BINARY, "explain", topic, "-", "--data", n.data], input=prefix + record % tenant,
                                  capture_output=True, timeout=120, check=False).stdout
            assert outcome + b"   policy.older#own" in said, (form, tenant, said)


def test_an_older_version_that_hides_a_field(n: Any) -> None:
    proto = 'syntax = "proto3"; import "google/protobuf/any.proto"; message A { int32 n = 1; %s }'
    value = {**VALUE, "format": "protobuf", "schema": proto % "google.protobuf.Any body = 2;"}
    policy = {"kind": "Policy", "name": "packed", "prefix": "shop.packed", "rules": [rule("own", "!has(value.body.tenant)")]}
    n.make_topic("shop.packed", value=value)
    prefix = b"\0" + n.http("GET", "/v1/topics/shop.packed")[1]["schema_id"].to_bytes(4, "big")
    assert "whether an Any contains the field" in json.dumps(n.http("POST", "/v1/apply", {"documents": [policy]})[1])
    dropped = {**contract(n, "shop.packed"), "value": {**value, "schema": proto % "reserved 2;"}}
    n.change("POST", "/v1/apply", {"documents": [dropped, policy]})
    said = subprocess.run([BINARY, "explain", "shop.packed", "-", "--data", n.data], input=prefix + b"\0\x12\0",
                          capture_output=True, timeout=120, check=False).stdout
    assert b"own: the record's version of the schema hides a field" in said, said


def test_explain_with_a_repeated_header(n: Any) -> None:
    n.make_topic("shop.twice", value={"format": "bytes"}, rules=[rule("one", "headers.a == '1'")])
    for second, expected in (("a=1", b"pass   rules#one"), ("a=2", b"rule.error at a")):
        said = subprocess.run([BINARY, "explain", "shop.twice", "-", "-H", "a=1", "-H", second, "--data", n.data], input=b"x",
                              capture_output=True, timeout=120, check=False).stdout
        assert expected in said, said


def test_explain_says_which_contract_is_enforced(n: Any) -> None:
    def explain(topic: str) -> str:
        return json.dumps(n.http("POST", f"/v1/topics/{topic}/explain", {"value": {"total": 1}})[1])

    n.make_topic("shop.idle", value=VALUE, retry=["1s"])
    n.kcat("-P", "-t", "shop.idle.dead.g", "-H", "writ-retry-reason=x", stdin="x\n")
    assert "against the contract of shop.idle" in explain("shop.idle.retry-1.g")
    assert "everything is accepted" not in explain("shop.idle.dead.g")  # it needs a reason
    assert "governance is off" not in explain("shop.idle")
    n.change("PUT", "/v1/policies/idle", {"kind": "Policy", "name": "idle", "prefix": "shop.idle", "governance": "off"}, (201,))
    assert "governance is off" in explain("shop.idle")


def test_rules_for_derived_topics_are_reported(n: Any) -> None:
    for rest, count in ((".retry-", 1), (".dead.g", 1), (".quarantine", 1), (".deadline", 0), ("", 0)):
        policy = {"kind": "Policy", "name": "derived", "prefix": "shop.first" + rest, "rules": [rule("all", "true")]}
        assert len(impacts(n, "contract.idle", policy)) == count, rest


def test_a_sample_counts_each_rule(n: Any) -> None:
    n.make_topic("shop.sampled", value=VALUE)
    assert [send(n, "shop.sampled", total) for total in (5, -1, 500, -2)] == [200] * 4
    new = contract(n, "shop.sampled") | {"rules": [
        rule("positive", "value.total > 0", message="must be positive"), rule("not-two", "value.total != -2"),
        rule("small", "value.total < 100", mode="shadow"), rule("punctual", "now == time"),
        rule("known", "writer.principal == 'nobody'")]}
    found = impacts(n, "sample.rule", new)
    assert [impact.get("records") for impact in found] == [2, 1, 1, None, None], found
    assert found[0]["detail"].startswith("rules#positive fails for 2 of 4 records; the first is at partition 0, offset 1: /total")
    assert "must be positive" in found[0]["detail"] and "(shadow)" in found[2]["detail"] and "not tried" in found[4]["detail"]
    (total,) = impacts(n, "sample", new)
    assert total["records"] == 2 and "incomplete, because rules#punctual cannot be tried" in total["detail"], total

    new["value"]["schema"] = ORDER | {"fields": [{"name": "tax", "type": "long", "default": 2}, *ORDER["fields"]]}
    new["rules"] = [rule("gross", "value.total + value.tax > 0")]
    path = "/v1/operations/" + n.change("POST", "/v1/topics/shop.sampled/samples", {"document": new}, (202,))["id"]
    wait(lambda: n.http("GET", path)[1]["state"] != "running")
    result = n.http("GET", path)[1]["result"]
    assert [(one["rule"], one["failed"]) for one in result["rules"]] == [("rules#gross", 1)], result


def test_a_sample_tries_the_rules_of_a_policy(n: Any) -> None:
    for topic, total in ("shop.eu.a", 1), ("shop.eu.b", -1), ("shop.eu.exempt", -1):
        n.make_topic(topic, value=VALUE)
        assert send(n, topic, total) == 200
    exempt = {"kind": "Policy", "name": "exempt", "prefix": "shop.eu.exempt", "rules": [rule("positive", "true")]}
    policy = {"kind": "Policy", "name": "eu", "prefix": "shop.eu.", "rules": [rule("positive", "value.total > 0")]}

    def sampled(*documents: Json) -> list[tuple[str, int]]:
        return [(impact["name"], impact["records"]) for impact in impacts(n, "sample", *documents)]

    n.change("POST", "/v1/apply", {"documents": [exempt]})
    assert sampled(policy) == [("shop.eu.a", 0), ("shop.eu.b", 1)]
    stricter = contract(n, "shop.eu.a") | {"rules": [rule("large", "value.total > 1")]}
    assert sampled(policy, stricter) == [("shop.eu.a", 1), ("shop.eu.b", 1)]
    n.change("POST", "/v1/apply", {"documents": [policy]})
    assert sampled(policy | {"proposals": "review"}) == []
    assert sampled(exempt | {"rules": []}) == [("shop.eu.exempt", 1)]


def test_a_policy_that_tests_for_null_sees_defaults(n: Any) -> None:
    n.change("POST", "/v1/apply", {"documents": [{"kind": "Policy", "name": "own", "prefix": "shop.own.", "rules": [
        rule("first", "value.tenant == null || value.tenant == 'a'"),
        rule("last", "value.tenant == 'a' || null == value.tenant"),
        rule("indexed", "value['tenant'] == null ? true : value['tenant'] == 'a'")]}]})
    proto = "syntax = 'proto2'; message M { optional int32 total = 1; optional string tenant = 2 [default = 'b']; }"
    n.make_topic("shop.own.lacking", value=VALUE)
    n.make_topic("shop.own.default", value={"format": "protobuf", "schema": proto})
    n.make_topic("shop.own.open", value={"format": "json", "schema": {"type": "object", "properties": {"total": {}}}})
    assert [send(n, "shop.own." + name, 1) for name in ("lacking", "default", "open")] == [200, 422, 200]
    assert n.events("POST", "/v1/topics/shop.own.open/records", {"tenant": "b"}).status == 422


def test_conditions_are_copied_on_request(n: Any) -> None:
    register(n, "shop.copied-value", condition("is positive", "message.total != -7 ; message.total > 0", doc="Positive.\nMore."),
             condition("is/positive", "message.total < 100", mode="WRITEREAD", onFailure="NONE,ERROR"),
             condition("off", "false", disabled=True), condition("reading", "false", mode="READ"),
             condition("fields", "value != ''", type="CEL_FIELD"), condition("misspelt", "message.totl > 0"))
    first = writ(n, "adopt", "shop.copied", "--team", "shop", "--rules", "-o", "json").stdout
    writ(n, "apply", "-f", "-", stdin=writ(n, "adopt", "shop.copied", "--team", "shop").stdout)
    assert send(n, "shop.copied", -1) == 200
    wider = contract(n, "shop.copied")
    wider["value"]["schema"] = ORDER | {"fields": [*ORDER["fields"], {"name": "tax", "type": "long", "default": 0}]}
    n.change("POST", "/v1/apply", {"documents": [wider]})
    assert len(impacts(n, "rule.unenforced", wider)) == 4

    done = writ(n, "adopt", "shop.cop*", "--rules")
    assert "fields is not copied: its type is CEL_FIELD" in done.stderr and "misspelt is not copied: rules#misspelt, column 9" in done.stderr
    writ(n, "apply", "-f", "-", stdin=done.stdout)
    assert contract(n, "shop.copied")["rules"] == json.loads(first)["documents"][0]["rules"] == [
        rule("is-positive", "message.total != -7 ; message.total > 0", message="Positive.", dialect="confluent"),
        rule("is-positive-2", "message.total < 100", mode="shadow", dialect="confluent")]
    assert [send(n, "shop.copied", total) for total in (-1, -7, 1, 500)] == [422, 200, 200, 200]
    left = [impact["detail"] for impact in impacts(n, "rule.unenforced", contract(n, "shop.copied"))]
    assert len(left) == 2 and "totl" in left[1], left
    assert "Nothing to change" in writ(n, "apply", "-f", "-", stdin=writ(n, "adopt", "shop.copied", "--rules").stdout).stdout


def test_a_new_version_inherits_the_rule_set(n: Any) -> None:
    mask = {"name": "mask", "kind": "TRANSFORM", "type": "CEL_FIELD", "mode": "WRITE", "tags": ["PII"], "expr": "0"}
    subjects = ["shop.masked-value", "shop.masked-key"]
    for subject in subjects:
        n.change("POST", f"/subjects/{subject}/versions",
                 {"schema": json.dumps(ORDER), "ruleSet": {"domainRules": [mask]}, "metadata": {"tags": {"Order.total": ["PII"]}}})
    writ(n, "apply", "-f", "-", stdin=writ(n, "adopt", "shop.masked", "--team", "shop").stdout)

    def widen(field: str, *words: str) -> list[Any]:
        wider = contract(n, "shop.masked")
        schema = ORDER | {"fields": [*ORDER["fields"], {"name": field, "type": "long", "default": 0}]}
        wider["value"]["schema"] = wider["key"]["schema"] = schema
        assert "ruleSet" in writ(n, "apply", "-f", "-", "--accept", "breaks-schema", *words, stdin=json.dumps(wider)).stdout
        latest = [n.http("GET", f"/subjects/{subject}/versions/latest")[1] for subject in subjects]
        assert n.change("POST", f"/subjects/{subjects[0]}/versions", {"schema": json.dumps(schema)})["id"] == latest[0]["id"]
        assert send(n, "shop.masked", 1) == 200
        return [(field in one["schema"], one.get("ruleSet"), "PII" in str(one.get("metadata"))) for one in latest]

    for field in "tax", "fee":
        assert [(new, rules["domainRules"][0]["name"], tags) for new, rules, tags in widen(field)] == [(True, "mask", True)] * 2
    assert widen("tip", "--accept", "drops-rule-set") == [(True, None, False)] * 2


def test_conditions_that_cannot_be_copied_are_named(n: Any) -> None:
    register(n, "shop.secret-value", condition("positive", "message.total > 0"),
             {"name": "encrypt", "kind": "TRANSFORM", "type": "ENCRYPT", "mode": "WRITEREAD"})
    register(n, "shop.secret-key", condition("keyed", "message.total > 1"))
    done = writ(n, "adopt", "shop.secret", "--team", "shop", "--rules")
    assert "rules:" not in done.stdout and "transforms values" in done.stderr and "applies to keys" in done.stderr, done
    register(n, "shop.inverse-value", condition("banned", "message.total == 7", onSuccess="ERROR", onFailure="NONE"),
             condition("diverted", "message.total == 8", mode="WRITEREAD", onSuccess="DLQ,NONE", onFailure="NONE"),
             condition("plain", "message.total > 0", mode="WRITEREAD", onSuccess="NONE,ERROR"))
    done = writ(n, "adopt", "shop.inverse", "--team", "shop", "--rules")
    assert done.stdout.count("expression:") == 1 and done.stderr.count("onSuccess") == 2, done
    register(n, "shop.many-value", *(condition("é" * 40 + str(i), f"message.total != {i}", doc="€" * 99) for i in range(65)))
    done = writ(n, "adopt", "shop.many", "--team", "shop", "--rules")
    assert done.stderr.count("at most 64 rules") == 1, done.stderr
    writ(n, "apply", "-f", "-", stdin=done.stdout)


def test_the_string_tests_of_conditions(n: Any) -> None:
    uuid = "123e4567-e89b-12d3-A456-426614174000"
    cases = {"isEmail": ("a@example.com", "a@"), "isHostname": ("a.example", "-a"), "isIpv4": ("192.0.2.1", "::1"),
             "isIpv6": ("::1", "192.0.2.1"), "isUri": ("https://a.example/b", "/b"), "isUriRef": ("/b", "%"),
             "isUuid": (uuid, uuid.replace("e", "g"))}
    n.make_topic("shop.strings", value=VALUE, rules=[
        rule(name, f"'{good}'.{name}() && !'{bad}'.{name}()", dialect="confluent") for name, (good, bad) in cases.items()])
    assert send(n, "shop.strings", 1) == 200


def test_a_policy_copies_conditions(n: Any) -> None:
    for mode, copied, status in ("ignore", [], 200), ("shadow", ["shadow"], 200), ("enforce", ["enforce"], 422):
        topic = f"shop.{mode}.orders"
        n.change("PUT", f"/v1/policies/{mode}", {"prefix": f"shop.{mode}.", "adopt": {"team": "shop", "rules": mode}}, (201,))
        register(n, topic + "-value", condition("positive", "message.total > 0"), condition("broken", "message.total >"))
        n.kcat("-L", "-t", topic, "-X", "allow.auto.create.topics=true")
        wait(lambda topic=topic: n.http("GET", f"/v1/topics/{topic}")[1].get("document"))
        assert [one["mode"] for one in contract(n, topic).get("rules", [])] == copied
        assert send(n, topic, -1) == status


def test_export_and_describe(n: Any) -> None:
    own = [rule("odd", "value.total > 0 // a: #b\n  && 'é\\n' != \"{$ref}\"\n", message="yes"), rule("1", "true", mode="shadow"),
           rule("copied", "true ; message.total > 0", dialect="confluent")]
    n.make_topic("shop.shown", value=VALUE, rules=own)
    tag = n.http("GET", "/v1/asyncapi.json?topic=shop.shown")[2]["ETag"]
    n.change("PUT", "/v1/policies/shown", {"prefix": "shop.shown", "rules": [rule("small", "value.total < 9")]}, (201,))
    inherited = [rule("small", "value.total < 9", policy="shown")]
    assert n.http("GET", "/v1/topics/shop.shown/rules")[1]["items"] == inherited + own
    _, exported, headers = n.http("GET", "/v1/asyncapi.json?topic=shop.shown")
    channel = exported["channels"]["shop.shown"]
    assert (channel["x-writ"]["rules"], channel["x-writ-inherited-rules"]) == (own, inherited) and headers["ETag"] != tag
    for form in "yaml", "json":
        text = writ(n, "export", "--asyncapi", "--topic", "shop.shown", "-o", form).stdout
        assert "Nothing to change" in writ(n, "apply", "-f", "-", stdin=text).stdout
    assert "\nRules\nsmall (enforce, from the Policy shown)\n    value.total < 9\n" in writ(n, "describe", "topic", "shop.shown").stdout
    assert "Rules" not in writ(n, "describe", "topic", "shop.first").stdout


def test_the_rules_of_the_shop_compile() -> None:
    subprocess.run([BINARY, "check", "-f", ROOT + "/deploy/samples/shop/contracts"], check=True, timeout=120)


@suite("soak")
def test_a_sample_gives_up_on_a_partition_without_a_leader() -> None:
    with EventsCluster() as c:
        c.make_topic("shop.single", 3, replicas=1)
        c.call("kill", "3")
        wait(lambda: sum(leader in (1, 2) for leader in c.leaders("shop.single")) == 2 and 3 not in c.leaders("shop.single"))
        stricter = {"kind": "Topic", "name": "shop.single", "team": "shop", "partitions": 3, "replicas": 1,
                    "value": {"format": "bytes"}, "key": {"required": True}}
        began = time.monotonic()
        done = c.writ("plan", "-f", "-", "--sample", "10", stdin=json.dumps(stricter), check=False, timeout=200)
        assert done.returncode == 3 and "shop.single" in done.stderr and time.monotonic() - began < 100, done


if __name__ == "__main__":
    main(sys.modules[__name__])
