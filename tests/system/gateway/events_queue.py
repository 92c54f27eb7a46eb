"""Queues over HTTP. Locks are long, so that only the tests decide when a record comes again."""
import concurrent.futures
import contextlib
import json
import sys

from suites import needs, suite
from support import webhook_receiver as hooks
from support.events_node import EventsCluster, EventsNode, connect
from support.events_reader import apply, writ
from support.events_worker import (
    numbers_of,
    post,
    report,
    send,
    served,
    take,
    take_exactly,
)
from support.examples import example
from support.team_member import MemberNode
from support.transcripts import assert_in_order, typed

from node import main, wait

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared():
    with EventsNode() as n:
        n.make_topic("shop.jobs", value={"format": "json", "schema": {"type": "object"}})
        send(n, range(4))
        yield n


def test_outcomes(n):
    first, second = take_exactly(n, "a", 2)
    assert (first["attempt"], first["topic"], numbers_of([first, second])) == (1, "shop.jobs", [0, 1])
    assert numbers_of(take_exactly(n, "other", 4)) == [0, 1, 2, 3]
    assert report(n, "other", "acknowledge", [first]).problem == (409, "receipt.expired")
    assert report(n, "a", "acknowledge", [first, first]).json == {"applied": 1}
    assert post(n, "a", f"renew?receipt={second['receipt']}&lock=2h").json == {"applied": 1, "lock_ms": 7200000}
    assert post(n, "a", f"renew?receipt={second['receipt']}").json["lock_ms"] > 3600000
    partly = report(n, "a", "release", [first, second])
    assert (partly.status, partly.json["applied"], partly.json["expired"]) == (409, 1, [first["receipt"]]), partly
    api = n.http("GET", "/openapi.json")[1]
    for action in "acknowledge", "release", "reject", "renew":
        content = api["paths"]["/v1/topics/{topic}/queues/{group}/" + action]["post"]["responses"]["409"]["content"]
        schema = api["components"]["schemas"][content["application/problem+json"]["schema"]["$ref"].split("/")[-1]]
        assert set(schema["required"]) <= set(partly.json) <= set(schema["properties"]), action
    rest = take_exactly(n, "a", 3)
    assert sorted((item["value"]["n"], item["attempt"]) for item in rest) == [(1, 2), (2, 1), (3, 1)]
    assert report(n, "a", "acknowledge", [second]).problem == (409, "receipt.expired")
    assert report(n, "a", "release?delay=1h", rest).status == 200
    assert take(n, "a", "max=10&wait=100ms") == []
    assert report(n, "a", "acknowledge", []).json == {"applied": 0}
    [lapsing] = post(n, "lapse", "take?lock=1s&wait=60s&raw=true").json["items"]
    assert lapsing["value_base64"] and lapsing["offset"] == 0
    assert sorted((item["offset"], item["attempt"]) for item in take_exactly(n, "lapse", 4)) == [(0, 2), (1, 1), (2, 1), (3, 1)]


def test_waiting(n):
    assert take(n, "late", "from=latest") == []
    gone = connect(n.url())
    gone.request("POST", "/v1/topics/shop.jobs/queues/late/take?wait=60s&lock=1h")
    gone.close()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        waiting = [pool.submit(take_exactly, n, "late", 1) for _ in range(8)]
        send(n, range(10, 18))
        items = [item for worker in waiting for item in worker.result()]
    assert numbers_of(items) == list(range(10, 18)) and {item["attempt"] for item in items} == {1}


def test_ordering(n):
    assert take(n, "keyed", "from=latest&ordering=key") == []
    send(n, [20, 21], "key=x")
    send(n, [22], "key=y")
    items = take_exactly(n, "keyed", 2)
    assert numbers_of(items) == [20, 22] and take(n, "keyed", "max=10") == []
    assert report(n, "keyed", "acknowledge", items).status == 200
    assert numbers_of(take_exactly(n, "keyed", 1)) == [21]
    assert "Ordering     key\n" in writ(n, "describe", "group", "keyed")


def test_compressed(n):
    """The limit of a response applies to the records as they are returned."""
    n.make_topic("shop.large")
    n.produce("shop.large", ["x" * 200000] * 40, "-z", "gzip", "-X", "enable.idempotence=true")
    items = take(n, "a", "max=40&wait=60s", topic="shop.large")
    assert 0 < len(items) < 30, len(items)
    items += take_exactly(n, "a", 40 - len(items), topic="shop.large")
    assert sorted((item["offset"], item["attempt"]) for item in items) == [(offset, 1) for offset in range(40)]


