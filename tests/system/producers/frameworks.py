"""What Debezium, Kafka Streams and Flink need of a governed cluster, without a JVM. tests/clients/frameworks runs the
real programs."""
import base64
import concurrent.futures
import json
import os
import pathlib
import re
import struct
import sys
from datetime import UTC, datetime, timedelta
from typing import Any

import cluster
from manual.pages_operations import typed
from suites import suite
from support import raw_client
from support.examples import example
from support.framework_requests import (
    GOVERNED,
    ID,
    NOT_AUTHORIZED,
    NOTE,
    POLICY_VIOLATION,
    PRODUCER,
    apply,
    ask_for,
    create,
    document,
    offer,
    policy,
    produce,
    record,
    register,
    send,
    writ,
)
from support.team_member import MemberNode
from support.teams import can

import node

CASE_DEFAULTS = suite("gate")
INVALID_TRANSACTION_TIMEOUT, INVALID_RECORD = 50, 87
SIZE = {"name": "size", "type": "int", "default": 0}
LATEST = {"compatibility": "NONE", "accept": "latest"}


def contract(name: str, schema: object, **value: object) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "data",
            "value": {"format": "avro", "schema": schema, "framing": "confluent", **value}}


def test_tombstones() -> None:
    with node.Node(*GOVERNED) as n:
        compacted = {"retention": {"cleanup": "compact"}}
        apply(n, contract("rows", record(ID)), {**contract("table", record(ID)), **compacted})
        assert "tombstone.forbidden" in (why := send(n, "rows", None, b"k")) and "value.tombstones: allow" in why, why
        assert send(n, "table", None, b"k") == ""
        assert "tombstones" not in document(n, "rows")["value"]
        apply(n, contract("rows", record(ID), tombstones="allow"))
        assert send(n, "rows", None, b"k") == ""
        assert "schema.missing" in send(n, "rows", b"", b"k")
        writ(n, "generate", "python", os.path.join(n.base, "events"), "--topic", "rows")
        assert any("deletes=True" in module.read_text() for module in pathlib.Path(n.base, "events").rglob("rows.py"))
        n.kill()
        n.start()
        assert send(n, "rows", None, b"k") == ""
        assert "producers.rejected" in apply(n, contract("rows", record(ID)))
        assert "producers.rejected" in apply(n, {**contract("table", record(ID), tombstones="refuse"), **compacted})
        assert "value.tombstones: allow" in send(n, "table", None, b"k")


def test_windowed_keys() -> None:
    start, end = struct.pack(">q", 1_800_000_000_000), struct.pack(">q", 1_800_000_060_000)
    with node.Node(*GOVERNED) as n:
        for name, key in (("avro", {"format": "avro", "schema": record(ID), "framing": "confluent"}), ("text", {"format": "string"})):
            topic = {"kind": "Topic", "name": name, "team": "data", "value": {"format": "bytes"}}
            apply(n, {**topic, "key": key})
            inner = register(n, "avro-key", record(ID)) + b"\2" if name == "avro" else b"a customer's full name"
            assert "window" not in document(n, name)["key"] and "window" not in send(n, name, b"", inner + b"\xff" * 8)
            for binary in start, bytes(8) + start, b"\0\0\0\0\1\x08caf\xe9":  # longs, and a framed key
                assert (told := send(n, name, b"", binary)) and "window" not in told, told
            for window, suffix in ("time", start), ("session", end + start):
                assert f"set key.window: {window}" in send(n, name, b"", inner + suffix)
                assert "key.window" in apply(n, {**topic, "key": {**key, "window": window}})
                assert send(n, name, b"", inner + suffix) == ""
                for bad in b"", inner, inner + b"\xff" + suffix:
                    assert "key.invalid" in send(n, name, b"", bad)
            shown = json.loads(writ(n, "read", name, "--from", "start", "--limit", "1", "-o", "json").stdout)
            assert base64.b64decode(shown["key_base64"]) == inner + start


