"""The drafts of `writ survey`, enforced by `writ dev`, accept the source's valid records byte for byte. Another `writ dev` is the source."""
import contextlib
import json
import os
import pathlib
import struct
import subprocess
import sys
import tempfile
import urllib.request
import uuid
import zlib

import kafka
from suites import suite

import node

CASE_DEFAULTS = suite("gate")
STRING = b"\x0cSECRET"
MONEY = 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }'


def record(name, *fields):
    return {"type": "record", "name": name, "namespace": "shop", "fields": [{"name": "id", "type": "string"}, *fields]}


def json_schema(title, **properties):
    return {"$schema": "http://json-schema.org/draft-07/schema#", "title": title, "type": "object", "properties": properties}


def proto(messages):
    return f'// A comment\nsyntax = "proto3"; package shop; import "money.proto"; {messages}'


@contextlib.contextmanager
def dev(root, *arguments):
    with open(root / "output", "wb") as output, subprocess.Popen([node.BINARY, "dev", "--port", "0", "-o", "json", *arguments], cwd=root,
                                                                 stdout=subprocess.PIPE, stderr=output, env=dict(os.environ, TMPDIR=str(root))) as process:
        try:
            at = json.loads(process.stdout.readline() or "null")
            assert at and "left out" not in (root / "output").read_text(), (root / "output").read_text()
            yield Dev(at)
        finally:
            process.terminate()


class Dev:
    def __init__(self, at):
        self.bootstrap, self.url = at["bootstrap"], at["admin"]
        self.env = dict(os.environ, WRIT_SERVER=self.url, WRIT_TOKEN=at["token"])
        self.headers = {"Content-Type": "application/json", "Authorization": "Bearer " + at["token"]}

    def call(self, method, path, body=None):
        request = urllib.request.Request(self.url + path, body and json.dumps(body).encode(), self.headers, method=method)
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.load(response)

    def writ(self, *words):
        done = subprocess.run([node.BINARY, *words], env=self.env, capture_output=True, text=True, timeout=300, check=False)
        assert done.returncode == 0, done
        return done.stdout

    def register(self, subject, kind, schema, uses=None):
        """Returns the prefix of the schema's values. `uses` is a subject to which it refers."""
        body = {"schemaType": kind, "schema": schema if isinstance(schema, str) else json.dumps(schema),
                "references": [{"name": uses, "subject": uses, "version": 1}] if uses else []}
        return struct.pack(">bi", 0, self.call("POST", f"/subjects/{subject}/versions", body)["id"])

    def header(self, prefix):
        guid = self.call("GET", f"/schemas/ids/{int.from_bytes(prefix, 'big')}")["guid"]
        return [("__value_schema_id", b"\1" + uuid.UUID(guid).bytes)]


