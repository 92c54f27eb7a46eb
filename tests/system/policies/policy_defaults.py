"""The defaults of Policies, by every way in which a contract is made."""
import json
import os
import sys
import tempfile

from support.framework_requests import (
    GOVERNED,
    ID,
    PRODUCER,
    TEAM,
    create,
    document,
    record,
    register,
    writ,
)
from support.kafka_messages import Connection

import node

SCHEMA = {"type": "object", "properties": {"id": {"type": "string", "format": "uuid"}}}
DEFAULTS = {"team": "data", "partitions": 2, "retention": {"time": "30d"}, "value": {"formats": "assert", "compatibility": "FULL"}}


def policy(defaults, **more):
    return {"kind": "Policy", "name": "root", "defaults": defaults, **more}


def topic(name, **more):
    return {"kind": "Topic", "name": name, "value": {"format": "json", "schema": SCHEMA}, **more}


def run(n, verb, *documents, flags=(), code=0):
    return writ(n, verb, "-f", "-", *flags, stdin="\n---\n".join(map(json.dumps, documents)), code=code).stdout


def test_files_give_the_same_contracts_after_a_change():
    old, new = topic("old", team="data"), topic("new")
    with node.Node(*GOVERNED) as n, tempfile.TemporaryDirectory() as directory:
        run(n, "apply", TEAM, PRODUCER, old)
        plan = run(n, "plan", new, old, policy(DEFAULTS))
        assert '/retention/time: "30d" (default of the Policy root)' in plan and "Topic old" not in plan, plan
        run(n, "apply", new, old, policy(DEFAULTS))
        assert document(n, "new")["partitions"] == 2 and document(n, "old")["partitions"] == 1
        assert n.produce("new", ['{"id": "nope"}'], check=False).returncode != 0
        assert n.change("PUT", "/v1/topics/put", {"value": {"format": "bytes"}}, (201,))["document"]["team"] == "data"

        run(n, "apply", policy({"partitions": 5, "timestamp": {"source": "append"}}))
        export = os.path.join(directory, "export.yaml")
        with open(export, "w", encoding="utf-8") as out:
            out.write(writ(n, "export").stdout)
        assert "Nothing to change" in run(n, "apply", new, old)
        assert "Nothing to change" in writ(n, "apply", "-f", export).stdout
        assert "2 unchanged" in run(n, "check", new, old, flags=("--against", export))
        assert "Nothing to change" in writ(n, "apply", "-f", "-", stdin=writ(n, "export", "--asyncapi").stdout).stdout

        writ(n, "delete", "policy", "root")
        assert "Nothing to change" in run(n, "apply", new, old)


def test_samples_and_offline_checks_use_them():
    with node.Node(*GOVERNED) as n:
        run(n, "apply", TEAM, PRODUCER, policy(DEFAULTS), topic("a", mode="shadow"))
        n.produce("a", ['{"id": "nope"}'])
        impacts = json.loads(run(n, "plan", topic("a"), flags=("--sample", "10", "-o", "json")))["impact"]
        assert [each["records"] for each in impacts if each["code"] == "sample"] == [1], impacts
        referring = {"kind": "Topic", "name": "b", "value": {"format": "json", "schema": {"$ref": "x"}, "references": {"x": "x@1"}}}
        run(n, "check", policy(DEFAULTS, retention={"min": "30d"}), referring)


def test_adopted_and_imported_contracts_get_them():
    defaults = {**DEFAULTS, "mode": "shadow", "limits": {"record": "64KiB"}, "tags": {"unit": "a"}}
    with node.Node(*GOVERNED) as n:
        run(n, "apply", TEAM, PRODUCER, policy(defaults, adopt={"team": "data"}))
        with Connection(n) as c:
            topics = [{"name": "made", "num_partitions": -1, "replication_factor": -1},
                      {"name": "own", "num_partitions": 1, "replication_factor": -1, "configs": [{"name": "retention.ms", "value": "3600000"}]}]
            assert not any(each["error_code"] for each in c.call("CreateTopics", {"topics": topics, "timeout_ms": 60000}, 5)["topics"])
        for name in "made", "own":
            register(n, name + "-value", record(ID))
        channels = {"imported": {"address": "imported", "messages": {"m": {"payload": SCHEMA}}, "tags": [{"name": "team:data"}]}}
        run(n, "apply", {"asyncapi": "3.0.0", "info": {"title": "t", "version": "1"}, "channels": channels})
        for name, partitions, time in ("made", 2, "30d"), ("own", 1, "1h"), ("imported", 2, "30d"):
            got = document(n, name)
            assert (got["partitions"], got["retention"]["time"], got["mode"]) == (partitions, time, "shadow"), got
            assert (got["value"]["compatibility"], got["limits"]["record"], got["tags"]["unit"]) == ("FULL", "64KiB", "a"), got


def test_adoption_prefers_the_creators_settings():
    defaults = {"retention": {"cleanup": "compact"}, "compaction": {"min_lag": "1h"}, "key": {"format": "string"},
                "timestamp": {"source": "append"}, "limits": {"record": "1KiB"}}
    own = {"cleanup.policy": "delete", "message.timestamp.type": "CreateTime", "max.message.bytes": 1048588}
    with node.Node(*GOVERNED) as n:
        run(n, "apply", TEAM, PRODUCER, policy(defaults, adopt={"team": "data"}))
        assert create(n, "plain")[0] == 0 and create(n, "own", **own)[0] == 0
        for subject in "plain-value", "own-value", "own-key":
            register(n, subject, record(ID))
        got = [(d["retention"]["cleanup"], d["timestamp"]["source"], d["limits"]["record"], d["key"]["format"], d.get("compaction", {}).get("min_lag"))
               for d in (document(n, "plain"), document(n, "own"))]
        assert got == [("compact", "append", "1KiB", "string", "1h"), ("delete", "create", "1MiB", "avro", None)], got


def test_defaults_are_validated_as_they_are_stored():
    def example_of(count):  # 1e20 is stored with 21 digits
        return '{"prefix": "p.", "defaults": {"key": {"examples": [[' + ",".join(["1e20"] * count) + "]]}}}"

    with node.Node(*GOVERNED) as n:
        error = n.change("PUT", "/v1/policies/p", example_of(200), (422,))["errors"][0]
        assert error["pointer"] == "/defaults/key/examples/0" and "4401 bytes" in error["detail"], error
        assert n.change("PUT", "/v1/policies/p", example_of(100), (201,))["document"]["defaults"]["key"]["examples"] == [[1e20] * 100]


def test_most_deeply_nested_defaults_can_be_changed():
    def nested(depth):
        return json.loads("[" * depth + "]" * depth)

    deep = {"value": {"schema": nested(61)}}
    contract = {"team": "data", "description": "stated", "value": {"format": "bytes"}}
    with node.Node(*GOVERNED) as n:
        run(n, "apply", TEAM)
        n.change("PUT", "/v1/policies/p", {"prefix": "p."}, (201,))
        assert n.change("PUT", "/v1/policies/p", {"prefix": "p.", "defaults": deep})["document"]["defaults"] == deep
        assert "/defaults" in run(n, "apply", {"kind": "Policy", "name": "p", "prefix": "p."})
        n.change("PUT", "/v1/topics/t", contract, (201,))
        n.change("PUT", "/v1/topics/t", {**contract, "policy_defaults": {"description": nested(62)}})
        assert document(n, "t")["policy_defaults"] == {"description": nested(62)}


if __name__ == "__main__":
    node.main(sys.modules[__name__])
