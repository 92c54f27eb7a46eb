"""Changes that keep records valid but alter their meaning, and additions, which have a guard of their own."""
import json
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from suites import suite
from support.command_line import apply, writ
from support.teams import team, topic

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
Json = dict[str, Any]
TEXT, NUMBER = {"type": "string"}, {"type": "number"}
BREAKS, EXTENDS = "breaks-schema", "extends-schema"


def shape(**members: Any) -> Json:
    return {"type": "object", "properties": members}


def closed(**members: Any) -> Json:
    return shape(**members) | {"additionalProperties": False}


def tagged(kind: str, **members: Any) -> Json:
    return shape(kind={"const": kind}, **members) | {"required": ["kind"]}


def record(*fields: Json, name: str = "Order") -> Json:
    return {"type": "record", "name": name, "fields": list(fields)}


def optional(name: str, kind: Any = "string", **more: Any) -> Json:
    return {"name": name, "type": ["null", kind], "default": None, **more}


def symbols(*names: str, **more: Any) -> Json:
    return {"name": "state", "type": {"type": "enum", "name": "State", "symbols": names, **more}}


def proto(body: str, syntax: int = 3) -> str:
    return f'syntax = "proto{syntax}"; {body}'


def contract(name: str, schema: Any, **value: Any) -> Json:
    is_avro = isinstance(schema, list) or (isinstance(schema, dict) and schema.get("type") == "record")
    usual = {"format": "protobuf"} if isinstance(schema, str) else {"format": "avro", "framing": "confluent"} if is_avro else {"format": "json"}
    return topic(name, "shop", value=usual | {"schema": schema} | value)


def service(field: str) -> Json:
    return {"kind": "Producer", "name": "billing", "team": "shop", "topics": ["shop.a"], "principals": ["anonymous", "admin"],
            "reads": [{"topic": "shop.a", "fields": [field]}]}


class Changes:
    """Plans each change on a topic of its own."""

    def __init__(self, n: Node) -> None:
        self.n, self.count = n, 0
        apply(n, team("shop"))

    def violations(self, old: Any, new: Any, accepted: tuple[str, ...] = (), **value: Any) -> list[Json]:
        self.count += 1
        name = f"shop.t{self.count}"
        apply(self.n, contract(name, old, **value))
        status, plan = self.n.http("POST", "/v1/plan", {"documents": [contract(name, new, **value)], "accept": accepted})[:2]
        assert status == 200, plan
        return list(plan["violations"])

    def guards(self, old: Any, new: Any, accepted: tuple[str, ...] = (), **value: Any) -> set[str]:
        return {violation["code"] for violation in self.violations(old, new, accepted, **value)}

    def shows(self, old: Any, new: Any, example: Any, readings: str, **value: Any) -> None:
        found = self.violations(old, new, **value)
        assert found and found[0]["code"] == BREAKS, found
        about = found[0]["incompatibility"]
        assert json.loads(about["example"] or "null") == example and readings in about["message"], found


