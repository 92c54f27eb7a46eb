"""The retry ladder with real clients: the page's consumer loop, while leaders die and all nodes restart."""
import json
import os
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, Self

from suites import suite
from support.command_line import apply as apply_documents
from support.command_line import writ
from support.events_node import EventsCluster
from support.examples import example
from support.failure_client import Client
from support.team_member import MEMBER, MemberNode
from support.three_nodes import Cluster
from support.users import PASSWORD

import node

CASE_DEFAULTS = suite("gate")
TOPIC, DEAD = "shop.orders", "shop.orders.dead.billing"
RUNG = [f"shop.orders.retry-{n}.billing" for n in (1, 2, 3)]
# A total says how often its record fails. The loop ends when its group loses a commit, and is run again.
APPLICATION = """
import json, sys, time

def process(r):
    said = {name: value.decode() for name, value in r.headers}
    total = json.loads(r.value)["total"]
    print(json.dumps({"key": r.key.decode(), "topic": r.topic, "at": time.time(), "said": said}), flush=True)
    if int(said.get("writ-retry-attempts", 0)) < total and "writ-retry-redrives" not in said:
        raise TimeoutError("bank is down")

for _ in range(20):
    try:
        consume(sys.argv[1], process)
    except KafkaError as e:
        print(repr(e), file=sys.stderr)
"""


def apply(n: Any, retry: list[str], most: int = 99, **more: Any) -> Any:
    schema = {"type": "object", "properties": {"total": {"type": "number", "maximum": most}}}
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [
        {"kind": "Team", "name": "orders"},
        {"kind": "Producer", "name": "shop", "team": "orders", "topics": ["shop.*"], "principals": ["anonymous"]},
        {"kind": "Topic", "name": TOPIC, "team": "orders", "value": {"format": "json", "schema": schema, "compatibility": "NONE"},
         "retry": retry, **more}]})
    assert status == 200, body
    return body


class Application:
    """with Application(n) as a: the loop of docs/how-to/retries.md in a process of its own."""

    def __init__(self, n: Any, login: str = "") -> None:
        self.path = os.path.join(n.base, "processed")
        with open(self.path, "a", encoding="utf-8") as out:
            program = example("docs/how-to/retries.md", "consumer") + APPLICATION
            if login:
                program = program.replace("=servers,", "=servers, security_protocol='SASL_PLAINTEXT', sasl_mechanism='PLAIN', "
                                                       f"sasl_plain_username={login!r}, sasl_plain_password={PASSWORD!r},")
            self.process = subprocess.Popen([sys.executable, "-c", program, n.inside if login else n.kafka], stdout=out)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def seen(self, key: str) -> dict[str, Any]:
        """By topic, when it came there first."""
        with open(self.path, encoding="utf-8") as f:
            lines = [json.loads(line) for line in f.read().split("\n")[:-1]]  # the last may be incomplete
        return {x["topic"]: x for x in reversed(lines) if x["key"] == key}


def read(n: Any, topic: str, **who: str) -> list[dict[str, Any]]:
    records = [json.loads(x) for x in writ(n, "read", topic, "--from", "start", "-o", "json", **who).splitlines()]
    return [r | {h["name"]: h["value"] for h in r["headers"]} for r in records]


def climbed(a: Application, key: str, delays_s: list[float]) -> None:
    topics = [TOPIC, *RUNG[:len(delays_s)]]
    node.wait(lambda: topics[-1] in a.seen(key), 120, lambda: a.seen(key))
    seen = a.seen(key)
    assert set(seen) == set(topics), seen
    for before, now, delay_s in zip(topics, topics[1:], delays_s, strict=False):
        assert seen[now]["at"] - seen[before]["at"] >= delay_s - 0.002, f"early: {seen}"