def topics_of(source):
    """For each topic: the format of its draft, its valid values, and its invalid ones. A value may come with headers."""
    source.call("PUT", "/config", {"compatibility": "NONE"})
    new = source.register
    new("shop.Part", "AVRO", {"type": "enum", "name": "Part", "namespace": "shop", "symbols": ["A"]})
    new("money.proto", "PROTOBUF", MONEY)
    new("address.json", "JSON", {"type": "object", "properties": {"city": {"type": "string"}}})
    part, count = {"name": "part", "type": "shop.Part"}, {"name": "n", "type": "int", "default": 0}
    text, number = {"type": "string"}, {"type": "integer"}
    avro = [new("avro-value", "AVRO", record("Order", part, *more), "shop.Part") for more in ((), (count,), (count, {**count, "name": "m"}))]
    types = [new(f"shop.{name}", "AVRO", record(name, part, *more), "shop.Part") for name, more in (("A", ()), ("B", ()), ("A", (count,)))]
    broken = [new("broken-value", "AVRO", record("Order", {"name": "n", "type": kind})) for kind in ("string", "int")]
    added = [new("json-value", "JSON", json_schema("Click", to={"$ref": "address.json"}, **more), "address.json") for more in ({}, {"n": number})]
    changed = [new("json.changed-value", "JSON", json_schema("Click", n=kind)) for kind in (text, number)]
    titled = [new(f"json.types-{title}", "JSON", json_schema(title, n=kind)) for title, kind in (("In", text), ("Out", number))]
    messages = [new("proto-value", "PROTOBUF", proto(f"message A {{ string id = 1; {more} }} message B {{ Money sum = 1; }}"), "money.proto")
                for more in ("", "int32 n = 2;")]
    files = [new(f"shop.{name}", "PROTOBUF", proto(f"message {name} {{ Money sum = 1; }}"), "money.proto") for name in ("Paid", "Sent")]
    named = source.header(new("headers-value", "AVRO", record("Named", part), "shop.Part"))
    return {
        "avro": ("avro", [avro[0] + STRING + b"\0", avro[1] + STRING + b"\0\2", None], [avro[0] + STRING]),
        "avro.types": ("avro", [types[0] + STRING + b"\0", types[1] + STRING + b"\0", types[2] + STRING + b"\0\2"], [b"SECRET"]),
        "broken": ("bytes", [broken[0] + STRING * 2, broken[1] + STRING + b"\2"], []),
        "json": ("json", [added[0] + b'{"n": "SECRET"}', added[1] + b'{"n": 1, "to": {}}'], [added[1] + b'{"to": {"city": 1}}']),
        "json.changed": ("json", [changed[0] + b'{"n": "SECRET"}', changed[1] + b'{"n": 1}'], [changed[0] + b'{"n": 1}']),
        "json.types": ("json", [titled[0] + b'{"n": "SECRET"}', titled[1] + b'{"n": 1}'], [titled[0] + b'{"n": 1}']),
        "proto": ("protobuf", [messages[0] + b"\0\n\6SECRET", messages[1] + b"\0\x10\1", messages[1] + b"\2\2\n\0"], [messages[1] + b"\0\n\6"]),
        "proto.files": ("protobuf", [files[0] + b"\0\n\0", files[1] + b"\0\n\0"], [files[0] + b"\0\n\6"]),
        "headers": ("avro", [(STRING + b"\0", named)] * 2, [(STRING, named)]),
        "plain": ("json", [b'{"$ref": "SECRET", "null": %d, "n": 1.5}' % i for i in range(20)], []),
        **{name: ("bytes", [b"SECRET"], []) for name in (".hidden", "Plain", "true", "007", "_owners", "a.schema", "avro.quarantine", "x" * 249)},
    }


def send(producer, topic, value):
    value, headers = value if isinstance(value, tuple) else (value, [])
    return producer.send(topic, key=b"" if value is None else None, value=value, headers=headers, timestamp_ms=1_500_000_000_000)


def fill(source, topics):
    admin = kafka.KafkaAdminClient(bootstrap_servers=source.bootstrap)
    admin.create_topics([kafka.admin.NewTopic(name, 2, 1, topic_configs={"retention.ms": "-1"}) for name in topics])
    admin.close()
    producer = kafka.KafkaProducer(bootstrap_servers=source.bootstrap, acks="all")
    for sent in [send(producer, name, value) for name, (_, valid, invalid) in topics.items() for value in valid + invalid]:
        sent.get(60)
    producer.close()


def replay(target, topics):
    formats = {d["name"]: d["value"]["format"] for d in target.call("GET", "/v1/catalogue")["documents"] if d["kind"] == "Topic"}
    producer = kafka.KafkaProducer(bootstrap_servers=target.bootstrap, acks="all")
    for name, (kind, valid, invalid) in topics.items():
        assert formats[name] == kind, (name, formats[name])
        for value in valid + invalid:
            sent = send(producer, name, value)
            producer.flush(60)
            assert sent.succeeded() == (value in valid), (name, value, sent.exception)
    producer.close()


