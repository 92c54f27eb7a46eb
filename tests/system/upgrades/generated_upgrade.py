"""The programs in comparison/programs.py and programs_asyncio.py give the same results after their package has been generated
again, whether in its directory or in an empty one."""
import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from comparison.results import differences
from suites import PREVIOUS, RELEASES, needs
from support.message_documents import TEXT, document, having, header, schema

import node

CASE_DEFAULTS = needs("generated")
MAIN, ASYNCIO = "main", "--asyncio"
COMPARISON = pathlib.Path(__file__).parents[1] / "comparison"
LINE = {"type": "object", "properties": {"unitPrice": {"type": "number", "multipleOf": 0.01}}}
ORDER = {"type": "object", "required": ["orderId"], "properties": {
    "orderId": {"type": "string"}, "totalCents": {"type": "integer", "minimum": 0},
    "placedAt": {"type": "string", "format": "date-time"}, "lines": {"type": "array", "items": LINE}}}
TOPICS = [{"kind": "Topic", "team": "shop", **topic} for topic in (
    {"name": "numbers", "value": {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "integer"}}}}},
    {"name": "clicks", "partitions": 4, "value": {"format": "bytes"}},
    {"name": "orders", "type": "com.example.Order", "value": {"format": "json", "schema": ORDER}},
    {"name": "shipments", "value": {"format": "json", "schema": {"oneOf": [{"$ref": "#/$defs/Cancelled"}, {"$ref": "#/$defs/Placed"}], "$defs": {
        name.title(): having(type={"const": name}, id={"type": "string", "format": "uuid"}) for name in ("cancelled", "placed")}}}},
    {"name": "rows", "value": {"format": "avro", "schema": {"type": "record", "name": "Row", "fields": [{"name": "rowId", "type": "long"}]}}})]
SCHEMAS = {"Order": having(id=TEXT), "Payment": having(cents={"type": "integer"}), "Notice": having(id=TEXT), "Envelope": having(type=TEXT, itemId=TEXT)}
CHANNELS = {
    "events": {"OrderCreated": {"payload": schema("Order"), "headers": header("created")},
               "OrderUpdated": {"payload": schema("Order"), "headers": header("updated")}, "OrderPaid": {"payload": schema("Payment")}},
    "envelopes": {name.title(): {"payload": {"allOf": [schema("Envelope"), having(type={"const": name})]}} for name in ("added", "removed")},
    "notices": {"NoticeSent": {"payload": schema("Notice"), "headers": header("sent") | {"required": []}}}}
# The last record of `events` and of `envelopes` is a message that CHANNELS lacks.
EVENTS = (("created", '{"id":"a"}'), ("updated", '{"id":"b"}'), ("paid", '{"cents":5}'), ("imported", '{"id":"c"}'))
ENVELOPES = [json.dumps({"type": name, "itemId": "a"}) for name in ("added", "removed", "moved")]

# The results in which behaviour 0.4 differs from 0.5. The gate does not build a release that has it.
RESULTS_0_4 = {
    "reads_in_chunks": [[1, 2, 3], [4, 5, 6], [7, 8, 9]],
    "polls_once_in_each_run": [1, 2],
    "leaves_its_loop": 4,
    "closes_in_its_loop": [[1, 2], 2],
    "returns_its_own_json": ['{"order_id":"o-1","total_cents":990}', *[["lines", "order_id", "placed_at", "total_cents"]] * 2, {"row_id": 1}]}
# Likewise, those in which 0.5.0 differs from 0.6.
RESULTS_0_5_0 = {
    "finds_handlers_by_class": ["Order ordered", "Order ordered", "Payment paid", "Order ordered"],
    "reads_envelopes": ["Payload", "Payload"],
    "sends_a_message": ["run"]}
RESULTS_0_5_0_ASYNCIO = RESULTS_0_5_0 | {
    "annotates_its_own_model": ["Order", "Order", "Payment", "Order"],
    "reads_envelopes": ["Payload added a", "Payload removed a", "Payload moved a"],
    "returns_an_awaitable": True,
    "looks_at_sigterm": True,
    "validates_requests": ["placed", "invalid", "invalid"],
    "sends_its_own_model": True}
# Release 0.6.0 delivered nothing to a handler of BaseModel. With behaviour 0.5, the last record is not an unknown message.
CORRECTED_0_5 = {"archives_any_model": [value for _, value in EVENTS]}
CORRECTED_0_6 = {"archives_any_model": [value for _, value in EVENTS[:-1]]}
# A build from nothing may be that of a program of 0.5.0, which expects all records.
UNKNOWN_DELIVERED = {
    "finds_handlers_by_class": ["OrderCreated None", "OrderUpdated None", "OrderPaid paid", "Order ordered"],
    "archives_any_model": [value for _, value in EVENTS],
    "reads_envelopes": ["Added added a", "Removed removed a", "Payload moved a"]}
_runs = itertools.count()