def test_status_shows_quarantines() -> None:
    def status() -> str:
        return writ(n, "status", "--check").stdout

    with node.Node(*GOVERNED) as n:
        rows = {**contract("rows", record(ID)), "mode": "quarantine"}
        apply(n, rows, {**rows, "name": "unused"})
        assert produce(n, "rows", (None, b"bad"), (None, b"worse"))[0] == 0
        node.wait(lambda: "rows.quarantine has up to 2 records: see" in status())
        apply(n, {"kind": "Policy", "name": "brief", "prefix": "rows", "retention": {"max": "14d"}})
        node.wait(lambda: "rows.quarantine has up to 2 records; the oldest expires at" in status())
        assert "unused" not in (told := status()) and "WARNING" not in told, told
        expires = datetime.fromisoformat(n.http("GET", "/v1/status")[1]["quarantines"][0]["expires_at"])
        assert timedelta(days=13.9) < expires - datetime.now(UTC) < timedelta(days=14.1)
        token = writ(n, "token", "add", "other", "--role", "viewer", "--prefix", "other.").stdout.strip()
        assert n.http("GET", "/v1/status", token=False, headers={"Authorization": "Bearer " + token})[1]["quarantines"] == []
        apply(n, {**rows, "mode": "off"})
        writ(n, "redrive", "rows")
        node.wait(lambda: "rows.quarantine" not in status())


def test_a_member_applies_the_samples() -> None:
    with MemberNode() as n:
        shell = n.admit("shop")
        n.change("POST", "/v1/apply", {"documents": [policy("shop.", name="shop", owner="shop", team_logins=True)]})
        for name in "connect", "streams", "flink":
            commands = re.sub(r".*client-config.*\n", "", example("docs/how-to/frameworks.md", name))
            typed(commands.replace("deploy/", node.ROOT + "/deploy/"), n.base, **shell)
        for login, topics in {"connect": ("connect-offsets", "connect-heartbeat.shop.cdc", "cdc.public.orders"),
                              "totals": ("totals-sums-changelog", "totals.hourly"), "flink": ("reports.orders",)}.items():
            assert all(can(n, f"team/shop/{login}", "create", f"shop.{name}") for name in topics), login


def test_schema_before_topic() -> None:
    """The order of Kafka Connect."""
    with node.Node(*GOVERNED) as n:
        adopt = {"team": "data", "compatibility": "BACKWARD", "mode": "quarantine"}
        apply(n, policy("cdc.", name="cdc", adopt={**adopt, "event": "change"}, proposals="compatible"), policy("totals.", adopt=adopt),
              *(policy(prefix, governance="off") for prefix in ("connect-", "__debezium-heartbeat.", "totals-")))
        key = register(n, "cdc.a-key", record(ID, name="Key"))
        value = register(n, "cdc.a-value", record(ID))
        assert n.http("GET", "/v1/topics/cdc.a")[0] == 404
        assert create(n, "cdc.a", 3, cleanup_policy="compact", min_compaction_lag_ms=60000)[0] == 0
        made = document(n, "cdc.a")
        assert (made["team"], made["mode"], made["partitions"]) == ("data", "quarantine", 3), made
        assert (made["retention"]["cleanup"], made["compaction"]["min_lag"]) == ("compact", "1m"), made
        assert (made["value"]["compatibility"], made["key"]["format"]) == ("BACKWARD", "avro"), made
        assert n.http("GET", "/subjects/cdc.a-value/versions")[1] == [1]
        assert produce(n, "cdc.a", (key + b"\2", value + b"\2"), (key + b"\4", b"bad"), (key + b"\2", None))[0] == 0
        assert len(n.kcat("-C", "-t", "cdc.a.quarantine", "-e", "-q", "-f", "%s\n").stdout.split()) == 1
        entry, = n.http("GET", "/v1/audit?action=topic.adopt")[1]["items"]
        assert (entry["target"], entry["detail"]["policy"]) == ("Topic/cdc.a", "cdc"), entry
        assert made["event"] == "change" and "RegexRouter" in str(create(n, "cdc.a_quarantine")[1])
        for name, source, event in ("totals.a", "io.debezium.connector.mysql.Source", "change"), ("totals.b", "Source", "event"):
            register(n, name + "-value", record({"name": "source", "type": record(ID, name=source)}))
            assert create(n, name)[0] == 0 and document(n, name)["event"] == event
        told = offer(n, "cdc.a-value", record({"name": "id", "type": "string"}))[1]["message"]
        assert "proposal 1" in told and "use.latest.version" not in told, told

        register(n, "cdc.b-value", 'syntax = "proto3"; message B { int32 id = 1; }', schemaType="PROTOBUF")
        register(n, "money", record(ID, name="Money"))
        refers = register(n, "cdc.c-value", record({"name": "m", "type": "Money"}),
                          references=[{"name": "Money", "subject": "money", "version": 1}])
        for name, form in (("cdc.b", "protobuf"), ("cdc.c", "avro")):
            ask_for(n, name)
            assert document(n, name)["value"]["format"] == form
        assert send(n, "cdc.c", refers + b"\2") == "" and send(n, "cdc.c", None) == ""
        assert n.consume("cdc.c.quarantine") == []
        for name in ("connect-offsets", "__debezium-heartbeat.cdc", "totals-sums-changelog"):
            assert create(n, name)[0] == 0 and send(n, name, b"anything") == ""