def test_a_default_of_json_keeps_its_meaning() -> None:
    def priced(**default: Any) -> Json:
        return shape(currency=TEXT | default)

    eur, usd = priced(default="EUR"), priced(default="USD")
    readings = '{"currency":"EUR"} is read as {"currency":"USD"}'
    with Node() as n:
        c = Changes(n)
        for value in ({}, {"format": "msgpack"}, {"compatibility": "BACKWARD"}, {"compatibility": "FORWARD"}):
            c.shows(eur, usd, {}, readings, **value)
        c.shows(priced(), eur, {}, '{"currency":null} is read as {"currency":"EUR"}')
        c.shows(eur, priced(), {}, '{"currency":"EUR"} is read as {"currency":null}')
        places: list[tuple[Any, Any]] = [
            (lambda s: shape(lines={"type": "array", "items": s}), {"lines": [{}]}),
            (lambda s: shape(price={"anyOf": [{"$ref": "#/$defs/a"}, {"type": "null"}]}) | {"$defs": {"a": s}}, {"price": {}}),
            (lambda s: {"type": "object", "additionalProperties": s}, {"x": {}}),
            (lambda s: {"type": "object", "patternProperties": {"^a$": s}}, {"a": {}}),
            (lambda s: {"allOf": [shape(id=TEXT), s]}, {}),
            (lambda s: {"oneOf": [tagged("a", price=eur), tagged("b", price=s)]}, {"kind": "b", "price": {}}),
            (lambda s: shape(id=TEXT) | {"if": tagged("a"), "then": s}, {"kind": "a"}),
            (lambda s: shape(currency={"$ref": "#/$defs/c", "default": s["properties"]["currency"]["default"]}) | {"$defs": {"c": TEXT}}, {}),
            (lambda s: shape(currency={"$ref": "#/$defs/c"}, next={"$ref": "#"}) | {"$defs": {"c": s["properties"]["currency"]}}, {})]
        for place, example in places:
            c.shows(place(eur), place(usd), example, readings)
        branches = [tagged("a", price=eur), tagged("b", price=usd)]
        for old, new in ((priced(), priced(default=None)), (shape(), eur), (eur, shape()),
                         (eur | {"required": ["currency"]}, usd | {"required": ["currency"]}),
                         (shape(n=NUMBER | {"default": 1}), shape(n=NUMBER | {"default": 1.0}, a=TEXT)),
                         ({"oneOf": branches}, {"oneOf": branches[::-1]}),
                         (shape(p=shape() | {"default": {}}), shape(p=eur | {"default": {"currency": "EUR"}}))):
            assert c.violations(old, new) == [], (old, new)
        assert c.guards(eur, usd, (EXTENDS,)) == {BREAKS}
        assert c.guards(eur, usd, (BREAKS,)) == c.guards(eur, usd, compatibility="NONE") == set()


def test_a_renamed_field_of_json_is_blocked_and_a_removed_one_is_not() -> None:
    with Node() as n:
        c = Changes(n)
        c.shows(shape(discount=NUMBER), shape(rebate=NUMBER), {"discount": 0}, '{"discount":0} is read as {"rebate":null}')
        c.shows(shape(a={"type": "array", "items": shape(zip={"const": "1"})}), shape(a={"type": "array", "items": shape(zipCode=NUMBER)}),
                {"a": [{"zip": "1"}]}, '/a/0 {"zip":"1"} is read as {"zipCode":null}', format="msgpack")
        flat, nested = shape(zip={"const": "1"}), shape(address=shape(zip={"const": "1"}))
        c.shows(flat, nested, {"zip": "1"}, '{"zip":"1"} is read as {"address":{"zip":null}}')
        c.shows(nested, flat, {"address": {"zip": "1"}}, '{"address":{"zip":"1"}} is read as {"zip":null}')
        assert c.guards(shape(a=TEXT) | {"required": ["a"]}, shape(b=TEXT), compatibility="BACKWARD") == {BREAKS}
        assert c.guards(shape(discount=NUMBER | {"description": "The discount in euros"}),
                        shape(rebate={"type": ["integer", "null"], "description": "Rebate, in euros"})) == {BREAKS}
        for old, new in ((shape(id=TEXT, note=TEXT), shape(id=TEXT)), (shape(note=TEXT), shape(note=TEXT, remark=TEXT)),
                         (shape(note=TEXT), shape(weight=NUMBER)), (shape(a=shape(x=TEXT), b=shape()), shape(a=shape(), b=shape(y=TEXT))),
                         (shape(note=TEXT | {"description": "The buyer's remark"}), shape(city=TEXT | {"description": "Where the buyer wants it"}))):
            assert c.violations(old, new) == [], (old, new)


def test_unrelated_fields_are_no_rename() -> None:
    def array(item: Json) -> Json:
        return {"type": "array", "items": item}

    with Node() as n:
        c = Changes(n)
        for old, new in ((shape(age=NUMBER), shape(message=TEXT)), (shape(count=NUMBER), shape(country=TEXT)),
                         (shape(COUNT=NUMBER), shape(DISCOUNT=TEXT)), (record(optional("age", "int")), record(optional("language"))),
                         (shape(a=shape(x=TEXT)), shape(b=shape(y=TEXT))), (shape(a=array(TEXT)), shape(b=array(shape(x=TEXT))))):
            assert c.violations(old, new) == [], (old, new)
        for old, new in ((shape(tag=TEXT), shape(tags=array(TEXT))), (shape(age=NUMBER), shape(userAge=TEXT)),
                         (shape(PAYER=NUMBER), shape(PAYER_ID=TEXT)), (shape(zip=NUMBER), shape(zip5=TEXT)),
                         (shape(a=shape(x=TEXT)), shape(b=shape(x=TEXT, y=TEXT))), (shape(a=array(TEXT)), shape(b=array(TEXT)))):
            assert c.guards(old, new) == {BREAKS}, (old, new)


