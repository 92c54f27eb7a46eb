"""The guard checks-nothing, which blocks new mistakes and leaves stored ones alone."""
import json
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from suites import suite
from support.command_line import apply, writ
from support.teams import team, topic
from support.webhook_receiver import POLICY

from node import BINARY, Node, main

CASE_DEFAULTS = suite("gate")
Json = dict[str, Any]
ORDER = {"type": "object", "additionalProperties": False, "properties": {"total": {"type": "integer"}}}
MISSPELLED = ORDER | {"requierd": ["total"]}
PROTO = {"format": "protobuf", "schema": 'syntax = "proto3"; message Address { string street = 1; } message Placed { int64 cents = 1; }'}


def contract(schema: Any, name: str = "shop.a", **more: Any) -> Json:
    return topic(name, "shop", value={"format": "json", "compatibility": "NONE", "schema": schema}, **more)


def hook(*conditions: str, **more: Any) -> Json:
    return {"kind": "Webhook", "name": "shop.hook", "team": "shop", "topic": "shop.a", "url": "http://127.0.0.1:9/",
            "filter": {"where": conditions}, **more}


def guarded(n: Node, *documents: Json) -> list[str]:
    """Returns the pointers of the guards, which must be all that blocks the change."""
    status, body = n.http("POST", "/v1/apply", {"documents": documents})[:2]
    assert status == 422 and all(e["code"] == "checks-nothing" and e["guard"] for e in body["errors"]), body
    return [e["pointer"] for e in body["errors"]]


def force(n: Node, *documents: Json) -> None:
    n.change("POST", "/v1/apply", {"documents": documents, "accept": ["checks-nothing"]})


def test_a_new_mistake_is_blocked_and_a_stored_one_is_not() -> None:
    with Node() as n, tempfile.TemporaryDirectory() as directory:
        apply(n, team("shop"))
        for schema in (MISSPELLED, {"definitions": {"Order": ORDER}}):
            assert guarded(n, contract(schema)) == ["/documents/0/value/schema"]
        assert guarded(n, contract(ORDER, key={"format": "json", "schema": {"tpye": "string"}})) == ["/documents/0/key/schema"]
        assert guarded(n, topic("shop.p", "shop", type="Placd", value=PROTO)) == ["/documents/0/type"]
        single = PROTO | {"schema": 'syntax = "proto3"; message Address { string street = 1; }'}
        assert guarded(n, topic("shop.p", "shop", type="shop.Placed", value=single)) == ["/documents/0/type"]
        apply(n, topic("shop.event", "shop", type="shop.address.changed", value=single))
        assert n.http("GET", "/v1/topics/shop.a")[0] == 404
        apply(n, contract({}, "shop.any"), topic("shop.right", "shop", type="Placed", value=PROTO))

        force(n, contract(MISSPELLED), topic("shop.p", "shop", type="Placd", value=PROTO))
        apply(n, contract(MISSPELLED), topic("shop.p", "shop", type="Placd", value=PROTO, description="Changed."))
        apply(n, contract(MISSPELLED | {"title": "Order"}))
        assert guarded(n, contract(MISSPELLED | {"minPropertes": 1})) == ["/documents/0/value/schema"]

        exported = pathlib.Path(directory) / "all.yaml"
        exported.write_text(writ(n, "export"))
        assert "Nothing to change" in writ(n, "apply", "-f", str(exported))
        for words, code in ((["--against", str(exported)], 0), ([], 1), (["--accept", "checks-nothing"], 0)):
            done = subprocess.run([BINARY, "check", "-f", exported, *words], capture_output=True, text=True, timeout=60, check=False)
            assert done.returncode == code, done
        writ(n, "backup", directory + "/backup")
        with Node() as empty:
            writ(empty, "restore", directory + "/backup")
            assert "requierd" in json.dumps(empty.http("GET", "/v1/topics/shop.a")[1])


def test_a_filter_that_can_never_match_is_blocked() -> None:
    renamed = ORDER | {"properties": {"sum": {"type": "integer"}}}
    with Node() as n:
        apply(n, team("shop"), POLICY, contract(ORDER))
        assert guarded(n, hook("/totl=1")) == ["/documents/0/filter/where"]
        assert guarded(n, contract(ORDER), hook("/payed=true")) == ["/documents/1/filter/where"]
        apply(n, hook("/total=1"))
        assert guarded(n, contract(renamed)) == ["/documents/0/value/schema"]
        force(n, contract(renamed))
        apply(n, contract(renamed | {"title": "Order"}))
        apply(n, hook("/total=1", concurrency=2))


def test_a_filter_needs_a_value_that_a_record_can_have() -> None:
    def states(*names: str) -> Json:
        return contract({"type": "object", "properties": {"state": {"enum": names}}})

    with Node() as n:
        apply(n, team("shop"), POLICY, states("new", "paid"))
        for conditions in (["/state=PAID"], ["/state=new", "/state=paid"], ["/n=1", "/n=2"]):
            assert guarded(n, hook(*conditions)) == ["/documents/0/filter/where"]
        apply(n, hook("/state=paid", "/n=1", "/n=1.0"))
        assert guarded(n, states("new")) == ["/documents/0/value/schema"]
        force(n, hook("/state=new", "/state=paid"))
        apply(n, hook("/state=new", "/state=paid", concurrency=2))


if __name__ == "__main__":
    main(sys.modules[__name__])