def test_errors(n):
    for query in "max=0", "max=1001", "max=1&max=2", "lock=0", "lock=13h", "wait=61s", "from=7", "ordering=yes", "limit=1":
        assert post(n, "a", "take?" + query).status == 400, query
    for body in None, "[]", {}, {"receipts": ["x"]}, {"receipts": [1]}, {"receipts": [], "delay": "1s"}:
        assert post(n, "a", "acknowledge", body).status == 400, body
    assert post(n, "a", "acknowledge?receipt=" + "0" * 24 + ".99.0").problem == (409, "receipt.expired")
    assert "belong in the query" in post(n, "a", "take", {"max": 5}).json["detail"]
    assert take(n, "braces", "from=latest", body="{ }") == []
    assert "take, acknowledge, release, reject or renew" in post(n, "a", "ack").json["detail"]
    assert "delay must be a string with a unit" in post(n, "a", "release", {"receipts": [], "delay": 5000}).json["detail"]
    assert post(n, "a", "release", {"receipts": [], "delay": None, "reason": None}).status == 200
    assert '"requeue" does not apply' in post(n, "a", "reject", {"receipts": [], "requeue": True}).json["detail"]
    assert post(n, "a", "take", topic="__consumer_offsets").problem == (403, "topic.internal")
    assert post(n, "g" * 256, "take").problem == (400, "group.invalid")
    n.make_topic("shop.kept", retry=["1s"])
    assert post(n, "%C3%A9" * 30, "take", topic="shop.kept").problem == (400, "group.invalid")
    assert take(n, "%C3%A9" * 29, topic="shop.kept") == []
    assert post(n, "a", "take", topic="shop.none").problem == (404, "topic.unknown")
    cursor = n.events("GET", "/v1/topics/shop.jobs/records?limit=1").json["next"]
    assert n.events("POST", "/v1/topics/shop.jobs/commits", {"group": "classic", "cursor": cursor}).status == 200
    assert post(n, "classic", "take").problem == (409, "group.active")


def test_group_of_a_webhook(n):
    with hooks.Receiver() as r:
        r.respond["/gone"] = lambda _: 410
        hooks.apply(n, hooks.POLICY, r.hook("gone", "shop.jobs", start="earliest"), r.hook("idle", "shop.jobs"))
        wait(lambda: n.http("GET", "/v1/status")[1]["stopped_webhooks"] == ["gone"])
        assert "The webhook gone is disabled or blocked" in writ(n, "status")
        assert post(n, "webhook.gone", "take").problem == (409, "group.active")
        assert "belongs to a webhook" in hooks.writ(n, "delete", "group", "webhook.gone", code=1)
        for name in "gone", "idle":
            writ(n, "delete", "webhook", name)
    take(n, "webhook.gone")
    wait(lambda: n.http("DELETE", "/v1/groups/webhook.gone")[0] == 204)


def test_the_page():
    page = "docs/how-to/queues.md"
    with MemberNode() as n:
        assert "2 created" in typed(example(page, "over-http-team"), n.base, **n.administrator())
        told = typed(example(page, "over-http"), n.base, **n.admit("shop"))
    assert_in_order(('{"attempt":1,"value":{"to":"ada@example.com"}}', '{"applied":1}', '"lock_ms":600000', '{"applied":1}',
                     '{"applied":1}', '{"value":{"to":"nobody"}', "not an address", '\n{"to":"nobody"}'), told)


def test_permissions():
    with EventsNode() as n:
        n.make_topic("shop.jobs")
        apply(n, "{kind: Grant, name: w, principals: [anonymous], role: consumer, topics: [shop.jobs], groups: [mine]}\n---\n"
              "{kind: Grant, name: admins, principals: [boss], role: administrator}")
        n.make_topic("shop.secret", writers=["boss"])
        writ(n, "access", "on")
        assert take(n, "mine") == []
        receipt = "?receipt=" + "0" * 24 + ".0.0"
        for action in "take", "acknowledge" + receipt, "reject" + receipt:
            assert served(n, "theirs", action).status in (401, 403), action
            assert served(n, "mine", action, topic="shop.secret").status in (401, 403), action


def test_cluster():
    """Each request goes to another node, and one of them is killed."""
    with EventsCluster() as c:
        c.make_topic("shop.jobs", partitions=6, value={"format": "json", "schema": {"type": "object"}})
        for number in range(30):
            send(c, [number], f"partition={number % 6}")
        confirmed, seen = set(), set()

        def work(nodes, goal):
            nodes.append(nodes.pop(0))
            items = take(c, "a", "max=4&wait=1s", at=nodes[0])
            assert len(items) <= 4 and not confirmed & set(numbers_of(items)), (items, confirmed)
            seen.update(numbers_of(items))
            for item in items:
                reply = report(c, "a", "acknowledge", [item], at=nodes[1])
                assert reply.status in (200, 409, 503), reply
                if reply.status == 200:
                    confirmed.add(item["value"]["n"])
            return len(seen) >= goal
        nodes = [1, 2, 3]
        wait(lambda: work(nodes, 12), seen=seen)
        c.call("kill", "2")
        nodes.remove(2)
        wait(lambda: work(nodes, 30), seen=seen)
        assert seen == set(range(30)) and confirmed, json.dumps(sorted(seen))


def check_locks_survive_a_stop(c, items):
    last = list({item["partition"]: item for item in items}.values())
    assert report(c, "a", "acknowledge", last).status == 200  # so the other locks are saved by now
    c.call("term", str(max(c.leaders("shop.jobs"))))
    for item in items:
        if item not in last:
            assert served(c, "a", f"renew?receipt={item['receipt']}", at=1).status == 200
    assert take(c, "a", at=1) == []


@needs("idle machine")  # no leader may change meanwhile
def test_the_first_take_reaches_every_leader():
    """This assumes that no leader changes during that take."""
    with EventsCluster() as c:
        c.make_topic("shop.jobs", partitions=6, value={"format": "json", "schema": {"type": "object"}})
        for number in range(12):
            send(c, [number], f"partition={number % 6}")
        assert len(set(c.leaders("shop.jobs"))) > 1
        items = take_exactly(c, "a", 1, "from=earliest")
        items += take_exactly(c, "a", 11, "from=latest")
        assert numbers_of(items) == list(range(12))
        check_locks_survive_a_stop(c, items)


if __name__ == "__main__":
    main(sys.modules[__name__])