def test_changed_branches_are_compared_with_their_own_successors() -> None:
    def tuples(names: str, **more: Any) -> Json:
        return {"anyOf": [{"type": "array", "prefixItems": [{"const": name}, shape(**{name: TEXT}, **more)]} for name in names]}

    def events(**shared: Any) -> Json:
        branches = [tagged(f"k{i}", **{f"m{i}": TEXT | {"default": str(i)}}, meta={"$ref": "#/$defs/meta"}) for i in range(300)]
        return {"oneOf": branches, "$defs": {"meta": shape(**shared)}}

    with Node() as n:
        c = Changes(n)
        assert c.violations(tuples("abc"), tuples("cab", more=NUMBER)) == []
        assert c.violations(events(), events(more=TEXT)) == []
        assert c.violations({"oneOf": [tagged("a", x=TEXT), tagged("b", y=TEXT)]}, {"oneOf": [tagged("b", y=TEXT, z=TEXT)]},
                            compatibility="FORWARD") == []


def test_avro_keeps_its_meaning() -> None:
    def priced(currency: str) -> Json:
        return record({"name": "currency", "type": "string", "default": currency}, {"name": "n", "type": "int"}, name="Price")

    def lines(item: Json) -> Json:
        return record(optional("lines", {"type": "array", "items": item}))

    readings = '{"currency":"EUR"} is read as {"currency":"USD"}'
    aliased = record(optional("rebate", "int", aliases=["discount"]))
    with Node() as n:
        c = Changes(n)
        c.shows(priced("EUR"), priced("USD"), {"n": 0}, readings)
        c.shows(lines(priced("EUR")), lines(priced("USD")), {"lines": {"array": [{"n": 0}]}}, readings, framing="none")
        c.shows(record(optional("discount", "int")), record(optional("rebate", "int")), {"discount": {"int": 0}},
                '{"discount":0} is read as {"rebate":null}')
        c.shows(record(optional("discount", "int")), aliased, {"rebate": {"int": 0}}, '{"rebate":0} is read as {"discount":null}')
        assert c.violations(record(optional("discount", "int")), aliased, compatibility="BACKWARD") == []
        assert c.violations(record(optional("note"), optional("id")), record(optional("id"))) == []
        assert c.violations(record(optional("note")), record(optional("weight", "int"))) == []
        assert c.violations(record({"name": "id", "type": "string"}), record({"name": "id", "type": "string", "default": ""})) == []


def test_a_stored_avro_symbol_is_not_read_as_the_default() -> None:
    def states(names: str, default: str = "A") -> Json:
        return record(symbols(*names, default=default))

    def lines(item: Json) -> Json:
        return record(optional("lines", {"type": "array", "items": item["fields"][0]["type"]}))

    with Node() as n:
        c = Changes(n)
        for new in ("AB", "ABD"):
            for level in ("BACKWARD", "FORWARD", "FULL"):
                c.shows(states("ABC"), states(new), {"state": "C"}, '"C" is read as "A"', compatibility=level)
        c.shows(record(symbols(*"ABC")), states("AB"), {"state": "C"}, '"C" is read as "A"')
        c.shows(lines(states("ABC")), lines(states("AB")), {"lines": {"array": ["C"]}}, '"C" is read as "A"')
        for free in (states("ABC"), states("BA"), states("AB", "B"), states("ABC", "C")):
            assert c.violations(states("AB"), free, compatibility="FULL_TRANSITIVE") == [], free
        assert c.violations(states("ABC"), states("AB"), compatibility="NONE") == []

        def plan(schema: Json) -> list[Json]:
            return list(n.http("POST", "/v1/plan", {"documents": [contract("shop.a", schema)]})[1]["violations"])

        apply(n, contract("shop.a", states("ABC")))
        assert n.http("POST", "/v1/apply", {"documents": [contract("shop.a", states("AB"))], "accept": [BREAKS]})[0] == 200
        assert plan(states("ABD")) == plan(states("ABC", "B")) == []
        found = plan(states("AB", "B"))
        assert [violation["code"] for violation in found] == [BREAKS], found
        about = found[0]["incompatibility"]
        assert json.loads(about["example"]) == {"state": "C"} and '"C" is read as "B"' in about["message"], found