def test_enforced_drafts_accept_the_valid_records():
    with tempfile.TemporaryDirectory() as directory, dev(root := pathlib.Path(directory)) as source:
        topics, drafts = topics_of(source), root / "survey/contracts"
        fill(source, topics)
        output = source.writ("survey", source.bootstrap, "--registry", source.url, "--out", root / "survey", "-o", "json")
        counts = {topic["name"]: (topic["sampled"], topic["invalid"]) for topic in json.loads(output)["topics"]}
        for name, (_, valid, invalid) in topics.items():
            assert counts[name] == (len(valid + invalid), len(invalid)), (name, counts[name])
        for path in [*drafts.iterdir(), root / "survey/report.html"]:
            assert "SECRET" not in path.read_text() + output, path
            path.write_text(path.read_text().replace("mode: shadow", "mode: enforce"))
        with dev(root, "-f", drafts) as target:
            replay(target, topics)
        with dev(root) as target:  # as in a cluster, with the whole registry
            target.writ("registry", "import", source.url)
            target.writ("apply", "-f", drafts)
            replay(target, topics)


def test_drafts_keep_the_settings_the_levels_and_the_keys():
    settings = {"cleanup.policy": "compact", "delete.retention.ms": "604800000", "min.compaction.lag.ms": "3600000",
                "max.compaction.lag.ms": "7200000", "min.cleanable.dirty.ratio": "0.1", "message.timestamp.after.max.ms": "86400000",
                "max.decompressed.message.bytes": "131072"}
    with tempfile.TemporaryDirectory() as directory, dev(root := pathlib.Path(directory)) as source:
        kinds = {"avro": ("AVRO", record("Key"), b"\6%03d"), "json": ("JSON", {"type": "integer"}, b"1%d"),
                 "protobuf": ("PROTOBUF", 'syntax = "proto3"; message Key { string id = 1; }', b"\0\n\2%02d")}
        admin = kafka.KafkaAdminClient(bootstrap_servers=source.bootstrap)
        admin.create_topics([kafka.admin.NewTopic(name, 3, 1, topic_configs=settings) for name in kinds])
        admin.close()
        source.call("PUT", "/config/avro-value", {"compatibility": "FULL_TRANSITIVE"})
        records = []
        for name, (kind, schema, key) in kinds.items():
            prefix, value = source.register(f"{name}-key", kind, schema), source.register(f"{name}-value", "AVRO", record("Row")) + STRING
            records += [(name, prefix + key % i, value) for i in range(20)]

        def write(to):
            producer = kafka.KafkaProducer(bootstrap_servers=to.bootstrap, acks="all")
            for sent in [producer.send(name, key=key, value=value, partition=zlib.crc32(key) % 3) for name, key, value in records]:
                sent.get(60)
            producer.close()
        write(source)
        source.writ("survey", source.bootstrap, "--registry", source.url, "--out", root / "survey")
        drafts = root / "survey/contracts"
        assert "replaces its settings" not in source.writ("plan", "-f", drafts, "--accept", "moves-keys")
        for path in drafts.iterdir():
            path.write_text(path.read_text().replace("mode: shadow", "mode: enforce"))
        with dev(root, "-f", drafts) as target:
            write(target)
            for name in kinds:
                found = target.call("GET", f"/v1/topics/{name}")["document"]
                assert (found["key"]["format"], found["key"]["partitioner"]) == (name, "crc32"), found
                assert found["limits"]["record"] == "128KiB", found
                assert found["value"]["compatibility"] == ("FULL_TRANSITIVE" if name == "avro" else "BACKWARD"), found
        (drafts / "avro.yaml").write_text((drafts / "avro.yaml").read_text().replace("  delete_retention: 7d\n", ""))
        assert "replaces its settings delete.retention.ms=604800000" in source.writ("plan", "-f", drafts, "--accept", "moves-keys")


if __name__ == "__main__":
    node.main(sys.modules[__name__])