@suite("quick")
def test_up_the_ladder_and_back() -> None:
    """As a member of the team billing, which has been given access to another team's topic."""
    with MemberNode("--set", "group-initial-rebalance-delay=0ms") as n:
        apply(n, ["300ms", "600ms", "200ms"])
        by = n.admit("billing")["WRIT_TOKEN"]
        apply_documents(n, {"kind": "Grant", "name": "g", "principals": ["team:billing"], "role": "consumer", "topics": [TOPIC],
                            "groups": ["billing*"]})
        with Application(n, MEMBER) as a:
            n.produce(TOPIC, ['a:{"total": 0}', 'b:{"total": 2}', 'c:{"total": 8}', 'd:{"total": 9}'], "-K:")
            climbed(a, "a", [])
            climbed(a, "b", [0.3, 0.6])
            climbed(a, "d", [0.3, 0.6, 0.2])
            node.wait(lambda: len(read(n, DEAD, by=by)) == 2)
            dead = read(n, DEAD, by=by)[0]
            assert (dead["value"], dead["writ-retry-attempts"], dead["writ-retry-origin"]) == (
                {"total": 8}, "4", "shop.orders/0/2"), dead
            assert dead["writ-retry-reason"] == "TimeoutError('bank is down')", dead
            assert 'writ_retry_dead_records{topic="shop.orders",group="billing"} 2' in n.http("GET", "/metrics")[1]

            apply(n, ["300ms", "600ms", "200ms"], most=8)
            with Client(n, MEMBER) as member:
                assert member.send(DEAD, [], b'{"total": 100}') == 0  # no version accepts it
            told = writ(n, "redrive", TOPIC, "--group", "billing", by=by, code=1)
            assert f"2 records went into {RUNG[0]}, 1 is still refused" in told, told
            node.wait(lambda: "writ-retry-redrives" in Path(a.path).read_text("utf-8"))
        assert [(r["key"], r["writ-retry-refused"].split()[0].rstrip(":")) for r in read(n, DEAD)] == [
            ("k", "payload.invalid")]
        assert len(read(n, TOPIC, by=by)) == 4
        audited = n.http("GET", "/v1/audit?action=redrive")[1]["items"]
        assert (audited[0]["target"], audited[0]["detail"]["from"]) == ("Topic/shop.orders", DEAD), audited


def test_who_may_redrive() -> None:
    """read and alter on the topic are enough, unless a Grant denies the dead letters."""
    with node.Node() as n:
        apply(n, ["1h"])
        n.produce(DEAD, ['{"total": 1}'], "-H", "writ-retry-reason=no")
        grant = {"kind": "Grant", "name": "g", "principals": ["bob"], "operations": ["read", "alter"]}
        apply_documents(n, {"kind": "Team", "name": "orders", "members": ["bob"]}, {**grant, "topics": [TOPIC]})
        bob = "bob:" + next(line for line in writ(n, "user", "add", "bob").splitlines() if line and " " not in line)
        writ(n, "access", "on", "--accept", "no-administrator")
        denial = {**grant, "name": "closed", "effect": "deny", "topics": [DEAD]}
        apply_documents(n, denial)
        writ(n, "read", DEAD, by=bob, code=1)
        writ(n, "redrive", TOPIC, "--group", "billing", by=bob, code=1)
        assert "closed" in writ(n, "can", "bob", "read", DEAD, code=1)
        apply_documents(n, {**denial, "principals": ["eve"]})
        assert "writ-retry-reason" in writ(n, "read", DEAD, by=bob)
        assert "1 record went" in writ(n, "redrive", TOPIC, "--group", "billing", by=bob)
        assert read(n, DEAD) == []


def test_a_backup_has_what_waits() -> None:
    with node.Node() as old, node.Node() as new:
        apply(old, ["1h", "1h"])
        for topic in (RUNG[1], DEAD):
            old.produce(topic, ['{"total": 1}'], "-H", "writ-retry-reason=later")
        assert "still accepts records" in json.dumps(apply(old, ["1h"]))  # the second rung is left over
        assert old.consume(RUNG[1]) == []
        writ(old, "group", "reset", "billing", "--topic", RUNG[1], "--to", "latest", "--execute")
        [position] = old.http("GET", "/v1/groups/billing")[1]["offsets"]
        assert (position["committed"], position["end"], position["lag"]) == (1, 1, 0), position
        folder = os.path.join(old.base, "backup")
        writ(old, "backup", folder)
        writ(new, "restore", folder)
        writ(new, "restore", "--open")
        assert read(new, RUNG[1]) == read(old, RUNG[1]) != []
        assert (new.consume(RUNG[1]), new.consume(DEAD)) == ([], ['{"total": 1}'])
        apply(new, ["100ms", "100ms"])
        assert new.consume(RUNG[1]) == ['{"total": 1}']
        exported = os.path.join(new.base, "asyncapi.yaml")
        with open(exported, "w", encoding="utf-8") as f:
            f.write(writ(new, "export", "--asyncapi"))
        assert "Nothing to change" in writ(new, "plan", "-f", exported)


