"""`writ export --schemas`, and the names of types in the AsyncAPI export. tests/clients/other-languages runs the generators."""
import json
import pathlib
import subprocess
import sys
import tempfile

import jsonschema
from suites import suite
from support.teams import set_up, team, topic
from support.users import user

from node import BINARY, ROOT, Node, main

CASE_DEFAULTS = suite("gate")
CONTRACTS = ROOT + "/tests/clients/other-languages/contracts"
SYNTAX = 'syntax = "proto3"; '


def contract(name, form, schema, owner="shop", **more):
    return topic(name, owner, value={"format": form, "schema": schema}, **more)


def priced(cents):
    """Price is the same text for all `cents`, but reaches a different type."""
    return {"type": "object", "properties": {"price": {"$ref": "#/$defs/Price"}},
            "$defs": {"Price": {"properties": {"net": {"$ref": "#/$defs/Cents"}}}, "Cents": {"type": cents}}}


def record(name, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


def writ(*words, code=0):
    done = subprocess.run([BINARY, *map(str, words)], capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, done
    return done


def files(directory):
    return {str(path.relative_to(directory)): path.read_text() for path in directory.rglob("*")
            if path.is_file() and path.name != ".writ-schemas"}


class Scratch(tempfile.TemporaryDirectory):
    def __enter__(self):
        self.base = pathlib.Path(self.name)
        self.out = self.base / "out"
        return self

    def export(self, *documents, code=0):
        (self.base / "in.json").write_text(json.dumps(documents))
        self.said = writ("export", "--schemas", self.out, "-f", self.base / "in.json", code=code).stderr
        return files(self.out)


def accepts(found, name, value):
    store = {"file:///" + path: json.loads(text) for path, text in found.items()}
    uri = f"file:///json/{name}.schema.json"
    resolver = jsonschema.RefResolver(uri, store[uri], store=store)
    return jsonschema.Draft202012Validator(store[uri], resolver=resolver).is_valid(value)


def test_json_types_are_shared_only_if_equal():
    with Scratch() as s:
        found = s.export(contract("a", "json", priced("integer")), contract("b", "json", priced("string")),
                         contract("c", "msgpack", priced("integer")), topic("raw", "shop"))
        assert set(found) == {f"json/{name}.schema.json" for name in ("a", "b", "c", "Price", "Cents", "BPrice", "BCents")}, found
        assert [accepts(found, name, {"price": {"net": 1}}) for name in "abc"] == [True, False, True]


def test_json_references_keep_their_meaning():
    schema = {"$id": "https://example.com/a", "$defs": {"x": {"$id": "b", "$anchor": "n", "type": "integer"}, "no": False},
              "properties": {"$defs": {"$ref": "b#n"}, "definitions": {"$ref": "#/properties/list/items"}, "self": {"$ref": "#"},
                             "list": {"items": {"const": {"$ref": "#", "$schema": '"\\{,'}}}, "never": {"$ref": "#/$defs/no"}}}
    constant = schema["properties"]["list"]["items"]["const"]
    with Scratch() as s:
        found = s.export(contract("a", "json", schema))
        assert accepts(found, "a", {"$defs": 1, "definitions": constant, "list": [constant], "self": {"$defs": 2}})
        for wrong in ({"$defs": "x"}, {"definitions": 1}, {"list": [1]}, {"self": {"$defs": "x"}}, {"never": 1}):
            assert not accepts(found, "a", wrong), wrong


def test_a_discriminator_maps_to_the_exported_files():
    def pet(name, **more):
        return {"type": "object", "properties": {"kind": {"const": name}}, **more}

    def union(mapping):
        return {"oneOf": [{"$ref": "#/$defs/Cat"}, {"$ref": "#dog"}], "discriminator": {"propertyName": "kind", "mapping": mapping}}
    mapping = {"default": "#/$defs/Cat", "dog": "#dog", "bird": "Bird", "nested": union({"cat": "#/$defs/Cat"}), "far": "https://example.com/x"}
    schema = union(mapping) | {"$defs": {"Cat": pet("cat"), "Dog": pet("dog", **{"$anchor": "dog"}), "Bird": pet("bird")}}
    with Scratch() as s:
        found = s.export(contract("a", "json", schema))
        written = json.loads(found["json/a.schema.json"])["discriminator"]
        assert written["mapping"].pop("nested")["discriminator"]["mapping"] == {"cat": "Cat.schema.json"}, found
        assert written == {"propertyName": "kind", "mapping": {
            "default": "Cat.schema.json", "dog": "Dog.schema.json", "bird": "Bird.schema.json", "far": "https://example.com/x"}}, written
        assert set(found) == {f"json/{name}.schema.json" for name in ("a", "Cat", "Dog", "Bird")}, found


def test_avro_defines_a_name_once_in_a_directory():
    def using(name, cents):
        return contract(name, "avro", record(f"x.{name}", m=record("Money", cents=cents), again="Money"))
    with Scratch() as s:
        found = s.export(using("a", "long"), using("b", "string"), using("c", "long"))
        assert set(found) == {"avro/0-shared.avsc", "avro/a.avsc", "avro/c.avsc", "avro-2/b.avsc"}, found
        assert json.loads(found["avro/0-shared.avsc"]) == [{**record("Money", cents="long"), "namespace": "x"}]
        assert json.loads(found["avro/c.avsc"]) == record("x.c", m="x.Money", again="x.Money")
        assert "a and b define x.Money differently" in s.said, s.said


def test_protobuf_defines_a_name_once_in_a_directory():
    def money(cents):
        return SYNTAX + f"message Money {{ {cents} cents = 1; }}\n"

    def using(name, cents):
        return contract(name, "protobuf", SYNTAX + f'import "x/money.proto"; message T{name} {{ Money m = 1; }}\n'
                        f"//// file x/money.proto\n{money(cents)}//// file unused.proto\n{SYNTAX}")
    with Scratch() as s:
        found = s.export(contract("a", "protobuf", money("int64")), using("b", "int64"), using("c", "string"))
        assert set(found) == {"proto/a.proto", "proto/b.proto", "proto/x/money.proto", "proto-2/c.proto", "proto-2/x/money.proto"}, found
        assert 'import public "x/money.proto";' in found["proto/a.proto"] and found["proto/x/money.proto"] == money("int64")


def test_names_stay_in_the_directory():
    names = ("../../up", "/root", "..", "-x", "A", "a", "a-key", "n" * 249, "n" * 248)
    definition = {"$ref": "#/$defs/..~1..~1x", "$defs": {"../../x": {"title": "../y"}}, "type": "object"}
    imports = SYNTAX + 'import "../m.proto"; message T { M m = 1; }\n//// file ../m.proto\n' + SYNTAX + "message M {}"
    with Scratch() as s:
        found = s.export(*(contract(name, "json", definition, key={"format": "json", "schema": {}}) for name in names),
                         contract("p", "protobuf", imports))
        assert len({path.lower() for path in found}) == 2 * len(names) + 3, list(found)
        assert {path.name for path in s.base.iterdir()} == {"in.json", "out"}
        assert "proto/" + found["proto/p.proto"].split('"')[3] in found, found["proto/p.proto"]


def test_a_second_run_changes_only_its_own_files():
    a, b, c, d = (contract(name, "avro", '"int"') for name in "abcd")
    with Scratch() as s:
        s.export(a, b, c, contract("j", "json", {}))
        (s.out / "avro/d.avsc").write_text("foreign")
        (s.out / "avro/c.avsc").write_text("edited")
        before = files(s.out)
        assert s.export(a, c, code=1) == s.export(a, d, code=1) == s.export(topic("raw", "shop"), code=1) == before
        assert s.export(contract("a", "avro", '"Unknown"'), code=1) == s.export(a, a, code=1) == before
        assert s.export(contract("a", "avro", '"long"')) == {"avro/a.avsc": '"long"\n', "avro/c.avsc": "edited", "avro/d.avsc": "foreign"}
        (s.out / "avro/d.avsc").write_text('"int"\n')
        s.export(d)
        assert "avro/d.avsc" in s.export(a), "a foreign file stays foreign although it equals an exported one"
        (s.base / "elsewhere").mkdir()
        (s.out / "json").symlink_to(s.base / "elsewhere")
        s.export(contract("j", "json", {}), code=1)
        assert "symbolic link" in s.said and not files(s.base / "elsewhere"), s.said


def test_hundreds_of_topics():
    with Scratch() as s:
        found = s.export(*(contract(f"j{i}", "json", priced("integer")) for i in range(300)),
                         *(contract(f"a{i}", "avro", record(f"R{i}", m=record("Money", cents="long"))) for i in range(300)))
        assert len(found) == 603


def test_a_cluster_gives_the_files_of_its_documents():
    with Scratch() as s, Node() as n:
        writ("apply", "-f", CONTRACTS, "--data", n.data)
        (s.base / "api.yaml").write_text(writ("export", "--asyncapi", "--data", n.data).stdout)
        assert "Nothing to change" in writ("plan", "-f", s.base / "api.yaml", "--data", n.data).stdout
        found = []
        for i, source in enumerate((("-f", CONTRACTS), ("-f", s.base / "api.yaml"), ("--data", n.data))):
            writ("export", "--schemas", s.base / str(i), *source)
            found.append(files(s.base / str(i)))
            listed = writ("export", "--schemas", s.out, "--team", "shop", "--topic", "shop.ref*", "-o", "json", *source).stdout
            assert [item["file"] for item in json.loads(listed)["items"]] == ["json/shop.refunds.schema.json", "json/shop.refunds-key.schema.json"]
        assert found[0] == found[1] == found[2]


def test_a_member_gets_only_visible_topics():
    with Scratch() as s, Node() as n:
        set_up(n, "sam", team("shop", "sam"), team("hr"), contract("shop.a", "json", {}), contract("hr.secret", "json", priced("integer"), "hr"),
               {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"})
        (s.base / "token").write_text(user("sam"))
        writ("export", "--schemas", s.out, "--server", n.me["admin"], "--token-file", s.base / "token")
        assert list(files(s.out)) == ["json/shop.a.schema.json"]
        said = writ("export", "--schemas", s.out, "--team", "hr", "--server", n.me["admin"], "--token-file", s.base / "token", code=1).stderr
        assert "no selected topic has a schema that you may see" in said, said


def test_asyncapi_names_the_types():
    rejected = {"items": {"$ref": "#/$defs/Pet"}, "$defs": {"Pet": {"discriminator": {"propertyName": "kind"}}}}
    with Node() as n:
        n.change("POST", "/v1/apply", {"documents": [
            team("shop"), contract("a", "json", priced("integer"), type="com.shop.Placed.v2"), contract("b", "json", priced("string")),
            contract("c", "json", {**priced("integer"), "title": "Own"}), contract("d", "json", rejected)]})
        schemas = n.http("GET", "/v1/asyncapi.json")[1]["components"]["schemas"]
        assert list(schemas) == ["PlacedV2", "Price", "Cents", "B", "BPrice", "BCents", "Price_", "Cents_"], schemas
        assert schemas["Price_"] == {"$ref": "#/channels/c/messages/c/payload/schema/$defs/Price"}


if __name__ == "__main__":
    main(sys.modules[__name__])
