"""value.protovalidate on a real node (docs/reference/rules.md#protovalidate)."""
import contextlib
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

from governing import TEAM
from policies.rules import OPEN, wait_counted
from support.command_line import writ
from support.examples import example
from support.signing import apply, post
from support.transcripts import assert_in_order

import node

PAGE = "docs/reference/rules.md"
STAND_IN = """syntax = "proto3"; package buf.validate; import "google/protobuf/descriptor.proto";
extend google.protobuf.FieldOptions { Rules field = 1159; Rules predefined = 1160; }
message Rule { string id = 1; string message = 2; string expression = 3; }
message Rules { repeated Rule cel = 1; bool required = 2; oneof type { Strings string = 3; } }
message Strings { bool email = 1 [(predefined).cel = { id: "string.email", expression: "this.isEmail()" }]; }
"""
GOOD, BAD = b"\n\3a@b", b"\n\6secret"


def schema(expression: str, more: str = "") -> str:
    return f"""syntax = "proto3"; import "v.proto"; message First {{}}
        message M {{ string s = 1 [(buf.validate.field).cel = {{ id: "x", expression: "{expression}" }}]; {more} }}
//// file v.proto\n{STAND_IN}"""


def topic(name: str, mode: str, text: str, **value: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "orders", "type": "M",
            "value": {"format": "protobuf", "schema": text, "protovalidate": mode, **value}}


def plan(n: Any, document: Any) -> str:
    return json.dumps(n.http("POST", "/v1/plan", {"documents": [document]})[1])


@contextlib.contextmanager
def shared() -> Iterator[tuple[node.Node]]:
    with node.Node() as n:
        apply(n, TEAM, OPEN, {"kind": "Policy", "name": "shop", "prefix": "shop.", "proposals": "compatible"})
        yield (n,)


def test_as_the_page_says(n: Any) -> None:
    base = pathlib.Path(n.base)
    (base / "buf/validate").mkdir(parents=True)
    (base / "buf/validate/validate.proto").write_text(STAND_IN)
    (base / "signup.proto").write_text(example(PAGE, "protovalidate-schema"))
    (base / "signups.yaml").write_text(example(PAGE, "protovalidate-contract"))
    writ(n, "apply", "-f", str(base / "signups.yaml"))
    good, bad, odd = (post(n, ("shop.signups", b"k", value, [])) for value in (GOOD, BAD, GOOD + b"\x10\1"))
    assert good["offset"] == 0 and odd["detail"] == "seats.even: must be even", (good, odd)
    assert (bad["code"], bad["rule"], bad["path"]) == ("rule.failed", "protovalidate#string.email", "/email"), bad


def test_modes(n: Any) -> None:
    name, text = "shop.modes", schema("this.isEmail() ? '' : this")
    for offset, mode in enumerate(("ignore", "shadow")):
        apply(n, topic(name, mode, text))
        assert post(n, (name, b"k", BAD, []))["offset"] == offset
    apply(n, topic(name, "enforce", text))
    assert "secret" in post(n, (name, b"k", BAD, []))["detail"]
    for outcome in "shadow", "refused":
        wait_counted(n, name, "protovalidate#x", outcome, 1)
    assert not any("secret" in e["detail"] for e in n.http("GET", f"/v1/rejections?topic={name}")[1]["items"])


def test_plans(n: Any) -> None:
    name, plain = "shop.plans", 'syntax = "proto3"; message M { string s = 1; }'
    assert "rule." not in plan(n, topic(name, "enforce", plain))
    assert "rule." not in plan(n, topic(name, "ignore", schema("this.isNovel()")))
    assert_in_order(["rule.unsupported", "M.s", "isNovel"], plan(n, topic(name, "shadow", schema("this.isNovel()"))))
    assert "rule.invalid" in plan(n, topic(name, "enforce", schema("this > 1")))
    assert "example.invalid" in plan(n, topic(name, "enforce", schema("this.isEmail()"), examples=[{"s": "x"}]))
    apply(n, topic(name, "enforce", schema("this.isEmail()")))
    assert "producers.rejected" not in plan(n, topic(name, "enforce", schema("this.isEmail()", "bool b = 2;")))
    assert_in_order(["producers.rejected", "rule.options"], plan(n, topic(name, "enforce", schema("this.isUri()"))))
    changed = pathlib.Path(n.dir, "changed.json")
    changed.write_text(json.dumps(topic(name, "enforce", schema("this.isUri()"))))
    assert f"warning: Topic {name}: " in writ(n, "plan", "-f", str(changed))


def test_proposals_and_older_schemas(n: Any) -> None:
    def register(mode: str, text: str) -> Any:
        return n.http("POST", f"/subjects/shop.{mode}-value/versions", {"schemaType": "PROTOBUF", "schema": text})

    for mode in "ignore", "enforce":
        apply(n, topic(f"shop.{mode}", mode, schema("this != ''"), framing="confluent", compatibility="BACKWARD"))
        frame = b"\0" + register(mode, schema("this != ''"))[1]["id"].to_bytes(4, "big") + b"\2\2"
        assert register(mode, schema("this != ''", "bool b = 2;"))[0] == 200
        assert (register(mode, schema("this.isEmail()", "bool b = 2;"))[0] == 200) == (mode == "ignore")
    assert post(n, ("shop.enforce", b"k", frame + BAD, []))["offset"] == 0
    writ(n, "proposal", "accept", str(n.http("GET", "/v1/proposals")[1]["items"][0]["id"]))
    assert post(n, ("shop.enforce", b"k", frame + BAD, []))["rule"] == "protovalidate#x"
    assert post(n, ("shop.enforce", b"k", frame + GOOD, []))["offset"] == 1


if __name__ == "__main__":
    node.main(sys.modules[__name__])
