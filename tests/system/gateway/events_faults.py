"""Events over HTTP: permissions that derive from other names, and a node that is cut off from the cluster."""
import asyncio
import json
import sys

from suites import suite
from support.events_node import EventsCluster, EventsNode
from support.events_reader import apply, page, path_of, writ

from gateway.events_websocket import RECORDS, open_socket, receive
from node import main, wait

GRANTS = """
{kind: Grant, name: admins, principals: [boss], role: administrator}
---
{kind: Grant, name: readers, principals: [ada, bea], role: consumer, topics: [shop.t], groups: ["*"]}
---
{kind: Grant, name: writers, principals: [ada], role: producer, topics: [plain]}
---
{kind: Grant, name: closed, principals: [bea], effect: deny, operations: [read], topics: [shop.t.dead.g]}
"""


def register(n, subject, schema):
    def attempt():
        return n.http("POST", f"/subjects/{subject}/versions", {"schema": json.dumps(schema)})[1].get("id")
    wait(attempt)
    return attempt()


def test_indirect_permissions() -> None:
    with EventsNode("--governance", "optional") as n:
        n.make_topic("shop.t", retry=["1h"])
        n.make_topic("unread")
        n.produce("plain", ["1"])
        n.produce("shop.t.dead.g", ["1"], "-H", "writ-retry-reason=test")
        schema = {"type": "record", "name": "R", "fields": [{"name": "salary", "type": "long"}]}
        theirs, own = register(n, "other-value", schema), register(n, "plain-value", "long")
        apply(n, GRANTS)
        for who in ("ada", "bea"):
            writ(n, "user", "add", who, "--password-file", "-", stdin="some words")
        assert n.events("GET", path_of("unread")).status == 200
        wait(lambda: "unread" in str(n.http("GET", "/v1/access/preview")[1]), 30)
        writ(n, "access", "on")
        ada, bea = ({"Authorization": "Basic " + text} for text in ("YWRhOnNvbWUgd29yZHM=", "YmVhOnNvbWUgd29yZHM="))

        def send(schema_id, value):
            return n.events("POST", "/topics/plain", {"value_schema_id": schema_id, "records": [{"value": value}]},
                            ada | {"Content-Type": "application/vnd.kafka.avro.v2+json"})
        assert [n.events("GET", path_of("shop.t.dead.g"), headers=who).status for who in (ada, bea)] == [200, 403]
        assert send(own, 1).status == 200
        reply = send(theirs, {})
        assert b"schema.unknown" in reply.body and b"salary" not in reply.body, reply

        # The preview has what the gateway and the registry deny themselves.
        assert n.events("GET", path_of("plain"), headers=bea).status == 403
        assert n.events("GET", "/subjects/other-value/versions", headers=bea, admin=True).status == 403
        assert n.events("PUT", "/v1/topics/plain/objects", b"x", bea).status == 403
        apply(n, "{kind: Grant, name: no-group, principals: [bea], effect: deny, operations: [read], groups: [theirs]}")
        assert n.events("GET", path_of("shop.t", group="theirs"), headers=bea).status == 403
        denied = {("read", "plain"), ("write", "plain"), ("read", "theirs"), ("describe", "other-value")}
        wait(lambda: denied <= {(i["operation"], i["name"]) for i in n.http("GET", "/v1/access/preview")[1]["items"]
                                if i["principal"] == "bea"}, 30)


async def send_until_the_node_stops(c, at):
    async with open_socket(c, "?receive=false", at) as ws:
        await ws.send(json.dumps({"send": {"value": 1}}))
        await asyncio.wait_for(await ws.ping(), 100)  # the node has read the message
        c.call("term", str(at))
        return await receive(ws, "sent")


@suite("gate")
def test_cluster_is_lost() -> None:
    with EventsCluster() as c:
        c.make_topic("shop.t")
        leader = c.leaders("shop.t")[0]
        assert c.events("POST", RECORDS, "1", at=leader).status == 200
        wait(lambda: page(c, "shop.t", at=leader, partition=0, from_=5).get("gaps"))

        # The others might have elected a leader and stored more, so the position is no longer known to be wrong.
        c.call("kill", *(str(i) for i in (1, 2, 3) if i != leader))
        wait(lambda: c.events("GET", path_of("shop.t", partition=0, from_=5), at=leader).problem == (503, "partition.unavailable"), 30)
        assert c.events("GET", "/readyz", at=leader).problem == (503, "unavailable")
        assert len(page(c, "shop.t", at=leader)["items"]) == 1
        assert asyncio.run(send_until_the_node_stops(c, leader))["response"]["code"] in ("stopping", "catalogue.stale")


if __name__ == "__main__":
    main(sys.modules[__name__])
