"""Dead letters are counted by the API, and shown with their reasons by writ describe."""
import contextlib
import json
import os
import pty
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder
from suites import suite
from support.events_node import EventsCluster
from support.failure_client import Client, connect, contract, spring
from support.team_member import MemberNode
from support.teams import admins, apply, grant, send, set_up, team
from support.users import user, writ_as
from support.webhook_receiver import POLICY, Receiver, produce

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
LIST = "/v1/activity/dead-letters"


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode("--governance", "on") as n:
        readers = [grant(name, f"team:{name}", role="consumer", topics=["shop.*"], groups=[name + "*"]) for name in ("billing", "mail")]
        set_up(n, "ada sam bob mia eve uma", admins("ada"), team("shop", "sam"), team("billing", "bob"), team("mail", "mia"), *readers,
               {"kind": "Policy", "name": "shop", "prefix": "shop.", "owner": "shop"})
        yield (n,)


def listed(n: Any, query: str = "", who: str | None = None, *members: str) -> list[tuple[Any, ...]]:
    status, body = send(n, who, "GET", f"{LIST}?{query}")
    assert status == 200, body
    return [tuple(item[m] for m in members or ("group", "records", "accuracy")) for item in body["items"]]


def await_listed(n: Any, query: str, *expected: tuple[Any, ...]) -> None:
    wait(lambda: listed(n, query) == list(expected), seen=lambda: listed(n, query))


def on_terminal(n: Any, token: str, *words: str) -> str:
    screen, device = pty.openpty()
    env = dict(os.environ, WRIT_TOKEN=token, COLUMNS="200")
    with open(screen, "rb", buffering=0) as reader, subprocess.Popen([BINARY, *words, "--server", n.me["admin"]], env=env,
                                                                     stdout=device) as process:
        os.close(device)
        shown = b""
        with contextlib.suppress(OSError):  # a closed terminal reports EIO
            while data := reader.read(4096):
                shown += data
        assert process.wait(60) == 0, shown
    return shown.decode()


def give_up(n: Any, name: str, count: int, *options: str, size: int = 1) -> None:
    n.produce(name, ['{"n":1,"email":"%s"}' % ("x" * size)] * count, "-H", "writ-retry-reason=no stock", *options)


def abort_a_dead_letter(n: Any, name: str) -> None:
    with Client(n) as client:
        start = {"transactional_id": "billing", "transaction_timeout_ms": 60000, "producer_id": -1, "producer_epoch": -1}
        started: dict[str, Any] = {}

        def has_started() -> bool:
            started.update(client.call("InitProducerId", start, 4))
            return bool(started["error_code"] == 0)

        wait(has_started, seen=lambda: started)
        producer = {"transactional_id": "billing", "producer_id": started["producer_id"], "producer_epoch": started["producer_epoch"]}
        client.call("AddPartitionsToTxn", producer | {"topics": [{"name": name, "partitions": [0]}]}, 3)
        builder = DefaultRecordBatchBuilder(2, 0, True, started["producer_id"], started["producer_epoch"], 0, 1 << 20)
        builder.append(0, int(time.time() * 1000), None, b"{}", [])
        request = {"transactional_id": "billing", "acks": -1, "timeout_ms": 60000,
                   "topic_data": [{"name": name, "partition_data": [{"records": bytes(builder.build())}]}]}
        assert client.call("Produce", request, 9)["responses"][0]["partition_responses"][0]["error_code"] == 0
        assert client.call("EndTxn", producer | {"committed": False}, 3)["error_code"] == 0


def test_a_member_sees_what_she_may(n: MemberNode) -> None:
    contract(n, "shop.a")
    apply(n, None, grant("one", "uma", role="consumer", topics=["shop.a"], groups=["u 1"]),
          grant("looks", "eve", operations=["describe"], topics=["shop.a.dead.mail"]))
    with Client(n, "bob") as bob, Client(n, "mia") as mia, Client(n, "uma") as uma:
        assert [bob.send("shop.a.dead.billing", spring("kafka_dlt-", "shop.a", i)) for i in range(3)] == [0] * 3
        assert mia.send("shop.a.dead.mail", connect("shop.a", 7), b"\xff\0") == uma.send("shop.a.dead.u--201", []) == 0
    assert listed(n, "topic=shop.a") == [("billing", 3, "exact"), ("mail", 1, "exact"), ("u 1", 1, "exact")]
    assert listed(n, "topic=shop.a&team=shop", "sam", "group") == [("billing",), ("mail",), ("u 1",)]
    assert listed(n, "topic=shop.a&team=billing", "bob", "group") == [("billing",)]
    assert listed(n, "group=u+1&group=billing", "uma", "group", "reasons") == [("u 1", "readable")]
    assert listed(n, "", "eve", "group", "reasons") == [("mail", "denied")]
    assert send(n, "uma", "GET", LIST)[1]["records"] == 1
    page = send(n, None, "GET", LIST + "?topic=shop.a&limit=1&cursor=1")[1]
    assert ([i["group"] for i in page["items"]], page["next"], page["total"], page["records"]) == (["mail"], "2", 3, 5)
    assert [send(n, None, "GET", f"{LIST}?{query}")[0] for query in ("topic=a&group=b", "cursor=x")] == [400, 400]
    shown = on_terminal(n, user("sam"), "describe", "topic", "shop.a")
    for text in "3 dead letters of the group billing", "shop.a/0/2", "Timeout: bank is down", "DataException: not Avro":
        assert text in shown, shown
    assert "bank is down" not in on_terminal(n, user("uma"), "describe", "topic", "shop.a")


