#!/usr/bin/env python3
"""Creates an Iceberg table from a topic's contract, or adds the columns that the table lacks.

It reads the contract with the command `writ`, and finds the catalog in PyIceberg's configuration.
See docs/how-to/frameworks.md.
"""
import argparse
import itertools
import json
import subprocess
import sys
import urllib.parse
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

from pyiceberg import types
from pyiceberg.catalog import load_catalog
from pyiceberg.schema import Schema, index_by_name

# A column's type is a primitive type of Iceberg, {name: type} for a struct, [type] for a list, or (type,) for a map.
Column = Any
TEXT = types.StringType()  # the sink writes any other value into such a column as JSON text
DIGITS = 38  # the most that a decimal of Iceberg has
AVRO_TYPES = {"boolean": types.BooleanType(), "int": types.LongType(), "long": types.LongType(), "float": types.FloatType(),
              "double": types.DoubleType(), "bytes": types.BinaryType(), "fixed": types.BinaryType(), "string": TEXT, "enum": TEXT}
# The sink takes a number for milliseconds, so times in other units remain numbers.
AVRO_TIMES = {("int", "date"): types.DateType(), ("int", "time-millis"): types.TimeType(),
              ("long", "timestamp-millis"): types.TimestamptzType(), ("long", "local-timestamp-millis"): types.TimestampType()}
ROOT_URI = "file:///schema.json"  # of a JSON Schema without an $id
JSON_TIMES = {"date": types.DateType(), "date-time": types.TimestamptzType()}
JSON_TYPES = {bool: "boolean", int: "integer", Decimal: "number", str: "string", type(None): "null"}


def decimal(scale: int) -> Column:
    return types.DecimalType(DIGITS, scale) if scale < DIGITS else TEXT


def from_avro(schema: Any, named: dict[str, Column], namespace: str = "") -> Column:
    if isinstance(schema, list):
        branches = [from_avro(branch, named, namespace) for branch in schema if branch not in ("null", {"type": "null"})]
        return branches[0] if len(branches) == 1 else TEXT
    if isinstance(schema, str):  # a record that contains itself is not in `named` yet, and becomes text
        return AVRO_TYPES.get(schema) or named.get(f"{namespace}.{schema}") or named.get(schema, TEXT)
    kind, name = schema["type"], schema.get("name", "")
    if name:
        namespace, _, name = name.rpartition(".") if "." in name else (schema.get("namespace", namespace), "", name)
    column: Column
    if kind == "record":
        column = {field["name"]: from_avro(field["type"], named, namespace) for field in schema["fields"]} or TEXT
    elif kind == "array":
        column = [from_avro(schema["items"], named, namespace)]
    elif kind == "map":
        column = (from_avro(schema["values"], named, namespace),)
    elif kind in ("bytes", "fixed") and schema.get("logicalType") == "decimal":
        column = decimal(schema.get("scale", 0)) if schema["precision"] <= DIGITS else TEXT
    else:
        column = AVRO_TIMES.get((str(kind), schema.get("logicalType"))) or from_avro(kind, named, namespace)
    if name:
        named[f"{namespace}.{name}"] = column
    return column