def test_topic_before_schema() -> None:
    """The order of Kafka Streams. The schema goes to each node in turn, so also to those that forward it."""
    with cluster.Cluster(*GOVERNED) as c:
        apply(c, policy("app.", adopt={"team": "data"}, retention={"max": "1d"}, required=["/type", "/description"]))
        for number in (1, 2, 3):
            name = f"app.t{number}"
            ask_for(c, name)
            node.wait(lambda name=name, number=number: c.at(number, "GET", f"/v1/topics/{name}")[0] == 200)
            for subject, schema in ((name + "-value", record(ID)), (name + "-key", "\"int\"")):
                text = schema if isinstance(schema, str) else json.dumps(schema)
                got = c.at(number, "POST", f"/subjects/{subject}/versions", {"schema": text})
                assert got[0] == 200 and got[1]["id"], got
            made = c.at(number, "GET", f"/v1/topics/{name}")[1]["document"]
            assert (made["retention"]["time"], made["type"], made["mode"]) == ("1d", "Row", "enforce"), made
            assert (made["key"]["format"], made["value"]["accept"]) == ("avro", "compatible"), made


def test_limits_of_adoption() -> None:
    with node.Node(*GOVERNED) as n:
        for bad, told in (({"team": "nobody"}, "reference.team-unknown"), ({"mode": "shadow"}, "/adopt/team")):
            status, body, _ = n.http("POST", "/v1/apply", {"documents": [policy("x.", adopt=bad)]})
            assert status == 422 and told in json.dumps(body), body
        writ(n, "check", "-f", "-", stdin=json.dumps(policy("x.", adopt={"team": "defined-elsewhere"})))
        apply(n, policy("app.", adopt={"team": "data"}, formats=["avro"], naming={"pattern": "[a-z.]+"}),
              policy("app.secret.", governance="on"),
              policy("try.", governance="optional", adopt={"team": "data"}, formats=["avro"]))
        apply(n, {"kind": "Team", "name": "idle"}, policy("idle.", adopt={"team": "idle"}))
        assert "team.in-use" in writ(n, "delete", "team", "idle", code=1).stderr
        assert create(n, "app.secret.x")[0] == POLICY_VIOLATION
        code, why = create(n, "app.a.quarantine")
        assert code == POLICY_VIOLATION and "RegexRouter" in str(why) and "apply a Policy" not in str(why), why
        code, why = create(n, "app.X")
        assert code == POLICY_VIOLATION and "policy.naming" in str(why), why
        ask_for(n, "app.Y")
        node.wait(lambda: "policy.naming" in writ(n, "status").stdout)

        assert create(n, "app.a")[0] == 0
        assert "registers the schema" in send(n, "app.a", b"early")
        status, body = offer(n, "app.a-value", {"type": "object"}, schemaType="JSON")
        assert status == 422 and "policy.format" in body["message"], (status, body)
        assert n.http("DELETE", "/subjects/app.a-value")[0] == 200
        value = register(n, "app.a-value", record(ID))
        assert send(n, "app.a", value + b"\2") == "" and "payload" in send(n, "app.a", value)
        assert offer(n, "app.a-value", record(ID, NOTE))[0] == 422  # later schemas are proposals

        writ(n, "delete", "topic", "app.a", "--now", "--accept", "loses-records")
        assert create(n, "app.a")[0] == 0
        assert send(n, "app.a", register(n, "app.a-value", record(NOTE)) + b"\0") == ""

        assert create(n, "try.a")[0] == 0 and send(n, "try.a", b"anything") == ""
        register(n, "try.a-value", {"type": "object"}, schemaType="JSON")
        assert document(n, "try.a") is None
        node.wait(lambda: "cannot give a topic a contract" in n.log())