@contextlib.contextmanager
def shop() -> Iterator[node.Node]:
    with node.Node("--set", "group-initial-rebalance-delay=0s", "--set", "groups-partitions=1") as n:
        rule = {"rules": [{"name": "limit", "expression": "value.totalCents <= 1000"}]}
        n.change("POST", "/v1/apply", {"documents": [
            {"kind": "Team", "name": "shop"}, {"kind": "Producer", "name": "web", "team": "shop", "topics": ["*"], "principals": ["anonymous"]},
            *(topic | rule if topic["name"] == "orders" else topic for topic in TOPICS),
            *({"kind": "Topic", "team": "shop", "name": name, "retry": ["1h"], "value": {"format": "bytes"}} for name in CHANNELS)]})
        n.produce("numbers", [json.dumps({"id": number}) for number in range(1, 13)])
        for kind, value in EVENTS:
            n.produce("events", [value], "-H", f"kind={kind}")
        n.produce("envelopes", ENVELOPES)
        api = document(CHANNELS, components={"schemas": SCHEMAS})
        api["channels"] = {name: channel | {"x-writ": {"retry": ["1h"]}} for name, channel in api["channels"].items()}
        pathlib.Path(n.base, "api.json").write_text(json.dumps(api))
        pathlib.Path(n.base, "topics.json").write_text(json.dumps(TOPICS))
        yield n


def program_of(release: str) -> str:
    releases = os.environ.get("WRIT_RELEASES") or os.path.join(os.path.dirname(node.BINARY), "releases")
    return os.path.abspath(node.BINARY if release == MAIN else os.path.join(releases, RELEASES[release], "build", "release", "writ"))


def results(n: node.Node, release: str, directory: str, *flags: str, has_channels: bool = True) -> dict[str, Any]:
    """Generates the package with a release's program, and runs the programs on it."""
    files = ["-f", "topics.json", *(("-f", "api.json", "--team", "shop") if has_channels else ())]
    subprocess.run([program_of(release), "generate", "python", directory, "--package", "contracts", *files, *flags],
                   cwd=n.base, check=True, capture_output=True)
    programs = COMPARISON / ("programs_asyncio.py" if ASYNCIO in flags else "programs.py")
    done = subprocess.run([sys.executable, "-B", "-P", programs, n.kafka, f"run{next(_runs)}"], capture_output=True, text=True,
                          env=os.environ | {"PYTHONPATH": os.path.join(n.base, directory)}, timeout=400, check=False)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def assert_same(old: dict[str, Any], new: dict[str, Any]) -> None:
    assert old == new, list(differences(old, new))


@needs("previous release")
def test_results_agree() -> None:
    with shop() as n:
        old = results(n, PREVIOUS, "same")
        assert_same(old, results(n, MAIN, "same"))
        assert_same(old, results(n, MAIN, "empty"))  # the defaults never change
        assert_same(results(n, PREVIOUS, "older", "--behaviour", "0.4"), results(n, MAIN, "older"))
        assert_same(old | RESULTS_0_5_0 | RESULTS_0_4, results(n, MAIN, "chosen", "--behaviour", "0.4.0"))


@needs("previous release")
def test_results_agree_for_asyncio() -> None:
    with shop() as n:
        old = results(n, PREVIOUS, "same", ASYNCIO) | CORRECTED_0_6
        assert_same(old, results(n, MAIN, "same", ASYNCIO))
        assert_same(old, results(n, MAIN, "pinned", ASYNCIO, "--behaviour", "0.6"))
        old |= UNKNOWN_DELIVERED
        assert_same(old, results(n, MAIN, "empty", ASYNCIO))  # the defaults never change
        assert_same(results(n, PREVIOUS, "older", ASYNCIO, "--behaviour", "0.5") | CORRECTED_0_5, results(n, MAIN, "older", ASYNCIO))
        assert_same(old | RESULTS_0_5_0_ASYNCIO, results(n, MAIN, "chosen", ASYNCIO, "--behaviour", "0.5.0"))


@needs("previous release")
def test_the_previous_command_takes_the_nearest_behaviour() -> None:
    with tempfile.TemporaryDirectory() as base:
        pathlib.Path(base, "topics.json").write_text(json.dumps(TOPICS))

        def generate(release: str, name: str, *flags: str) -> tuple[str, bool]:
            done = subprocess.run([program_of(release), "generate", "python", name, "-f", "topics.json", *flags],
                                  cwd=base, check=True, capture_output=True, text=True)
            return pathlib.Path(base, name, name, "_behaviour.py").read_text(), "restored" in done.stderr

        for kind in (), (ASYNCIO,):
            for asked, nearest in ("0.7", "0.6"), ("", "0.6"), ("0.6", "0.6"), ("0.5.0", "0.5"), ("0.5", "0.5"):
                name = f"package{next(_runs)}"
                first, _ = generate(MAIN, name, *kind, *(("--behaviour", asked) if asked else ()))
                assert f'= "{nearest}"' in generate(PREVIOUS, name, *kind)[0], (kind, asked)
                assert generate(MAIN, name, *kind) == (first, asked != nearest), (kind, asked)
                assert generate(MAIN, name, *kind) == (first, False), (kind, asked)
                other = "0.5" if nearest == "0.6" else "0.6"  # a choice that is made with the older command stays
                generate(PREVIOUS, name, *kind, "--behaviour", other)
                assert f'= "{other}"' in generate(MAIN, name, *kind)[0], (kind, asked)


@needs("0.5.0")
def test_a_package_of_0_5_0() -> None:
    with shop() as n:
        for directory, flags, stated in ("blocking", (), RESULTS_0_5_0), ("asyncio", (ASYNCIO,), RESULTS_0_5_0_ASYNCIO):
            old = results(n, "0.5.0", directory, *flags)
            assert_same(old | stated, old)
            assert_same(old, results(n, MAIN, directory, *flags))


@needs("0.4.0")
def test_a_package_of_0_4_0() -> None:
    with shop() as n:
        old = results(n, "0.4.0", "same", has_channels=False)
        assert_same(old | RESULTS_0_4, old)
        assert_same(old, results(n, MAIN, "same", has_channels=False))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
