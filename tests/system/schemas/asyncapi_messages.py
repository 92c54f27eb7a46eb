"""The messages of an AsyncAPI channel through import and export."""
import contextlib
import importlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from suites import needs
from support.message_documents import (
    CHANNELS,
    REGISTRY,
    TEXT,
    VALUES,
    document,
    framed,
    having,
    header,
    in_version_2,
    proto,
    record,
    schema,
)

import node

TEAM = [{"kind": "Team", "name": "t"}, {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]}]


@contextlib.contextmanager
def shared():
    with node.Node() as n:
        n.change("POST", "/v1/apply", {"documents": TEAM})
        yield n


def writ(n, *arguments, given=None, status=0):
    flags = [*(("--data", n.data) if n else ()), *(("-f", "-", "--team", "t") if given else ())]
    done = subprocess.run([node.BINARY, *arguments, *flags], input=json.dumps(given), capture_output=True, text=True, check=False)
    assert done.returncode == status, done
    return done


def value_of(n, topic):
    return n.http("GET", f"/v1/topics/{topic}")[1]["document"]["value"]


def exported(n, pattern):
    return json.loads(writ(n, "export", "--asyncapi", "--topic", pattern, "-o", "json").stdout)


def is_unchanged(n, given, *flags):
    return "Nothing to change" in writ(n, "plan", *flags, given=given).stdout


def identities(channel):
    return [(m.get("name", key), m.get("headers", {}).get("properties", {}).get("kind", {}).get("const"))
            for key, m in channel["messages"].items()]


def test_names_survive_export_and_import(n):
    given = document(CHANNELS, "kept.")
    assert "told apart" not in writ(n, "apply", given=given).stderr
    assert is_unchanged(n, given) and is_unchanged(n, in_version_2(document({"headers": CHANNELS["headers"]}, "kept.")))
    export = exported(n, "kept.*")
    found = {name.removeprefix("kept."): identities(channel) for name, channel in export["channels"].items()}
    for topic, messages in CHANNELS.items():
        assert [name for name, _ in found[topic]] == [m.get("name", key) for key, m in messages.items()], found[topic]
    assert found["avro"] == [("Charged", "charged"), ("Recharged", "recharged"), ("Refunded", None)]
    assert found["single"] == [("OrderShipped", "shipped")] and ("Updated", "updated") in found["headers"]
    assert len(export["operations"]["send.kept.headers"]["messages"]) == len(CHANNELS["headers"])
    assert is_unchanged(n, export)

    foreign = json.loads(json.dumps(export).replace("kept.", "again."))  # as another tool would pass it on
    for channel in foreign["channels"].values():
        del channel["x-writ"]
    assert "value.framing is missing" in writ(n, "apply", given=foreign, status=2).stderr
    for server in foreign["servers"].values():
        server.pop("bindings", None)
    assert "which of these Avro messages" in writ(n, "apply", given=foreign, status=2).stderr
    foreign["channels"]["again.avro"]["x-writ"] = {"value": {"framing": "none"}}
    writ(n, "apply", given=foreign)
    assert {name.removeprefix("again."): identities(c) for name, c in exported(n, "again.*")["channels"].items()} == found


def test_the_registry_of_a_server_implies_a_framing(n):
    channels = {"avro": {"Won": {"payload": record("Won", id="string")}},
                "protobuf": {"Opened": {"payload": proto("message Other {}\nmessage Opened {}")}}}
    unclear = document({"json": CHANNELS["inline"]}, "new.", servers=REGISTRY)
    assert "value.framing is missing" in writ(n, "plan", given=unclear, status=2).stderr
    unclear["channels"]["json"]["x-writ"] = {"value": {"framing": "none"}}
    writ(n, "plan", given=unclear)
    writ(n, "apply", given=document(channels, "new.", servers=REGISTRY))
    assert [value_of(n, "new." + topic)["framing"] for topic in channels] == ["confluent", "confluent"]
    assert n.http("GET", "/v1/topics/new.protobuf")[1]["document"]["type"] == "Opened"
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as baseline:
        baseline.write(writ(n, "export").stdout)
        baseline.flush()
        assert "/value" not in writ(None, "check", "--against", baseline.name, given=document(channels, "new.", servers=REGISTRY)).stdout
    channels["protobuf"]["Opened"]["headers"] = header("b")  # changes only a comment of the schema
    writ(n, "apply", given=document(channels, "new.", servers=REGISTRY))
    assert identities(exported(n, "new.protobuf")["channels"]["new.protobuf"]) == [("Opened", "b")]