def test_a_moved_avro_field_is_blocked() -> None:
    def address(*fields: Json) -> Json:
        return optional("address", record(*fields, name="Address"))

    code = optional("zip", "int")
    with Node() as n:
        c = Changes(n)
        c.shows(record(code), record(address(code)), {"zip": {"int": 0}}, '{"zip":0} is read as {"address":null}')
        c.shows(record(code, address()), record(address(code)), {"zip": {"int": 0}, "address": None},
                '{"zip":0} is read as {"address":{"zip":null}}')
        c.shows(record(address(code)), record(code, address()), {"address": {"Address": {"zip": {"int": 0}}}},
                '{"address":{"zip":0}} is read as {"zip":null}')
        for old, new in ((record(code), record(code, address(code))), (record(code, address(code)), record(address(code))),
                         (record(code), record(address(optional("city"))))):
            assert c.violations(old, new) == [], (old, new)


def test_blocked_protobuf_changes_have_an_example() -> None:
    def order(fields: str, syntax: int = 3) -> str:
        return proto(f"message Order {{ {fields} }}", syntax)

    nested = "repeated Line lines = 1; message Line { %s n = 1; }"
    with Node() as n:
        c = Changes(n)
        c.shows(order('optional string c = 1 [default = "EUR"];', 2), order('optional string c = 1 [default = "USD"];', 2), {},
                '{"c":"EUR"} is read as {"c":"USD"}')
        c.shows(order("int32 discount = 1;"), order("int32 rebate = 2;"), {"discount": 1}, '{"discount":1} is read as {}')
        c.shows(order("int32 a = 1; int32 b = 2;"), order("int32 b = 1; int32 a = 2;"), {"b": 1}, '{"b":1} is read as {"a":1}')
        c.shows(order(nested % "int32"), order(nested % "sint32"), {"lines": [{"n": 1}]}, '{"n":1} is read as {"n":-1}')
        c.shows(order("int32 n = 1;"), order("int64 n = 1;"), {"n": "2147483648"}, "rejects it")
        c.shows(order("string n = 1;"), order("int32 n = 1;"), {"n": "a"}, "rejects it")
        c.shows(order("repeated int32 n = 1;"), order("int32 n = 1;"), {"n": [1, 1]}, '{"n":[1,1]} is read as {"n":1}')
        c.shows(order("optional int32 n = 1;", 2), order("required int32 n = 1;", 2), {}, "rejects it")
        states = "State s = 1; enum State { NONE = 0; %s }"
        c.shows(order(states % "PAID = 1; SENT = 2;"), order(states % "SENT = 1; PAID = 2;"), {"s": "PAID"}, 'is read as {"s":"SENT"}')
        for old, new in ((order("int32 a = 1; int32 b = 2;"), order("oneof o { int32 a = 1; int32 b = 2; }")),
                         (order("int32 a = 1;"), proto("message First { string s = 1; } message Order { int32 a = 1; }"))):
            found = c.violations(old, new)
            assert any(violation.get("incompatibility", {}).get("example") for violation in found), found
        assert c.violations(order("int32 discount = 1;"), order("int32 rebate = 1;")) == []
        assert c.violations(order("int32 discount = 1;"), order("reserved 1; int32 weight = 2;")) == []


