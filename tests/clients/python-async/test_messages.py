"""Each message of an AsyncAPI channel arrives as its own class."""
import asyncio
import contextlib
import importlib
import importlib.util
import json
import pickle
import subprocess
import sys
import typing

import pydantic
import pytest
from support.message_documents import (
    CHANNELS,
    TEXT,
    VALUES,
    document,
    framed,
    having,
    header,
    in_version_2,
    proto,
    record,
)

from node import Node

# Only the suite `features` installs the packages for Protobuf and MessagePack, and confluent-kafka.
HAS_ALL_FORMATS = importlib.util.find_spec("msgpack") is not None
TOPICS = [name for name in CHANNELS if HAS_ALL_FORMATS or not name.startswith(("protobuf", "msgpack"))]
OWNERS = [{"kind": "Team", "name": "t"}, {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous", "admin"]}]


@pytest.fixture(scope="module")
def cluster():
    with Node("--set", "group-initial-rebalance-delay=0s", "--set", "groups-partitions=1") as n:
        yield n


async def exchange(package, settings, modules):
    found = {topic: [] for topic in modules}
    by_name = {module.TOPIC.name: topic for topic, module in modules.items()}
    async with package.Producer(settings) as producer:
        for topic, module in modules.items():
            for name, given, kind in VALUES[topic]:
                value = getattr(module, name)(**given) if isinstance(given, dict) else getattr(module, name)(given)
                await producer.send(value, headers={"kind": "of another record"} if kind else None)
    consumer = package.Consumer(settings, group=package.__name__)

    @consumer.on(*(module.TOPIC for module in modules.values()))
    async def handle(event, record):
        found[by_name[record.topic]].append((type(event), dict(record.headers).get("kind")))
        if all(len(found[topic]) == len(VALUES[topic]) for topic in found):
            consumer.stop()
    await asyncio.wait_for(consumer.run(), 120)
    return found


@pytest.mark.parametrize(("origin", "version"), [("file", 3), ("file", 2), ("cluster", 3)])
def test_each_message_has_its_class(cluster, tmp_path, origin, version):
    def run(*arguments):
        subprocess.run(["writ", *arguments], cwd=tmp_path, check=True, timeout=120)

    name, node = f"{origin}{version}", ("--data", cluster.data)
    topics = [topic for topic in TOPICS if topic != "protobuf-types" or version == 3]
    given = document({topic: CHANNELS[topic] for topic in topics}, name + ".")
    text = json.dumps(in_version_2(given) if version == 2 else given)
    (tmp_path / "api.json").write_text(text.replace("package ", f"package {name}."))  # a process has one pool of Protobuf types
    (tmp_path / "owners.json").write_text(json.dumps(OWNERS))
    run("apply", "-f", "owners.json", "-f", "api.json", "--team", "t", *node)
    run("generate", "python", name, "--asyncio", "--team", "t", *(("-f", "api.json") if origin == "file" else ("--topic", name + ".*", *node)))
    sys.path.insert(0, str(tmp_path / name))
    modules = {topic: importlib.import_module(f"{name}.{name}_{topic.replace('-', '_')}") for topic in topics}
    assert asyncio.run(exchange(importlib.import_module(name), cluster.status, modules)) == {
        topic: [(getattr(modules[topic], own), kind and kind.encode()) for own, _, kind in VALUES[topic]] for topic in topics}
    if HAS_ALL_FORMATS and origin == "cluster":
        for checker in (("mypy", "--strict", name), ("ruff", "check", "--no-cache", name)):
            subprocess.run([sys.executable, "-m", *checker], cwd=tmp_path / name, check=True, timeout=600)


def test_no_event_arrives_as_another_class(tmp_path):
    name, topics = "strict", ("headers", "avro", "inline")
    (tmp_path / "api.json").write_text(json.dumps(document({topic: CHANNELS[topic] for topic in topics})))
    subprocess.run(["writ", "generate", "python", name, "--asyncio", "--team", "t", "-f", "api.json"],
                   cwd=tmp_path, check=True, timeout=120)
    sys.path.insert(0, str(tmp_path / name))
    package = importlib.import_module(name)
    headers, avro, inline = (importlib.import_module(f"{name}.{topic}") for topic in topics)

    def subscribe(module, annotation):
        async def handler(event: annotation): ...
        consumer = package.Consumer({}, group="g")
        consumer.on(module.TOPIC)(handler)
        return consumer._subscriptions[module.TOPIC.name].topic.convert or (lambda event: event)

    for module, data, kind in (headers, b'{"id":"a"}', b"new"), (headers, b'{"id":"a"}', b"note"), (avro, b"\0\2", b"new"):
        with pytest.raises(package.Undecodable):
            module.TOPIC.value.decode_record(data, [("kind", kind)])
    for module, annotation in (inline, inline.Created), (inline, avro.Refunded), (avro, avro.Charged | avro.Refunded):
        with pytest.raises(TypeError):
            subscribe(module, annotation)
    charged, unidentified = (avro.TOPIC.value.decode_record(b"\0\2", given) for given in ([("kind", b"charged")], []))
    for annotation in object, typing.Any, typing.TypeVar("T"), avro.Charge | avro.Refunded:
        assert subscribe(avro, annotation)(unidentified) is unidentified
    deliver = subscribe(avro, avro.Charged | avro.Recharged | avro.Refunded)
    assert deliver(charged) is charged
    with pytest.raises(package.Undecodable):
        deliver(unidentified)


@pytest.fixture(scope="module")
def newer(tmp_path_factory):
    """Returns the modules of a package in an empty directory, by their names."""
    directory = tmp_path_factory.mktemp("newer")
    sent = having(sentAt={"type": "string", "format": "date-time"}, version={"const": 1})
    sent["properties"] |= {"source": {"const": "shop"}, "note": TEXT}
    channels = {topic: CHANNELS[topic] for topic in ("headers", "avro", "inline", "avro-types", "pets")} | {
        "one": {"Sent": {"payload": sent, "headers": header("sent")}}, "row": {"Row": framed(record("Row", rowId="int"))},
        "envelope": {"placed": CHANNELS["envelope"]["placed"]}}
    if HAS_ALL_FORMATS:
        channels["door"] = {"Knock": {"payload": proto("package newer;\nmessage Knock { string id = 1; }"), "headers": header("knock")}}
    (directory / "api.json").write_text(json.dumps(document(channels)))
    subprocess.run(["writ", "generate", "python", "newer", "--asyncio", "--team", "t", "-f", "api.json"], cwd=directory, check=True, timeout=120)
    sys.path.insert(0, str(directory / "newer"))
    return lambda name: importlib.import_module("newer." + name)


def delivered(newer, topic, data, kind=None, annotation=None, written=None):
    """Returns what a handler gets of a record, or None."""
    def handler(event): ...
    handler.__annotations__ = {"event": annotation} if annotation else {}
    (own,) = newer("_own").topics_for(handler, [newer(topic).TOPIC])
    try:
        if written:
            return own.value.decode_framed(data, json.dumps(written["schema"]), b"")
        value = own.value.decode_record(data, [("kind", kind)] if kind else [])
        return own._event_of(value)
    except newer("_errors").Undecodable as error:
        with contextlib.suppress(type(error)):
            return own._payload_of(error)
    return None


def test_an_unknown_message_arrives_as_a_plain_payload(newer):
    data = b'{"sentAt":"2026-01-02T03:04:05Z","version":1,"more":2}'
    for topic, given, kind in (("one", data, b"new"), ("one", data.replace(b":1,", b":2,"), b"sent"), ("one", b'{"other":1}', b"new"),
                               ("headers", b'{"id":"a"}', b"new"), ("inline", b'{"kind":"new","detail":{"created":"a"}}', None),
                               ("envelope", b'{"type":"new","data":{}}', None), ("avro", b"\0\2", b"new"),
                               ("pets", b'{"species":"Bird","wings":2}', None)):
        event, own = delivered(newer, topic, given, kind), newer(topic).TOPIC
        assert isinstance(event, pydantic.BaseModel) and not isinstance(event, tuple(own.messages.classes() if own.messages else own.value.alternatives))
        headers = [("kind", kind)]
        if own.messages:
            own.messages.add_headers(event, headers)
        assert (own.value.encode(pickle.loads(pickle.dumps(event))), headers) == (given, [("kind", kind)])
    event = delivered(newer, "one", data, b"new")
    assert (event.sent_at.year, event.source, event.more) == (2026, None, 2) and newer("_topic").topic_of(event) is newer("one").TOPIC
    assert json.loads(event.model_dump_json(exclude_none=True)) == json.loads(data)
    for known, name in (b'{"species":"Cat"}', "CatSeen"), (b'{"species":"cat"}', "CatSeen"), (b'{"species":"hound","tricks":1}', "DogSeen"):
        assert type(delivered(newer, "pets", known)).__name__ == name
    if HAS_ALL_FORMATS:
        knock = delivered(newer, "door", b"\n\1a", b"new")
        assert knock.id == "a" and not isinstance(knock, newer("door").Knock)


def test_an_unknown_avro_type_arrives_as_a_plain_payload(newer):
    similar = delivered(newer, "row", b"\2\4", written=record("Other", rowId="int", more="int"))
    other = delivered(newer, "avro_types", b"\2a", written=record("Tied", id="string"))
    assert (similar.row_id, similar.more, other.id) == (1, 2, "a")
    for topic, event in (newer("row").TOPIC, similar), (newer("avro_types").TOPIC, other):
        assert not isinstance(event, topic.value.alternatives)
        with pytest.raises(newer("_errors").Rejected):
            topic.value.encode(event)
    assert delivered(newer, "row", b"\2", written=record("Row", renamed="int")) is None


def test_the_annotation_must_allow_an_unknown_message(newer):
    data, own = b'{"sentAt":"2026-01-02T03:04:05Z","version":1}', pydantic.create_model("Own", version=int)
    for annotation in typing.Any, object, pydantic.BaseModel | None, own | pydantic.BaseModel:
        assert delivered(newer, "one", data, b"new", annotation).version == 1
    for annotation in newer("one").Sent, own, "ImportedOnlyForTypeCheckers":
        assert delivered(newer, "one", data, b"new", annotation) is None
    for topic, invalid, kind in ("one", b'{"version":1}', b"sent"), ("one", b"{", b"new"), ("inline", b'{"kind":"created"}', None):
        assert delivered(newer, topic, invalid, kind) is None


@pytest.mark.parametrize("flags", [(), ("--asyncio",)] if HAS_ALL_FORMATS else [("--asyncio",)])
@pytest.mark.parametrize("accept", ["compatible", "resolvable"])
def test_names_of_avro_types(tmp_path, flags, accept):
    name, added = f"{accept}{len(flags)}", record("Added", n="int")
    added["schema"]["aliases"] = ["Put"]
    given = document({"cart": {"Added": framed(added)}})
    given["channels"]["cart"]["x-writ"] = {"value": {"accept": accept}}
    (tmp_path / "api.json").write_text(json.dumps(given))
    subprocess.run(["writ", "generate", "python", name, *flags, "--team", "t", "-f", "api.json"],
                   cwd=tmp_path, check=True, timeout=120)
    sys.path.insert(0, str(tmp_path / name))
    package, cart = importlib.import_module(name), importlib.import_module(name + ".cart")

    def is_read(*names):
        """Writes the last of the types."""
        types = [record(own, n="int")["schema"] for own in names]
        data, written = (b"\2\2", json.dumps(types)) if types[1:] else (b"\2", json.dumps(types[0]))
        with contextlib.suppress(package.Undecodable if flags else package.Invalid):
            return (cart.TOPIC.value.decode_framed(data, written, b"") if flags else cart.TOPIC.decode(data, written)) == cart.Added(n=1)
        return False

    assert is_read("Put") and is_read("other.Added") and is_read("Removed", "Added")
    assert not is_read("Added", "Removed") and not is_read("Added", "other.Added")
    assert is_read("Removed") == (accept == "resolvable")


def test_a_package_that_is_ahead_of_the_cluster(cluster, tmp_path):
    def contract(*fields):
        schema = {"type": "record", "name": "Row", "fields": [{"name": name, "type": "int", "default": 0} for name in fields]}
        return {"kind": "Topic", "name": "ahead", "team": "t", "value": {"format": "avro", "framing": "confluent", "schema": schema}}

    cluster.change("POST", "/v1/apply", {"documents": [*OWNERS, contract("a")]})
    (tmp_path / "branch.json").write_text(json.dumps(contract("a", "b")))
    subprocess.run(["writ", "generate", "python", "ahead", "--asyncio", "-f", "branch.json"], cwd=tmp_path, check=True, timeout=120)
    sys.path.insert(0, str(tmp_path / "ahead"))
    package, row = importlib.import_module("ahead"), importlib.import_module("ahead.ahead").Row(a=1, b=2)

    async def main():
        async with package.Producer(cluster.status) as producer:
            with pytest.raises(package.Rejected, match="apply the contract from which the package was generated"):
                await producer.send(row)
            cluster.change("POST", "/v1/apply", {"documents": [contract("a", "b")]})
            assert await producer.send(row) == 0
    asyncio.run(main())


@pytest.mark.parametrize("mode", ["enforce", "quarantine"])
def test_outcomes_of_compressed_records_without_keys(cluster, tmp_path, mode):
    cluster.change("POST", "/v1/apply", {"documents": [*OWNERS, {
        "kind": "Topic", "name": mode, "team": "t", "mode": mode, "partitions": 3, "once": {"header": "id"},
        "value": {"format": "json", "schema": {"type": "string", "pattern": "^a"}}}]})
    subprocess.run(["writ", "generate", "python", mode, "--asyncio", "--topic", mode, "--data", cluster.data], cwd=tmp_path, check=True, timeout=120)
    sys.path.insert(0, str(tmp_path / mode))
    package, topic = importlib.import_module(mode), importlib.import_module(f"{mode}.{mode}").TOPIC

    async def main():
        async with package.Producer(cluster.status, compression_type="gzip") as producer:
            transport, seen = producer._connection[0]._transport, set()
            produce = transport.produce

            async def lose_first_response(partition, batch, **options):
                result, is_repeat = await produce(partition, batch, **options), batch in seen
                seen.add(batch)
                return result if is_repeat else type(result)(-101)
            transport.produce = lose_first_response
            failure = "Rejected" if mode == "enforce" else "Quarantined"
            for letters in "aba", "b":
                results = await asyncio.gather(*(producer.send(letter * 999, topic, key="k", once_id=f"{letters}{i}")
                                                 for i, letter in enumerate(letters)), return_exceptions=True)
                assert [type(result).__name__ for result in results] == ["Offset" if letter == "a" else failure for letter in letters]
            assert [(await producer.send("a" * 999, topic, once_id="1")).duplicate for _ in range(3)] == [False, True, True]
    asyncio.run(main())