def test_a_reason_of_a_masked_topic_needs_clearance(n: MemberNode) -> None:
    contract(n, "shop.m", personal={"mode": "mask", "fields": ["/email"]})
    with Client(n, "bob") as bob:
        assert bob.send("shop.m.dead.billing", connect("shop.m", 0, b"cannot mail ann@example.com")) == 0
    words = "describe", "topic", "shop.m"
    shown = on_terminal(n, user("bob"), *words) + writ_as(n, user("bob"), *words, "-o", "json").stdout
    assert "1 dead letter of" in shown and "personal: true" in shown and "ann@" not in shown, shown
    apply(n, None, grant("cleared", "bob", topics=["shop.m"], personal=True))
    assert "cannot mail ann@example.com" in on_terminal(n, user("bob"), *words)


def test_a_description_makes_no_reader(n: MemberNode) -> None:
    def readers() -> list[str]:
        return [r["principal"] for item in send(n, None, "GET", "/v1/flows?topic=" + dead)[1]["items"] for r in item["http_readers"]]

    dead = "shop.r.dead.billing"
    contract(n, "shop.r")
    with Client(n, "bob") as bob:
        assert bob.send(dead, connect("shop.r", 0)) == 0
    assert "not Avro" in on_terminal(n, user("sam"), "describe", "topic", "shop.r")
    assert send(n, "bob", "GET", f"/v1/topics/{dead}/records?fields=/n")[1]["items"]
    wait(lambda: "bob" in readers(), seen=readers)
    assert readers() == ["bob"]


def test_counts_and_descriptions() -> None:
    with Node("--governance", "optional") as n, Receiver() as r:
        apply(n, None, team("shop"))
        contract(n, "shop.a", retry=["1h"], mode="shadow")
        root, dead = n.status["token"], "shop.a.dead.billing"
        produce(n, "shop.a", range(2))
        assert writ_as(n, root, "group", "reset", "billing", "--topic", "shop.a", "--to", "earliest", "--execute").returncode == 0
        assert "dead_letters" not in writ_as(n, root, "describe", "group", "billing", "-o", "json").stdout
        for count in 2, 3:
            give_up(n, dead, count, "-X", "transactional.id=billing")
        await_listed(n, "", ("billing", 5, "exact"))
        abort_a_dead_letter(n, dead)
        wait(lambda: n.http("GET", f"/v1/topics/{dead}/offsets")[1]["items"][0]["end"] >= 9)
        assert listed(n) == [("billing", 5, "exact")]
        abort_a_dead_letter(n, "shop.a")
        wait(lambda: n.http("GET", "/v1/topics/shop.a/count")[1] == {"name": "shop.a", "records": 2, "accuracy": "exact"})
        assert "5 dead letters of the group billing from shop.a" in on_terminal(n, root, "describe", "group", "billing")
        for kind, name in ("group", "billing"), ("topic", "shop.a"):
            assert "no stock" in writ_as(n, root, "describe", kind, name).stdout, "a pipe gets the same facts"
            [described] = json.loads(writ_as(n, root, "describe", kind, name, "-o", "json").stdout)["dead_letters"]
            assert (described["records"], [letter["reason"] for letter in described["newest"]]) == (5, ["no stock"] * 5), described
        with Client(n) as client:
            for offset, left in (1, 4), (2, 3), (4, 2):  # within a batch, at a marker, and within the next batch
                cut = {"topics": [{"name": dead, "partitions": [{"offset": offset}]}], "timeout_ms": 60000}
                assert client.call("DeleteRecords", cut)["topics"][0]["partitions"][0]["error_code"] == 0
                await_listed(n, "", ("billing", left, "exact"))
        redriven = writ_as(n, root, "redrive", "shop.a", "--group", "billing")
        assert "2 records went" in redriven.stdout, redriven
        await_listed(n, "")
        give_up(n, dead, 12, "-X", "transactional.id=billing", size=500_000)
        wait(lambda: listed(n, "", None, "accuracy") == [("at-most",)] and listed(n)[0][1] >= 12, seen=lambda: listed(n))
        r.respond["/receipts"] = lambda _: 500
        apply(n, None, POLICY, r.hook("receipts", "shop.a", start="earliest", retry=["100ms"]))
        await_listed(n, "group=webhook.receipts", ("webhook.receipts", 2, "exact"))
        assert listed(n, "group=webhook.receipts", None, "webhook") == [("receipts",)]
        shown = on_terminal(n, root, "describe", "group", "webhook.receipts")
        assert "shop.a/0/1" in shown and "500" in shown, shown


@suite("soak")
def test_a_node_is_down() -> None:
    with EventsCluster() as c:
        c.make_topic("shop.a", 3, replicas=1, retry=["1h"])
        for partition in "012":
            give_up(c, "shop.a.dead.billing", 1, "-p", partition)
        await_listed(c, "", ("billing", 3, "exact"))
        leaders = c.leaders("shop.a.dead.billing")
        lost = next(leader for leader in leaders if leader != c.me["id"])
        c.call("kill", str(lost))
        await_listed(c, "", ("billing", 3 - leaders.count(lost), "at-least"))
        assert c.http("GET", LIST)[1]["missing"] == [lost]
        assert "Some partitions were not counted" in on_terminal(c, c.status["token"], "describe", "topic", "shop.a")


if __name__ == "__main__":
    main(sys.modules[__name__])