def test_additions_have_a_narrow_guard() -> None:
    def listed(*values: Any) -> Json:
        return shape(s={"enum": values})

    many = [str(i) for i in range(30)]
    states = "message O { optional S s = 1; optional int%d n = 2; enum S { A = 0; %s } }"
    event = record(name="Paid")
    additions: list[tuple[Any, Any, Json]] = [
        (listed("a"), listed("a", "b"), {}), (listed("a"), listed("a", *many), {"format": "msgpack"}),
        (closed(a=TEXT), closed(a=TEXT, b=TEXT), {"compatibility": "FULL_TRANSITIVE"}),
        ({"anyOf": [closed(s={"anyOf": [{"enum": ["a"]}, {"type": "null"}]}), {"type": "null"}]},
         {"anyOf": [closed(s={"anyOf": [{"enum": ["a", "b"]}, {"type": "null"}]}, b=TEXT), {"type": "null"}]}, {}),
        ({"oneOf": [tagged("a"), tagged("b")]}, {"oneOf": [tagged("a"), tagged("b"), tagged("c")]}, {}),
        (listed("a"), shape(s=TEXT | {"x-extensible-enum": ["a"]}), {}),
        (record(symbols("A")), record(symbols("A", "B")), {}), (record(symbols("A")), record(symbols("A", "B")), {"framing": "none"}),
        (record(symbols("A", default="A")), record(symbols("A", "B", default="A")), {"framing": "none"}),
        ([record(), event], [record(), event, record(name="Sent")], {}),
        (proto(states % (32, ""), 2), proto(states % (32, "B = 1;"), 2), {})]
    others: list[tuple[Any, Any, Json]] = [
        (listed("a", "b"), listed("a", "c"), {}), (listed("a"), listed("a", None), {}), (listed("a"), shape(s=TEXT), {}),
        (closed(a=TEXT), closed(a=TEXT, b=TEXT) | {"required": ["b"]}, {}), (closed(a=TEXT), shape(a=TEXT), {}),
        (shape(s={"enum": ["a"]}, z=TEXT), shape(s={"enum": ["a", *many]}, z={"type": ["string", "null"]}), {}),
        (record(symbols("A")), record(symbols("A", "B")), {"accept": "latest"}),
        (record(symbols("A")), record(symbols("B", "A")), {"framing": "none", "compatibility": "FORWARD"}),
        (record({"name": "a", "type": "int"}), record(optional("a", "int")), {}),
        (proto(states % (32, ""), 2), proto(states % (64, "B = 1;"), 2), {})]
    with Node() as n:
        c = Changes(n)
        for old, new, value in additions:
            assert c.guards(old, new, **value) == {EXTENDS}, (old, new)
            for guard in (EXTENDS, BREAKS):
                body = {"documents": [contract(f"shop.t{c.count}", new, **value)], "accept": [guard]}
                assert n.http("POST", "/v1/plan", body)[1]["violations"] == [], (old, new)
        for old, new, value in others:
            assert c.guards(old, new, (EXTENDS,), **value) == {BREAKS}, (old, new)


def test_the_guard_names_the_readers() -> None:
    with Node() as n, tempfile.TemporaryDirectory() as directory:
        apply(n, team("shop"), contract("shop.a", closed(a=TEXT)), service("/a"))
        n.kcat("-P", "-t", "shop.a", stdin='{"a": "x"}\n')
        n.kcat("-G", "search", "-o", "beginning", "-c", "1", "shop.a")
        path = pathlib.Path(directory) / "a.json"
        path.write_text(json.dumps(contract("shop.a", closed(a=TEXT, b=TEXT))))
        wait(lambda: "the group search" in writ(n, "apply", "-f", str(path), code=1))
        assert "first upgrade the reader billing of the team shop" in writ(n, "apply", "-f", str(path), code=1)
        writ(n, "apply", "-f", str(path), "--accept", EXTENDS)


def test_an_extensible_enum_is_enforced_and_may_grow() -> None:
    def channels(*values: Any) -> Json:
        return shape(via={"anyOf": [{"$ref": "#/$defs/c"}, {"type": "null"}]}) | {"$defs": {"c": TEXT | {"x-extensible-enum": values}}}

    def accepts(value: str) -> bool:
        return bool(n.kcat("-P", "-t", "shop.a", stdin=json.dumps({"via": value}) + "\n", check=False).returncode == 0)

    with Node() as n:
        c = Changes(n)
        apply(n, contract("shop.a", channels("web")), service("/via"))
        assert accepts("web") and not accepts("shop")
        apply(n, contract("shop.a", channels("web", {"value": "shop", "description": "At the counter"})))
        assert accepts("shop") and not accepts("phone")
        subprocess.run([BINARY, "send", "shop.a", "--generate", "30", "--data", n.data], input=b"y\n", capture_output=True, timeout=60, check=True)
        assert c.violations(channels("web"), channels("web", "shop"), format="msgpack", compatibility="FULL_TRANSITIVE") == []
        assert c.guards(channels("web", "shop"), channels("web")) == {BREAKS}
        assert c.guards(shape(n={"x-extensible-enum": ["a"]}), shape(n={"x-extensible-enum": ["a", 1]})) == {BREAKS}
        assert c.violations(shape(n=TEXT), shape(n=TEXT | {"x-extensible-enum": True})) == []