def test_key_schema_after_adoption() -> None:
    """A table gets a primary key, long after its first value schema."""
    with node.Node(*GOVERNED) as n:
        apply(n, policy("app.", adopt={"team": "data"}))
        for name in ("app.a", "app.text", "app.large"):
            assert create(n, name)[0] == 0
            value = register(n, name + "-value", record(ID)) + b"\2"
        key = register(n, "app.a-key", record(ID, name="Key"))
        assert send(n, "app.a", value, key + b"\2") == "" and send(n, "app.a", value) == ""
        assert "key.invalid" in send(n, "app.a", value, key)

        apply(n, {**document(n, "app.a"), "key": {"partitioner": "any"}},
              {**document(n, "app.text"), "key": {"format": "string", "partitioner": "any"}})
        for name in ("app.a", "app.text"):
            register(n, name + "-value", record(ID))
            register(n, name + "-key", record(ID, name="Key"))
            assert send(n, name, value, b"plain") == ""

        status, body = offer(n, "app.large-key", {**record(ID), "doc": "x" * 70000})
        assert status == 422 and "/key/schema" in body["message"], (status, body)
        register(n, "app.large-value", record(ID))


def test_optional_adoption_never_fails_a_request() -> None:
    """Also where the violation appears only while the contract is applied."""
    with node.Node(*GOVERNED) as n:
        apply(n, policy("try.", governance="optional", adopt={"team": "data", "mode": "quarantine"}))
        for name in ("try.a.quarantine", "try.b.quarantine", "try.a"):
            assert create(n, name)[0] == 0
        for name in ("try.a", "try.b", "try.c"):
            register(n, name + "-value", record(ID))
        assert create(n, "try.b")[0] == 0 and create(n, "try.c")[0] == 0
        for name in ("try.a", "try.b"):
            assert document(n, name) is None and send(n, name, b"anything") == ""
        node.wait(lambda: "quarantine needs the name try.b.quarantine" in n.log())
        assert document(n, "try.c")["mode"] == "quarantine"
        writ(n, "delete", "topic", "try.a.quarantine", "--accept", "loses-records")
        register(n, "try.a-value", record(ID))
        assert document(n, "try.a")["mode"] == "quarantine"


def test_modes_hold_adoption_back() -> None:
    with node.Node(*GOVERNED) as n:
        for name in ("app.a", "app.b"):
            register(n, name + "-value", record(ID))
        apply(n, policy("app.", adopt={"team": "data"}, proposals="compatible"))
        for mode, name in (("READONLY", "app.a"), ("IMPORT", "app.b")):
            assert n.http("PUT", "/mode?force=true", {"mode": mode})[0] == 200
            assert create(n, name)[0] == 0
            register(n, name + "-value", record(ID))
            assert document(n, name) is None
        assert n.http("PUT", "/mode", {"mode": "READWRITE"})[0] == 200
        for subject, schema in (("app.a-value", record(ID)), ("app.a-key", record(ID, name="K"))):
            register(n, subject, schema)
        assert document(n, "app.a")["key"]["format"] == "avro"

        register(n, "app.a-key", record(ID, NOTE, name="K"))
        node.wait(lambda: "key.moves" in n.log())
        node.wait(lambda: "key.moves" in writ(n, "audit").stdout)


def test_adoption_with_permissions() -> None:
    """The application needs the permissions to create and write, and is no member of the team."""
    with node.Node(*GOVERNED) as n:
        grant = {"kind": "Grant", "name": "app", "principals": ["anonymous"], "operations": ["create", "write"],
                 "topics": ["app.own.*"]}
        apply(n, policy("app.", adopt={"team": "data", "mode": "quarantine"}), grant)
        assert n.http("PUT", "/v1/producers/all", {**PRODUCER, "topics": ["app.own.*"]})[0] == 200
        writ(n, "access", "on", "--accept", "no-administrator")
        register(n, "app.own.a-value", record(ID))
        assert create(n, "app.own.a")[0] == 0 and create(n, "app.own.b")[0] == 0
        register(n, "app.own.b-value", record(ID))
        assert document(n, "app.own.a")["team"] == document(n, "app.own.b")["team"] == "data"
        assert create(n, "app.foreign")[0] == NOT_AUTHORIZED
        assert offer(n, "app.foreign-value", record(ID))[0] in (401, 403)


