"""A JSON Schema means the same to every command, however it refers to its types."""
import json
import pathlib
import re
import runpy
import sys
import tempfile
from typing import Any

from suites import suite
from support.command_line import writ
from support.teams import admins, grant, on_terminal, producer, set_up, team, topic

from node import ROOT, Node, main

CASE_DEFAULTS = suite("gate")
Json = dict[str, Any]
DRAFT_7 = {"$schema": "http://json-schema.org/draft-07/schema#"}
ZIP = {"type": "string", "pattern": "^[0-9]+$"}


def closed(**properties: Json) -> Json:
    return {"type": "object", "additionalProperties": False, "properties": properties}


def customer(zip_reference: str) -> Json:
    return closed(id={"type": "string"}, age={"type": "integer"}, zip={"$ref": zip_reference}, vip={"type": "boolean"},
                  email={"type": "string", "confluent:tags": ["PII"]}) | {"required": ["id"]}


def order(reference: str) -> Json:
    return closed(n={"type": "integer"}, customer={"$ref": reference})


# For each form, the contract's file and the others. Behind an $id, a pointer starts at that $id.
FORMS: dict[str, dict[str, Json]] = {
    "pointer": {"order.json": order("#/$defs/customer") | {"$defs": {"customer": customer("#/$defs/zip"), "zip": ZIP}}},
    "anchor": {"order.json": order("#c") | {"$defs": {"customer": customer("#z") | {"$anchor": "c"}, "zip": ZIP | {"$anchor": "z"}}}},
    "anchor7": {"order.json": DRAFT_7 | order("#c") | {"definitions": {"customer": customer("#z") | {"$id": "#c"}, "zip": ZIP | {"$id": "#z"}}}},
    "id": {"order.json": order("types/c") | {"$id": "https://example.com/order", "$defs": {
        "zip": {"type": "integer"}, "customer": customer("#/$defs/zip") | {"$id": "https://example.com/types/c", "$defs": {"zip": ZIP}}}}},
    "files": {"order.json": order("customer.json"), "customer.json": customer("#/$defs/zip") | {"$defs": {"zip": ZIP}}},
}


def write_contract(directory: pathlib.Path, form: str, subject: str = "/customer/id") -> str:
    for name, schema in FORMS[form].items():
        (directory / name).write_text(json.dumps(schema))
    contract = topic(f"shop.{form}", "shop", partitions=1, value={"format": "json", "schema": "./order.json"},
                     index=["/customer/id", "/customer/absent"],
                     personal={"mode": "mask", "tags": ["PII"], "subjects": {subject: "customer"}})
    (directory / "topic.json").write_text(json.dumps(contract))
    return str(directory / "topic.json")


def observe(n: Node, directory: pathlib.Path, form: str) -> dict[str, str]:
    """Everything that depends on the customer's type, without the names of the topic and its directory."""
    name = f"shop.{form}"
    seen = {}
    seen["misspelled"] = writ(n, "plan", "-f", write_contract(directory, form, "/customer/idd"), code=1)
    path = write_contract(directory, form)
    seen["plan"] = json.dumps(json.loads(writ(n, "plan", "-f", path, "-o", "json"))["impact"])
    writ(n, "apply", "-f", path)
    seen["tree"] = json.dumps(n.http("GET", f"/v1/topics/{name}/fields")[1]["value"])
    seen["table"] = "\n".join(re.findall(r"(?m)^ *(?:n|customer\S*) .*$", on_terminal(n, "ada", "describe", "topic", name)))
    (directory / "rows.csv").write_text("n,customer.id,customer.age,customer.zip,customer.vip,customer.email\n1,7,42,1234,true,a@example.com\n")
    writ(n, "send", name, "--csv", "--file", str(directory / "rows.csv"))
    seen["masked"] = json.dumps(n.consume(name))
    writ(n, "generate", "python", str(directory / "out"), "-t", name)
    module = next((directory / "out").rglob(f"shop_{form}.py")).read_text()
    seen["types"] = "\n".join(re.findall(r"(?m)^class .*$|^    \w+: .*$", module))
    return {what: re.sub(f"(?i)shop[._]?{form}|/{form}/", "TOPIC", text) for what, text in seen.items()}


def test_every_form_of_reference_gives_the_same_results() -> None:
    with Node() as n, tempfile.TemporaryDirectory() as base:
        set_up(n, "ada", admins("ada"), team("shop"), topic("shop.first", "shop"),
               producer("writer", "shop", "admin", "shop.*"), grant("readers", "anonymous", topics=["shop.*"], operations=["read"]))
        results = {}
        for form in FORMS:
            (pathlib.Path(base) / form).mkdir()
            results[form] = observe(n, pathlib.Path(base) / form, form)
    expected = results["pointer"]
    print(json.dumps(expected, indent=1))
    assert "/customer/idd" in expected["misspelled"] and "index /customer/absent can match nothing" in expected["plan"]
    assert re.search(r"customer\.zip +string", expected["table"]) and "^[0-9]+$" in expected["tree"]
    assert "zip: str | None" in expected["types"] and "customer: Customer | None" in expected["types"]
    for form, seen in results.items():
        for what, text in seen.items():
            assert text == expected[what], (form, what, text, expected[what])


def test_generated_python_resolves_references_alike() -> None:
    """The asyncio package reads the schema's text when it converts an application's own types."""
    schema_class = runpy.run_path(ROOT + "/controlplane/generate/python/aio/_shapes.py")["Schema"]
    for form, files in FORMS.items():
        others = {name: text | {"$id": name} for name, text in files.items() if name != "order.json"}
        schema = schema_class({"$defs": others} | files["order.json"])
        assert schema.member(schema.member(schema.shapes(schema.root), "customer"), "zip")[0].items() >= ZIP.items(), form


if __name__ == "__main__":
    main(sys.modules[__name__])