def test_transactions() -> None:
    """What an aborted transaction has handed back does not come again, is not shown and not redriven."""
    words = ("-H", "writ-retry-reason=no", "-X", "transactional.id=billing-1")
    with node.Node() as n:
        apply(n, ["100ms"])
        for topic in (RUNG[0], DEAD):
            n.produce(topic, ['{"total": 1}'], *words)
            with subprocess.Popen(["kcat", "-P", "-b", n.kafka, "-t", topic, *words], stdin=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL) as left_open:
                try:
                    assert left_open.stdin
                    left_open.stdin.write(b'{"total": 2}\n' * 1000)  # kcat reads in pieces
                    left_open.stdin.flush()
                    node.wait(lambda t=topic: "has an open transaction" in writ(n, "read", t, "--from", "start"))
                    if topic == DEAD:
                        told = writ(n, "redrive", TOPIC, "--group", "billing", code=1)
                        assert "1 record went" in told and "more are waiting for an open transaction" in told, told
                finally:
                    left_open.kill()
            n.produce(topic, ['{"total": 3}'], *words)  # its successor aborts that one
        node.wait(lambda: [r["value"]["total"] for r in read(n, DEAD)] == [3])
        assert "1 record went" in writ(n, "redrive", TOPIC, "--group", "billing")
        node.wait(lambda: [json.loads(x)["total"] for x in n.consume(RUNG[0])] == [1, 3, 1, 3],
                  seen=lambda: n.consume(RUNG[0]))


@suite("soak")
def test_delays_outlive_nodes() -> None:
    """The leader of the first rung is killed while records wait there; all nodes while they wait on the second."""
    keys = [f"k{i}" for i in range(10)]
    with Cluster() as c:
        apply(c, ["8s", "15s", "1s"], replicas=3, min_insync_replicas=2)
        with Application(c) as a:
            c.produce(TOPIC, [key + ':{"total": 3}' for key in keys], "-K:")
            node.wait(lambda: TOPIC in a.seen(keys[-1]) and len(read(c, RUNG[0])) >= len(keys))
            victim = str(c.partition(RUNG[0])["leader"])
            c.call("kill", victim)
            node.wait(lambda: RUNG[0] in a.seen(keys[-1]) and len(read(c, RUNG[1])) >= len(keys), 120)
            for number in "123":
                if number != victim:
                    c.call("kill", number)
            time.sleep(0.5)
            for number in "123":
                c.call("start", number)
            for key in keys:
                climbed(a, key, [8, 15, 1])
        assert len(c.consume(TOPIC)) == len(keys)
        assert c.consume(DEAD) == []


def test_sending_over_http_creates_the_topics() -> None:
    with EventsCluster() as c:
        def send(topic: str, at: int) -> Any:
            replies, headers = [], {"writ-retry-reason": "the bank is down", "Idempotency-Key": topic}

            def is_final() -> bool:
                replies.append(c.events("POST", f"/v1/topics/{topic}/records", {"n": 1}, headers, at=at))
                return bool(replies[-1].status != 503)
            node.wait(is_final, 120)
            return replies[-1]

        c.make_topic("shop.plain")
        c.make_topic("shop.orders", retry=["1h"])
        for at in 1, 2, 3:
            node.wait(lambda at=at: c.events("GET", "/v1/topics/shop.orders/records", at=at).status == 200, 120)
        for at, topic in enumerate(("shop.orders.dead.bill_ing", "shop.orders.retry-1.mail", "shop.orders.dead.stock"), 1):
            reply = send(topic, at)
            assert reply.status == 200 and reply.json["records"][0]["offset"] == 0, reply
        node.wait(lambda: c.http("GET", "/v1/topics/shop.orders.dead.stock/records")[1].get("items"), 120)

        for topic in "shop.orders.retry-2.mail", "shop.plain.retry-2.mail", "shop.orders.dead.bill.ing":  # the last collides
            assert send(topic, 1).problem == (404, "topic.unknown"), topic
            assert c.http("GET", "/v1/topics/" + topic)[0] == 404, topic


if __name__ == "__main__":
    node.main(sys.modules[__name__])