def test_a_message_need_not_be_named_after_its_only_protobuf_message(n):
    def named(text):
        return document({"a": {"m": {"name": "OrderPlaced", "payload": proto(text)}}}, "alias.")

    done = writ(n, "plan", given=named("message Money {}\nmessage Order {}"), status=1)
    assert "checks-nothing" in done.stdout + done.stderr, done
    done = writ(n, "apply", given=named("message Order { message Line {} }"))
    assert "has no message" not in done.stdout + done.stderr, done
    assert n.http("GET", "/v1/topics/alias.a")[1]["document"]["type"] == "OrderPlaced"
    assert is_unchanged(n, exported(n, "alias.*"))


def test_an_export_keeps_keywords_without_effect(n):
    n.change("POST", "/v1/apply", {"documents": [{"kind": "Topic", "name": f"plain.{i}", "team": "t", "value": {"format": "json", "schema": given}}
                                                 for i, given in enumerate([{"enum": [1], "nullable": True}, TEXT, {"title": "A:Payload", "type": "array"}])]})
    assert is_unchanged(n, exported(n, "plain.*"))


def test_an_export_of_0_7_0_is_imported(n):
    given = document({"inline": CHANNELS["inline"]}, "marked.")
    writ(n, "apply", given=given)
    given["channels"]["inline"]["x-writ"] = {"edition": 2027}
    assert is_unchanged(n, given)


def test_registry(n):
    """A serializer's schema lacks the names of the messages."""
    won = record("Won", id="string")
    elsewhere = document({"elsewhere": {"Won": {"payload": won}}}, "r.", servers=REGISTRY | {"test": {"host": "a", "protocol": "kafka"}})
    elsewhere["channels"]["elsewhere"]["servers"] = [{"$ref": "#/servers/test"}]
    writ(n, "apply", given=elsewhere)
    assert value_of(n, "r.elsewhere").get("framing", "none") == "none"
    writ(n, "apply", given=document({"avro": {"Won": {"payload": won}}, "json": {"M": framed(having(id=TEXT))},
                                               "types": CHANNELS["avro-types"]}, "r.", servers=REGISTRY))
    assert value_of(n, "r.types")["subjects"] == "record"
    plain = {"$schema": "http://json-schema.org/draft-07/schema#", **having(id=TEXT)}
    for subject, kind, text in (("r.avro-value", "AVRO", won["schema"]), ("r.json-value", "JSON", plain), ("r.types-shop.Won", "AVRO", won["schema"])):
        status, found, _ = n.http("POST", f"/subjects/{subject}/versions", {"schemaType": kind, "schema": json.dumps(text)})
        assert status == 200, (subject, found)
    unframed = {name: {"payload": m["payload"]} for name, m in CHANNELS["protobuf-files"].items()}
    assert "different Protobuf schemas" in writ(n, "plan", given=document({"c": unframed}), status=2).stderr


