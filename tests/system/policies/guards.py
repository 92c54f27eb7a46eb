"""Guards that depend on a topic's records, and replicas that follow the cluster."""
import json
import struct
import sys
from typing import Any

from suites import suite
from support import raw_client
from support.framework_requests import (
    ID,
    NOTE,
    POLICY_VIOLATION,
    Response,
    apply,
    ask_for,
    create,
    document,
    offer,
    policy,
    record,
    register,
    send,
    writ,
)
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")
CREATE_PARTITIONS = 37


def add_partitions(n: node.Node, name: str, count: int) -> tuple[int, str | None]:
    body = struct.pack(">i", 1) + raw_client.text(name) + struct.pack(">iii?", count, -1, 60000, False)
    with raw_client.Client(n) as c:
        r = Response(c.send(CREATE_PARTITIONS, 1, body)[8:])
    r.text()
    return r.take("h"), r.text()


def contract(name: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "data", "value": {"format": "bytes"}, **more}


def test_kafka_and_the_registry_move_no_stored_keys() -> None:
    with node.Node("--governance", "off") as n:
        assert create(n, "table", cleanup_policy="compact")[0] == 0
        register(n, "table-key", record(ID, name="K"))
        key = register(n, "table-key", record(ID, NOTE, name="K"))
        assert add_partitions(n, "table", 2)[0] == 0
        assert send(n, "table", b"value", key + b"\2\0") == ""

        code, message = add_partitions(n, "table", 3)
        assert code == POLICY_VIOLATION and "--accept moves-keys" in str(message) and "up to 1 record " in str(message), message
        newer = record(ID, NOTE, {**NOTE, "name": "other"}, name="K")
        status, body = offer(n, "table-key", newer)
        assert status == 409 and "moves the keys" in body["message"], (status, body)
        assert register(n, "table-key", record(ID, NOTE, name="K")) == key
        assert n.http("PUT", "/config/table-key", {"compatibility": "NONE"})[0] == 200
        register(n, "table-key", newer)

        # The way that the message names.
        apply(n)
        larger = writ(n, "adopt", "table", "--team", "data").stdout.replace("partitions: 2", "partitions: 3")
        refused = writ(n, "apply", "-f", "-", stdin=larger, code=1)
        assert "moves-keys" in refused.stdout + refused.stderr, refused
        writ(n, "apply", "-f", "-", "--accept", "moves-keys", stdin=larger)


def test_a_policy_only_proposes_a_key_schema_that_moves_stored_keys() -> None:
    with node.Node() as n:
        apply(n, policy("app.", adopt={"team": "data"}, proposals="compatible"))
        assert create(n, "app.table", cleanup_policy="compact")[0] == 0
        key = register(n, "app.table-key", record(ID, name="K"))
        value = register(n, "app.table-value", record(ID))
        assert send(n, "app.table", value + b"\2", key + b"\2") == ""

        register(n, "app.table-value", record(ID, NOTE))
        status, body = offer(n, "app.table-key", record(ID, NOTE, name="K"))
        assert status != 200 and "proposal" in body["message"], (status, body)
        assert NOTE["name"] not in json.dumps(document(n, "app.table")["key"])
        accept = f"/v1/proposals/{n.http('GET', '/v1/proposals')[1]['items'][0]['id']}/accept"
        status, body, _ = n.http("POST", accept, {})
        assert status >= 400 and "moves-keys" in json.dumps(body), (status, body)
        assert n.http("POST", accept, {"accept": ["moves-keys"]})[0] == 200


def test_a_topic_on_a_node_that_is_down_is_not_empty() -> None:
    with Cluster() as c:
        apply(c, contract("app.a", replicas=1), contract("app.b"))
        holder = c.partition("app.a")["leader"]
        c.call("kill", str(holder))

        def deletion(name: str) -> tuple[int, str]:
            status, body, _ = c.http("DELETE", f"/v1/topics/{name}")
            assert name == "app.b" or status >= 400, body
            return status, json.dumps(body)

        node.wait(lambda: "assumed to hold records, because partition 0 has no leader" in deletion("app.a")[1])
        node.wait(lambda: deletion("app.b")[0] == 404)  # it is empty, and has a new leader


def test_unstated_replicas_follow_the_cluster() -> None:
    with node.Node("--governance", "off") as n:
        def counts(name: str) -> set[int]:
            return {len(p["isr"]) for p in n.http("GET", f"/v1/topics/{name}/partitions")[1]["items"]}

        avro = {"format": "avro", "framing": "confluent", "schema": json.dumps(record(ID))}
        files = [contract("open", partitions=2), contract("typed", key=avro, value=avro), contract("stated", replicas=1)]
        apply(n, *files)
        assert create(n, "created", replicas=-1)[0] == create(n, "single", replicas=1)[0] == 0
        ask_for(n, "automatic")
        assert send(n, "open", b"value") == ""
        n.call("add", "--wait")
        n.call("add", "--wait")

        node.wait(lambda: counts("open") == counts("created") == counts("automatic") == {3})
        node.wait(lambda: document(n, "open")["min_insync_replicas"] == document(n, "typed")["min_insync_replicas"] == 2)
        assert [n.http("GET", f"/subjects/typed-{part}/versions")[1] for part in ("key", "value")] == [[1], [1]]
        assert counts("stated") == counts("single") == {1}
        plan = writ(n, "plan", "-f", "-", stdin="\n---\n".join(map(json.dumps, files))).stdout
        assert "Nothing to change" in plan, plan
        assert writ(n, "export").stdout.count("replicas") == 1


if __name__ == "__main__":
    node.main(sys.modules[__name__])