def test_adopt_command() -> None:
    with node.Node("--governance", "optional") as n:
        apply(n)
        assert create(n, "old.a", 2, retention_ms=3600000, max_message_bytes=2 << 20)[0] == 0
        assert create(n, "old.a.b", cleanup_policy="compact", message_timestamp_type="LogAppendTime", max_decompressed_message_bytes=4096)[0] == 0
        assert create(n, "old.raw")[0] == 0
        first, second = register(n, "old.a-value", record(ID)), register(n, "old.a-value", record(ID, NOTE))
        key = register(n, "old.a-key", "\"int\"")
        number = {"type": "object", "properties": {"on": {"enum": ["no", "1.0", None]}}}
        as_json = register(n, "old.a.b-value", number, schemaType="JSON")
        register(n, "old.waits-value", 'syntax = "proto3";\nmessage W { int32 id = 1; }\n', schemaType="PROTOBUF")
        for i in range(110):  # more than a page
            register(n, f"many.{i}-value", record(ID))
        assert send(n, "old.a", first + b"\2", key + b"\2") == ""

        assert "--team" in writ(n, "adopt", "old.", code=2).stderr
        assert "no topic" in writ(n, "adopt", "none.", "--team", "data", code=1).stderr
        assert writ(n, "adopt", "old.a", "--team", "data").stdout.count("kind: Topic") == 1
        assert len(json.loads(writ(n, "adopt", "many.*", "--team", "data", "-o", "json").stdout)["documents"]) == 110
        printed = writ(n, "adopt", "old.", "--team", "data")
        assert "old.raw has no registered" in printed.stderr and "old.waits has a schema" in printed.stderr
        assert document(n, "old.a") is None
        writ(n, "apply", "-f", "-", stdin=printed.stdout)
        made = document(n, "old.a")
        assert (made["partitions"], made["retention"]["time"], made["limits"]["record"]) == (2, "1h", "2MiB"), made
        assert document(n, "old.a.b")["timestamp"]["source"] == "append" and document(n, "old.a.b")["limits"]["record"] == "4KiB"
        assert document(n, "old.waits")["value"]["format"] == "protobuf"
        for value in (first + b"\2", second + b"\2\0", None):
            assert send(n, "old.a", value, key + b"\2") == ""
        assert send(n, "old.a.b", as_json + b'{"on":"no"}', b"k") == ""
        assert "payload.invalid" in send(n, "old.a.b", as_json + b'{"on":false}', b"k")
        assert n.http("GET", "/subjects/old.a.b-value/versions")[1] == [1]
        assert "already has a contract" in writ(n, "adopt", "old.a", "--team", "data", code=1).stderr


def test_topics_of_frameworks() -> None:
    with node.Node(*GOVERNED) as n:
        for name, of in (("app-sums-changelog", "Kafka Streams"), ("app-by-key-repartition", "Kafka Streams"),
                         ("my_connect_offsets", "Kafka Connect"), ("__debezium-heartbeat.shop", "Debezium")):
            code, why = create(n, name)
            assert code == POLICY_VIOLATION and of in str(why) and "governance: off" in str(why), why
        assert "adopt.team" in str(create(n, "shop.orders")[1])
        assert "waiting" not in writ(n, "status").stdout
        ask_for(n, "shop.orders")
        ask_for(n, "__debezium-heartbeat.shop")
        node.wait(lambda: len(n.http("GET", "/v1/status")[1]["waiting_topics"]) == 2)
        told = writ(n, "status").stdout
        assert "connector-producer-shop-0 has been waiting for the topic shop.orders" in told and "Debezium" in told, told
        apply(n, contract("shop.orders", record(ID)), policy("__debezium-heartbeat.", governance="off"))
        assert n.http("GET", "/v1/status")[1]["waiting_topics"] == []