def test_unframed_avro_keeps_its_layout(n):
    def channel(name, *payloads, **value):
        given = document({name: {p["schema"]["name"]: {"payload": p} for p in payloads}}, "layout.")
        given["channels"][name]["x-writ"] = {"value": {"compatibility": "FULL", "framing": "none", **value}}
        return given

    def refusal(given, guard="breaks-schema"):
        done = writ(n, "apply", given=given, status=1)
        assert guard in done.stdout + done.stderr, done
        return done.stdout + done.stderr

    def event(name, *symbols):
        return record(name, size={"type": "enum", "name": name + "Size", "symbols": ["S", *symbols], "default": "S"})

    added, removed, wider = event("Added"), event("Removed"), event("Added")
    wider["schema"]["fields"].append({"name": "note", "type": ["null", "string"], "default": None})
    changes = {"shop.Added has changed position": (removed, added), "the field note is new": (wider, removed),
               "older consumers cannot decode it": (event("Added", "L"), removed)}
    assert "carry no schema ID" in writ(n, "plan", given=document({"one": {"Added": {"payload": added}}})).stderr
    writ(n, "apply", given=channel("plain", added, removed))
    writ(n, "apply", given=channel("framed", added, removed, framing="confluent"))
    for reason, payloads in changes.items():
        assert reason in refusal(channel("plain", *payloads), "extends-schema" if "consumers" in reason else "breaks-schema")
        writ(n, "plan", given=channel("framed", *payloads, framing="confluent"))
    assert "another framing" in refusal(channel("plain", wider, removed, framing="confluent"))
    assert "another framing" in refusal(channel("framed", added, removed))
    writ(n, "plan", "--accept", "breaks-schema", given=channel("plain", removed, added))
    refusal(channel("plain", event("Moved"), added, removed, compatibility="BACKWARD"))
    writ(n, "apply", given=channel("plain", event("Added", "L"), removed, event("Moved"), compatibility="BACKWARD"))


def test_framings_and_constant_headers_are_kept(n):
    def channel(name, payload, kinds="ab", **value):
        given = document({name: {f"M{i}": {"payload": payload, "headers": header(kind)} for i, kind in enumerate(kinds)}}, "wire.")
        given["channels"][name]["x-writ"] = {"value": {"compatibility": "FULL", "framing": "confluent", **value}}
        return given

    for name, payload in ("json", schema("Order")), ("avro", record("A")), ("protobuf", proto("message A {}")):
        writ(n, "apply", given=channel(name, payload))
        for change in {"framing": "none"}, {"framing": "header"}, {"kinds": "ac"}, {"kinds": "ba"}:
            done = writ(n, "apply", given=channel(name, payload, **change), status=1)
            assert ("constant header kind of M" if "kinds" in change else "another framing") in done.stdout + done.stderr, done
            writ(n, "plan", "--accept", "breaks-schema", given=channel(name, payload, **change))
        writ(n, "apply", given=channel(name, payload, "abc"))


def test_any_list_of_messages_can_be_compared(n):
    twins = [{"name": "a", "headers": {"k": value}} for value in "12"]
    for listed in twins, twins[::-1], [1, {}, {"name": 1, "headers": {"k": []}}, {"name": "a", "headers": ["k"]}], twins[:1], 1, twins[1:]:
        n.change("POST", "/v1/apply", {"documents": [{"kind": "Topic", "name": "edited", "team": "t", "value": {
            "format": "json", "schema": {"type": "object", "x-writ-messages": listed}}}]})


def test_messages_that_look_alike(n):
    pairs = {"same": (schema("Order"), schema("Order")), "optional": ({"properties": {"a": TEXT}}, {"properties": {"b": TEXT}}),
             "overlap": (having(k={"enum": [1, 2]}), having(k={"const": 2})), "avro": (record("A"), record("A")),
             "protobuf": (proto("message A {}"), proto("message A {}"))}
    for name, (one, other) in pairs.items():
        told = writ(n, "plan", given=document({name: {"A": {"payload": one}, "B": {"payload": other}}})).stderr
        assert "the messages A and B cannot always be told apart" in told, (name, told)


def test_notes_of_the_generator(n):
    keys = {"loose": {"format": "string", "partitioner": "any"}, "usual": {"format": "string"}, "hashed": {"format": "string", "partitioner": "crc32"}, "keyless": {}}
    n.change("POST", "/v1/apply", {"documents": [{"kind": "Topic", "name": "keys." + name, "team": "t", "key": key, "value": {"format": "bytes"}}
                                                 for name, key in keys.items()]})
    for flags in ((), ("--asyncio",)):
        told = writ(n, "generate", "python", os.path.join(n.base, "keys"), "--topic", "keys.loose", "--topic", "keys.*", *flags).stderr.splitlines()
        assert len(told) == 1 and told[0].startswith("keys.loose: it has keys and key.partitioner: any"), told