def test_an_extensible_enum_admits_a_stated_null() -> None:
    listed = {"x-extensible-enum": ["web"]}
    schema = shape(a=listed | {"type": ["string", "null"]}, b=listed | {"anyOf": [TEXT, {"type": "null"}]}, c=listed,
                   d={"type": ["string", "null"], "x-extensible-enum": ["web", None]})
    with Node() as n:
        apply(n, team("shop"), contract("shop.a", schema), service("/a"))
        for value, is_valid in (({"a": None, "b": None, "d": None}, True), ({"b": "shop"}, False), ({"c": None}, False)):
            sent = n.kcat("-P", "-t", "shop.a", stdin=json.dumps(value) + "\n", check=False)
            assert (sent.returncode == 0) == is_valid, value


def test_an_extensible_enum_that_selects_a_branch_is_closed() -> None:
    def kinds(*values: str, **members: Any) -> Json:
        return shape(kind=TEXT | {"x-extensible-enum": values}, **members) | {"required": ["kind"]}

    def either(first: Json) -> Json:
        return {"oneOf": [first, kinds("b")]}

    def condition(value: str) -> Json:
        return shape(kind=TEXT, n={"type": ["number", "string"]}) | {"if": kinds(value), "then": shape(n=NUMBER)}

    def shared(*values: str) -> Json:
        return {"oneOf": [tagged(kind, via=TEXT | {"x-extensible-enum": values}) for kind in "ab"]}

    with Node() as n:
        c = Changes(n)
        assert c.guards(either(kinds("a", n=NUMBER)), either(kinds("a", n={"type": ["number", "string"]}))) == {BREAKS}
        assert c.guards(condition("a"), condition("b"), compatibility="FORWARD") == {BREAKS}
        assert c.guards(either(kinds("a")), either(kinds("a", "c"))) == {EXTENDS}
        assert c.violations(either(kinds("a")), either(kinds("a", note=TEXT))) == []
        assert c.violations(shared("web"), shared("web", "shop")) == []


def test_the_registry_and_policies_keep_the_meaning() -> None:
    def post(path: str, schema: Json) -> Json:
        kind = "AVRO" if schema.get("type") == "record" else "JSON"
        return dict(n.http("POST", path, {"schemaType": kind, "schema": json.dumps(schema)})[1])

    def currency(default: str) -> Json:
        return {"name": "currency", "type": "string", "default": default}

    via = TEXT | {"x-extensible-enum": ["web"]}
    first = shape(currency=TEXT | {"default": "EUR"}, note=TEXT, via=via)
    with Node() as n:
        apply(n, team("shop"), {"kind": "Policy", "name": "root", "proposals": "compatible"},
              contract("shop.j", first, framing="confluent"), contract("shop.a", record(currency("EUR"), optional("note"))))
        for subject, schema in (("shop.j", shape(currency=TEXT | {"default": "USD"}, note=TEXT, via=via)),
                                ("shop.j", shape(currency=TEXT | {"default": "EUR"}, remark=TEXT, via=via)),
                                ("shop.a", record(currency("EUR"), optional("remark"))),
                                ("shop.a", record(currency("USD"), optional("note"), optional("more")))):
            assert post(f"/compatibility/subjects/{subject}-value/versions/latest", schema)["is_compatible"] is False, schema
            assert post(f"/subjects/{subject}-value/versions", schema).get("error_code") == 42205, schema
        assert post("/subjects/shop.a-value/versions", record(currency("USD"), optional("note")))["version"] == 1
        grown = shape(**first["properties"] | {"via": TEXT | {"x-extensible-enum": ["web", "shop"]}})
        assert post("/subjects/shop.j-value/versions", grown)["version"] == 2
        for schemas in ((record(currency("EUR")), record(currency("USD"))), (shape(a=TEXT), shape(b=TEXT), shape(b=via))):
            subject = f"/subjects/plain{len(schemas)}/versions"
            assert [post(subject, schema)["version"] for schema in schemas] == [1, 2, 3][:len(schemas)]


if __name__ == "__main__":
    main(sys.modules[__name__])
