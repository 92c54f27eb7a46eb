"""The programs in comparison/programs.py and programs_asyncio.py give the same results with a package of the previous
release and with one of this release, which replaces the earlier package whole."""
import contextlib
import itertools
import json
import os
import pathlib
import shutil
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
    {"name": "clicks", "partitions": 4, "key": {"partitioner": "any"}, "value": {"format": "bytes"}},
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
SEND_KEYS = """
import sys
from p import Producer, kept, safe
with Producer(sys.argv[1]) as producer:
    for number in range(20):
        producer.send(kept.TOPIC, b"value", key=str(number))
        producer.send(safe.TOPIC, b"value", key=str(number))
"""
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


def results(n: node.Node, release: str, directory: str, *flags: str) -> dict[str, Any]:
    """Generates the package with a release's program, and runs the programs on it."""
    files = ["-f", "topics.json", "-f", "api.json", "--team", "shop"]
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


@needs("previous release")
def test_results_agree_for_asyncio() -> None:
    with shop() as n:
        old = results(n, PREVIOUS, "same", ASYNCIO)
        assert_same(old, results(n, MAIN, "same", ASYNCIO))


@needs("0.7.0")
def test_a_package_from_a_file_leaves_the_keys_in_their_partitions() -> None:
    topic = {"kind": "Topic", "team": "shop", "partitions": 7, "value": {"format": "bytes"}}
    documents = [{"kind": "Team", "name": "shop"}, topic | {"name": "kept"}, topic | {"name": "safe", "edition": 2027},
                 {"kind": "Producer", "name": "web", "team": "shop", "topics": ["*"], "principals": ["anonymous"]}]
    n = node.Node()
    program = n.env["WRIT_BINARY"] = shutil.copy(program_of("0.7.0"), n.base)

    def send(release: str) -> None:
        base = tempfile.mkdtemp(dir=n.base)
        subprocess.run([program_of(release), "generate", "python", "p", "-f", "../topics.json"], cwd=base, check=True, capture_output=True)
        subprocess.run([sys.executable, "-c", SEND_KEYS, n.kafka], cwd=os.path.join(base, "p"), check=True, timeout=200)

    with n:
        pathlib.Path(n.base, "topics.json").write_text(json.dumps(documents))
        n.change("POST", "/v1/apply", {"documents": documents})
        send("0.7.0")
        send(MAIN)
        n.call("term", "1")
        os.replace(shutil.copy(program_of(MAIN), program + ".new"), program)
        n.start()
        send(MAIN)
        for name in "kept", "safe":
            places = n.kcat("-C", "-t", name, "-e", "-q", "-f", "%k %p\n").stdout.splitlines()
            assert (len(places), len(set(places))) == (60, 20), (name, places)


def assert_is_replaced(release: str, *kinds: tuple[str, ...]) -> None:
    with tempfile.TemporaryDirectory() as base:
        pathlib.Path(base, "topics.json").write_text(json.dumps(TOPICS))

        def generate(release: str, name: str, *flags: str) -> dict[pathlib.Path, bytes]:
            subprocess.run([program_of(release), "generate", "python", name, "--package", "contracts", "-f", "topics.json", *flags],
                           cwd=base, check=True, capture_output=True)
            directory = pathlib.Path(base, name)
            return {path.relative_to(directory): path.read_bytes() for path in directory.rglob("*") if path.is_file()}

        for old, new in itertools.product(kinds, ((), (ASYNCIO,))):
            name = f"package{next(_runs)}"
            generate(release, name, *old)
            assert generate(MAIN, name, *new) == generate(MAIN, name + "-fresh", *new), (old, new)


@needs("previous release")
def test_a_package_of_the_previous_release_is_replaced() -> None:
    assert_is_replaced(PREVIOUS, (), (ASYNCIO,))


@needs("0.4.0")
def test_a_package_of_0_4_0_is_replaced() -> None:
    assert_is_replaced("0.4.0", ())


if __name__ == "__main__":
    node.main(sys.modules[__name__])