def generate(directory, name, given, *flags):
    writ(None, "generate", "python", os.path.join(directory, name), *flags, given=given)
    sys.path.insert(0, os.path.join(directory, name))
    return lambda topic: importlib.import_module(f"{name}.{topic.replace('-', '_')}")


@needs("generated")
def test_default_package():
    channels = {name: messages for name, messages in CHANNELS.items() if not name.startswith(("protobuf", "msgpack"))}
    with node.Node("--set", "group-initial-rebalance-delay=0s", "--set", "groups-partitions=1") as n:
        n.change("POST", "/v1/apply", {"documents": TEAM})
        writ(n, "apply", given=document(channels))
        module = generate(n.base, "blocking", document(channels))
        package = importlib.import_module("blocking")
        registry = {"url": n.me["admin"], "bearer.auth.token": n.status["token"]}
        with package.Producer(n.kafka, registry=registry) as producer:
            for topic in channels:
                for name, given, _ in VALUES[topic]:
                    kind = getattr(module(topic), name)
                    value = kind(**{"type_" if k == "type" else k: v for k, v in given.items()}) if isinstance(given, dict) else kind(given)
                    producer.send(module(topic).TOPIC, value)
        for topic in channels:
            with package.Consumer({"bootstrap.servers": n.kafka, "fetch.wait.max.ms": 10}, topic, module(topic).TOPIC, registry=registry) as consumer:
                for (name, _, kind), found in zip(VALUES[topic], consumer, strict=False):
                    assert type(found.value).__name__ == name and dict(found.headers).get("kind") == (kind and kind.encode()), (topic, found)


@needs("generated")
def test_former_names():
    """They are those of a schema without the list of messages, and only they depend on the order."""
    inserted = {"renamed": {"payload": having(kind={"const": "renamed"}, detail=having(renamed=TEXT))}} | CHANNELS["inline"]
    taken = {"Detail": CHANNELS["inline"]["created"], "Other": CHANNELS["inline"]["deleted"]}
    with tempfile.TemporaryDirectory() as directory:
        module = generate(directory, "former", document({"a": CHANNELS["inline"], "b": inserted, "c": CHANNELS["headers"], "d": taken,
                                                         "e": CHANNELS["many"]}))
        a, b, c, d, e = map(module, "abcde")
        assert (a.Payload, a.Payload2, a.Detail, a.Detail2) == (a.Created, a.Deleted, a.CreatedDetail, a.DeletedDetail)
        assert (b.Payload3, b.Detail3) == (b.Deleted, b.DeletedDetail) and b.DeletedDetail.__name__ == "DeletedDetail"
        assert c.TOPIC.decode(b'{"id":"a"}', headers=[("kind", b"updated")]) == c.Order(id="a") != c.Order(id="b")
        assert type(c.TOPIC.decode(b'{"id":"a"}')) is c.Order and c.Created(id="a") != c.Updated(id="a")
        with contextlib.suppress(importlib.import_module("former").Invalid):
            raise AssertionError(c.TOPIC.decode(b'{"id":"a"}', headers=[("kind", b"unknown")]))
        assert e.TOPIC.decode(b'{"kind":7}') == e.Event7(kind=7)
        assert d.Detail(created="a") and d.DetailMessage is d.Payload
        assert "Payload" not in pathlib.Path(a.__file__).read_text().split("TOPIC")[0]


@needs("generated")
def test_optional_constants_that_identify():
    with tempfile.TemporaryDirectory() as directory:
        chat = generate(directory, "optional", document({"chat": CHANNELS["chat"]}))("chat")
        assert chat.TOPIC.encode(chat.Goodbye()) == b'{"event":"goodbye"}'
        assert chat.TOPIC.encode(chat.Goodbye(event=None)) == chat.TOPIC.encode(chat.TOPIC.decode(b"{}")) == b"{}"


if __name__ == "__main__":
    node.main(sys.modules[__name__])