class JsonSchema:
    def __init__(self, root: Any, asserts_formats: bool) -> None:
        self.asserts_formats = asserts_formats
        self.by_uri = {ROOT_URI: root}
        self.index(root, ROOT_URI)

    def index(self, part: Any, base: str) -> None:
        """Notes each $id and $anchor, and makes each $ref absolute. Writ has embedded all schemas that a contract refers to."""
        if isinstance(part, dict):
            if isinstance(part.get("$id"), str):
                self.by_uri[absolute(base, part["$id"])] = part
                base = absolute(base, part["$id"]).partition("#")[0]
            if isinstance(part.get("$anchor"), str):
                self.by_uri[f"{base}#{part['$anchor']}"] = part
            if isinstance(part.get("$ref"), str):
                part["$ref"] = absolute(base, part["$ref"])
        for inner in part.values() if isinstance(part, dict) else part if isinstance(part, list) else ():
            self.index(inner, base)

    def alternatives(self, schema: Any, open_references: tuple[str, ...]) -> list[dict[str, Any]]:
        """The forms that a value can have, each without $ref, allOf, anyOf and oneOf at its top."""
        if not isinstance(schema, dict):
            return [{}] if schema else []
        # Each member remembers the references that lead to it, so that recursion ends.
        own = {**schema, "properties": {name: [(s, open_references)] for name, s in schema.get("properties", {}).items()},
               **{key: (schema[key], open_references) for key in ("items", "additionalProperties") if key in schema}}
        choices = [[own], *(self.alternatives(part, open_references) for part in schema.get("allOf", []))]
        for key in "anyOf", "oneOf":
            if key in schema:
                choices.append([form for part in schema[key] for form in self.alternatives(part, open_references)])
        reference = schema.get("$ref", "")
        if reference and reference not in open_references:
            choices.append(self.alternatives(self.resolve(reference), (*open_references, reference)))
        return [{**{key: value for part in reversed(parts) for key, value in part.items()},
                 "properties": members(parts)} for parts in itertools.product(*choices)]

    def resolve(self, reference: str) -> Any:
        uri, _, pointer = reference.partition("#/")
        found = self.by_uri.get(uri, {})
        for step in urllib.parse.unquote(pointer).split("/") if pointer else ():
            found = found[int(step)] if isinstance(found, list) else found.get(step.replace("~1", "/").replace("~0", "~"), {})
        return found

    def column(self, schemas: list[tuple[Any, tuple[str, ...]]]) -> Column:
        """The type that holds a value of any of these schemas."""
        forms = [form for schema, references in schemas for form in self.alternatives(schema, references)]
        forms = [form for form in forms if kinds_of(form)]
        kinds = {kind for form in forms for kind in kinds_of(form)}
        if kinds == {"object"} and members(forms):
            return {name: self.column(parts) for name, parts in members(forms).items()}
        if kinds == {"object"} and all("additionalProperties" in form and "patternProperties" not in form for form in forms):
            return (self.column([form["additionalProperties"] for form in forms]),)
        if kinds == {"array"} and all("items" in form and "prefixItems" not in form for form in forms):
            return [self.column([form["items"] for form in forms])]
        if kinds in ({"number"}, {"number", "integer"}):
            steps = [form.get("multipleOf") for form in forms if "number" in kinds_of(form)]
            return decimal(max(places(step) for step in steps)) if all(steps) else types.DoubleType()
        if kinds == {"string"} and self.asserts_formats and len({form.get("format") for form in forms}) == 1:
            return JSON_TIMES.get(forms[0].get("format", ""), TEXT)
        return types.LongType() if kinds == {"integer"} else types.BooleanType() if kinds == {"boolean"} else TEXT


def absolute(base: str, reference: str) -> str:
    return (base + reference if reference.startswith("#") else urllib.parse.urljoin(base, reference)).removesuffix("#")


def places(step: Any) -> int:
    return max(0, -int(Decimal(step).normalize().as_tuple().exponent))


def members(forms: Any) -> dict[str, Any]:
    found: dict[str, Any] = {}
    for form in forms:
        for name, schemas in form.get("properties", {}).items():
            found[name] = found.get(name, []) + schemas
    return found


def kinds_of(form: dict[str, Any]) -> set[str]:
    """The types of JSON that a form allows, except null."""
    listed = [form["const"]] if "const" in form else form.get("enum", [])
    kinds = form.get("type") or [JSON_TYPES.get(type(value), "any") for value in listed] or ("object" if form.get("properties") else "any")
    return ({kinds} if isinstance(kinds, str) else set(kinds)) - {"null"}