def test_policy_keeps_running_producers() -> None:
    with node.Node(*GOVERNED) as n:
        def keyed(key: object, value: object) -> dict[str, Any]:
            return {**contract("rows", value, **LATEST), "key": {"format": "avro", "schema": key, "framing": "confluent"}}

        apply(n, policy("", proposals="compatible"), keyed(record(ID, name="K"), record(ID)))
        old_key, retired = register(n, "rows-key", record(ID, name="K")), register(n, "rows-value", record(ID))
        apply(n, keyed(record(ID, SIZE, name="K"), record(ID, NOTE)))
        key = register(n, "rows-key", record(ID, SIZE, name="K")) + b"\2\0"
        in_use = [register(n, "rows-value", record(ID, NOTE)) + b"\2\0"]
        in_use.append(register(n, "rows-value", record(ID, NOTE, SIZE)) + b"\2\0\0")
        # It reads the version before it, but not the one before that.
        in_use.append(register(n, "rows-value", record(ID, {"name": "size", "type": "int"})) + b"\2\0")
        for value in in_use:
            assert send(n, "rows", value, key) == ""
        assert "schema.retired" in send(n, "rows", retired + b"\2", key)
        assert "schema.retired" in send(n, "rows", in_use[0], old_key + b"\2")

        apply(n, contract("forward", record(ID), compatibility="FORWARD", accept="latest"),
              contract("plain", record(ID), framing="none", **LATEST))
        before = register(n, "forward-value", record(ID))
        register(n, "forward-value", record(ID, {"name": "must", "type": "int"}))
        assert send(n, "forward", before + b"\2") == ""
        register(n, "plain-value", record(ID, NOTE))
        assert send(n, "plain", b"\2") == "" and send(n, "plain", b"\2\0") == ""


def test_tasks_register_at_once() -> None:
    """Each client gets the id of its own schema, while others adopt the topic or change its contract."""
    with node.Node(*GOVERNED) as n, concurrent.futures.ThreadPoolExecutor(6) as pool:
        apply(n, policy("app.", adopt={"team": "data"}, proposals="compatible"))
        assert create(n, "app.a")[0] == 0
        first, = set(pool.map(lambda _: register(n, "app.a-value", record(ID)), range(6)))
        assert len(n.http("GET", "/v1/audit?action=topic.adopt")[1]["items"]) == 1
        docs = ("colour", "street", "title", "vendor", "language", "badge")  # without them, each change looks like a rename
        schemas = [record(ID, {**NOTE, "name": f"note{i}", "doc": doc}) for i, doc in enumerate(docs)]
        for schema, prefix in zip(schemas, pool.map(lambda s: register(n, "app.a-value", s), schemas), strict=True):
            known = n.http("GET", f"/schemas/ids/{struct.unpack('>xi', prefix)[0]}")[1]
            assert json.loads(known["schema"]) == schema and send(n, "app.a", prefix + b"\2\0") == ""
        assert send(n, "app.a", first + b"\2") == ""


def test_column_changed_back() -> None:
    with node.Node(*GOVERNED) as n:
        nullable, required = record({"name": "id", "type": ["null", "int"]}), record(ID)
        apply(n, policy("app.", adopt={"team": "data"}, proposals="compatible"))
        assert create(n, "app.a")[0] == 0
        first = register(n, "app.a-value", nullable)
        assert offer(n, "app.a-value", required)[0] == 422
        writ(n, "proposal", "accept", "1", "--accept", "breaks-schema")
        assert "schema.retired" in send(n, "app.a", first + b"\0")
        for _ in range(2):
            assert register(n, "app.a-value", nullable) == first and send(n, "app.a", first + b"\0") == ""
        assert n.http("GET", "/subjects/app.a-value/versions")[1] == [1, 2, 3]


