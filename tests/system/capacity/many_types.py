"""Schemas with thousands of types or files take memory in proportion to their size."""
import json
import pathlib
import sys
import tempfile

from suites import suite
from support.peak import MIB, peak_bytes
from support.teams import team, topic

from node import Node, main

CASE_DEFAULTS = suite("gate")


def contract(schema):
    return topic("shop.a", "shop", value={"format": "json", "schema": schema})


def same_names(count):
    """Different types, each of which is named Id."""
    return {"type": "object", "properties": {f"p{i}": {"$ref": f"#/$defs/d{i}/properties/id"} for i in range(count)},
            "$defs": {f"d{i}": {"properties": {"id": {"type": "object", "required": [f"r{i}"]}}} for i in range(count)}}


def write_files(directory, count, references):
    """A contract whose schema refers to so many files, each of which has so many references to the last one."""
    def write(name, properties):
        schema = {"$id": f"https://schemas.example.com/shop/{name}.json", "type": "object", "properties": properties}
        (directory / f"{name}.json").write_text(json.dumps(schema))

    for i in range(count):
        write(f"f{i}", {f"p{i}_{k}": {"$ref": "last.json"} for k in range(references)})
    write("last", {"n": {"type": "integer"}})
    write("root", {f"p{i}": {"$ref": f"f{i}.json"} for i in range(count)})
    (directory / "in.json").write_text(json.dumps(contract("./root.json")))


def test_asyncapi_names_many_types():
    with Node() as n:
        n.change("POST", "/v1/apply", {"documents": [team("shop"), contract(same_names(3000))]})
        before = n.rss("VmHWM")
        schemas = n.http("GET", "/v1/asyncapi.json")[1]["components"]["schemas"]
        print("the export needs", (n.rss("VmHWM") - before) // MIB, "MiB")
        assert "ShopAId2999" in schemas
        assert n.rss("VmHWM") - before < 40 * MIB


def test_export_names_many_types():
    with tempfile.TemporaryDirectory() as name:
        base = pathlib.Path(name)
        (base / "in.json").write_text(json.dumps(contract(same_names(2000))))
        assert peak_bytes("export", "--schemas", base / "out", "-f", base / "in.json") < 80 * MIB
        assert (base / "out/json/ShopAId1999.schema.json").exists()


def test_export_bundles_many_files():
    with tempfile.TemporaryDirectory() as name:
        base = pathlib.Path(name)
        write_files(base, 1000, 5)
        assert peak_bytes("export", "--schemas", base / "out", "-f", base / "in.json") < 80 * MIB


def test_python_follows_many_files():
    with tempfile.TemporaryDirectory() as name:
        base = pathlib.Path(name)
        write_files(base, 300, 6)
        assert peak_bytes("generate", "python", base / "out", "-f", base / "in.json") < 80 * MIB


if __name__ == "__main__":
    main(sys.modules[__name__])