def to_iceberg(column: Column, ids: Iterator[int], decimals: dict[str, int], path: str = "") -> Any:
    """Every column is optional, because records of other schema versions may lack it. Removes the decimals that it uses."""
    if path in decimals and isinstance(column, types.PrimitiveType):
        return decimal(decimals.pop(path))
    if isinstance(column, dict):
        return types.StructType(*(types.NestedField(next(ids), name, to_iceberg(inner, ids, decimals, f"{path}.{name}"), required=False)
                                  for name, inner in column.items()))
    if isinstance(column, list):
        return types.ListType(next(ids), to_iceberg(column[0], ids, decimals, path), element_required=False)
    if isinstance(column, tuple):
        return types.MapType(next(ids), TEXT, next(ids), to_iceberg(column[0], ids, decimals, path), value_required=False)
    return column


def schema_of(value: dict[str, Any], decimals: dict[str, int]) -> Schema:
    if value["format"] not in ("json", "avro"):
        sys.exit(f"the contract's format is {value['format']}; this sample reads json and avro")
    source = json.loads(value["schema"], parse_float=Decimal)
    columns = (from_avro(source, {}) if value["format"] == "avro" else
               JsonSchema(source, value.get("formats") == "assert").column([(source, (ROOT_URI,))]))
    if not isinstance(columns, dict):
        sys.exit("the contract's schema does not describe one record or object with named fields")
    unused = {f".{name}": scale for name, scale in decimals.items()}
    struct = to_iceberg(columns, itertools.count(1), unused)
    if unused:
        sys.exit(f"--decimal: the schema has no field with a single value named {next(iter(unused))[1:]}")
    return Schema(*struct.fields)


def conflicts(table: Schema, wanted: Schema) -> Iterator[str]:
    """The sink would truncate or round values in these columns, or fail."""
    for name in sorted(index_by_name(table).keys() & index_by_name(wanted).keys()):
        old, new = (str(schema.find_type(name)).partition("<")[0] for schema in (table, wanted))
        if old != new and (old, new) not in (("int", "long"), ("float", "double")):
            yield f"the column {name} is {old}, but the contract needs {new}"


def contract_of(topic: str) -> Any:
    try:
        done = subprocess.run(["writ", "get", "topic", topic, "-o", "json"], stdout=subprocess.PIPE, check=False)
    except OSError as error:
        sys.exit(f"cannot run writ: {error}")
    if done.returncode:
        sys.exit(done.returncode)
    return json.loads(done.stdout)["document"] or sys.exit(f"{topic} has no contract")


def decimal_option(text: str) -> tuple[str, int]:
    name, _, scale = text.rpartition("=")
    if not (name and scale.isdigit() and int(scale) < DIGITS):
        raise argparse.ArgumentTypeError("write a field and its decimal places, as in lines.price=2")
    return name, int(scale)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("topic")
    parser.add_argument("table", help="as NAMESPACE.NAME")
    parser.add_argument("--catalog", default="lake", help="the catalog's name in PyIceberg's configuration (default: lake)")
    parser.add_argument("--decimal", action="append", default=[], type=decimal_option, metavar="FIELD=PLACES",
                        help="store this number or string as a decimal")
    options = parser.parse_args()
    if "." not in options.table:
        parser.error("write the table as NAMESPACE.NAME")
    wanted = schema_of(contract_of(options.topic)["value"], dict(options.decimal))
    catalog = load_catalog(options.catalog)
    catalog.create_namespace_if_not_exists(options.table.rpartition(".")[0])
    table = catalog.create_table_if_not_exists(options.table, wanted)
    problems = list(conflicts(table.schema(), wanted))
    if problems:
        sys.exit("\n".join([*problems, "Iceberg cannot make this change; give the field a new name, or create a new table"]))
    with table.update_schema() as update:
        update.union_by_name(wanted)
    for field in table.schema().fields:
        print(f"{field.name}: {field.field_type}")


if __name__ == "__main__":
    main()