def test_policy_does_not_drop_validation() -> None:
    def row(**properties: object) -> dict[str, Any]:
        return {"type": "object", "properties": properties, "required": ["id"]}

    with node.Node(*GOVERNED) as n:
        number, text = {"type": "integer"}, {"type": "string"}
        whole = row(id=number, at=row(id=text))
        proto = 'syntax = "proto3"; message M { %s }'
        apply(n, policy("", proposals="compatible"), contract("json", whole, format="json", **LATEST),
              contract("avro", record(ID), **LATEST), contract("proto", proto % "int32 id = 1;", format="protobuf", **LATEST))
        for schema in ({}, True, {"title": "x"}, {"type": "object"}, {"anyOf": [whole, {}]}, row(id=number),
                       row(id={}, at=row(id=text)), row(id=number, at={"type": "object"})):
            status, body = offer(n, "json-value", schema, schemaType="JSON")
            assert status == 422 and "proposal" in body["message"], (schema, status, body)
        assert offer(n, "avro-value", record())[0] == 422
        assert offer(n, "proto-value", proto % "", schemaType="PROTOBUF")[0] == 422
        register(n, "proto-value", proto % "int32 id = 1; int32 more = 2;", schemaType="PROTOBUF")
        register(n, "json-value", row(id={"type": "number"}, at=row(id={"anyOf": [text, {"type": "null"}]})),
                 schemaType="JSON")
        scalars = [{"type": name} for name in ("string", "null", "number", "boolean")]
        apply(n, contract("wide", row(id=text), format="json", **LATEST))
        register(n, "wide-value", row(id={"anyOf": scalars}), schemaType="JSON")
        apply(n, contract("wider", row(id={"type": ["string", "null", "number", "boolean", "array"]}), format="json", **LATEST))
        assert offer(n, "wider-value", row(id={}), schemaType="JSON")[0] == 422


def test_neighbours() -> None:
    with node.Node(*GOVERNED) as n:
        apply(n, contract("rows", record(ID), framing="none"))
        records = [(None, b"\2")] * 7 + [(None, b"")] + [(None, b"\2")] * 2
        # Java gives every listed record the type of an invalid one, which these clients may skip.
        for client in ("app", "flink-feeder", "shop.flink-feeder"):
            code, message, errors = produce(n, "rows", *records, client=client)
            assert code == INVALID_RECORD and errors == {7: message}, errors
        verdict = str(message)
        code, message, errors = produce(n, "rows", *records, client="app-1f-StreamThread-1-producer")
        assert code == 44 and not errors and verdict in str(message), (code, message)  # POLICY_VIOLATION
        for client in ("connector-producer-shop-0", "producer-flink-job-0-1", "producer-shop.flink-job-0-1"):
            code, message, errors = produce(n, "rows", *records, client=client)
            assert errors == {**dict.fromkeys(range(10)), 7: verdict}, errors
            assert code == INVALID_RECORD and "another of the 10 records" in str(message) and verdict in str(message)
            assert str(message).startswith("stored, but" if client.startswith("connector") else "not stored"), message
        produce(n, "rows", *records, (None, b""))
        node.wait(lambda: len(n.http("GET", "/v1/rejections")[1]["items"]) >= 9)
        entries = n.http("GET", "/v1/rejections?order=asc")[1]["items"]
        assert [e["neighbours"] for e in entries] == [9] * 4 + [0] + [9] * 3 + [0], entries
        assert "shared a batch with these: 63" in writ(n, "rejections").stderr


def test_version_numbers_agree() -> None:
    with node.Node(*GOVERNED) as n:
        for i in range(4):
            apply(n, {**contract("rows", record(ID), **LATEST), "description": str(i)})
        first = register(n, "rows-value", record(ID))
        assert offer(n, "rows-value", record(ID, NOTE))[0] == 422
        assert "still send the schema of version 1 " in " ".join(writ(n, "proposal", "show", "1").stdout.split())
        writ(n, "proposal", "accept", "1")
        why = send(n, "rows", first + b"\2")
        assert "(version 1 of its subject)" in why and "send with version 2" in why, why


def test_transaction_timeout() -> None:
    with node.Node() as n, raw_client.Client(n) as c:
        c.find_coordinator()
        c.new_producer("first")
        response = c.send(raw_client.INIT_PRODUCER_ID, 0, raw_client.text("job-0") + struct.pack(">i", 3600000))
        assert struct.unpack_from(">h", response, 4)[0] == INVALID_TRANSACTION_TIMEOUT
        node.wait(lambda: "transaction-max-timeout" in n.log())
        line = next(line for line in n.log().splitlines() if "transaction-max-timeout" in line)
        assert "job-0" in line and "3600000" in line and "transaction.timeout.ms" in line, line


if __name__ == "__main__":
    node.main(sys.modules[__name__])
