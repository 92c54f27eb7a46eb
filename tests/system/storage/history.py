"""What remembers an offset continues correctly after an unclean election or a recovery. The shared cases examine one election: node 2 has the
records 0 to 9 of each topic, node 1 has 0 to 19 when it dies, and node 2 then stores 100 to 114 at the offsets 10 to 24."""
import contextlib
import hashlib
import json
import struct
import sys
import types
from collections.abc import Iterator
from typing import Any

from gateway import objects
from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from suites import suite
from support.events_node import Events, EventsCluster
from support.events_worker import numbers_of, report, take, take_exactly
from support.raw_client import OFFSET_COMMIT, Client, one_partition, text
from support.webhook_receiver import POLICY, Receiver, apply, status_of, writ

from node import main, wait
from storage import rescue

OFFSET_FETCH, API_VERSIONS, REASSIGN = 9, 18, 45
TIME_MS = 1_790_000_000_000  # of every record, so that it does not tell them apart
KEPT, LOST, NEW = list(range(10)), list(range(10, 20)), list(range(100, 115))
PAIR = {"replicas": 2, "min_insync_replicas": 1, "retention": {"time": "3650d"}, "timestamp": {"past": "forever"}}
FILE = b"an attachment whose chunk is lost"


def compact(value: str) -> bytes:
    return bytes([len(value) + 1]) + value.encode()


class Accident(EventsCluster):
    receiver: Receiver
    cursors: dict[str, str]
    held: list[dict[str, Any]]
    digest: str

    def send(self, topic: str, numbers: list[int], key: bytes | None = None) -> None:
        producer = KafkaProducer(bootstrap_servers=self.kafka.split(","), acks="all", retries=600, api_version=(2, 6),
                                 max_in_flight_requests_per_connection=1)
        for n in numbers:
            producer.send(topic, json.dumps({"n": n}).encode(), key, [("id", str(n).encode())], timestamp_ms=TIME_MS).get(120)
        producer.close()

    def page(self, query: str) -> dict[str, Any]:
        replies = []
        wait(lambda: replies.append(self.events("GET", "/v1/topics/shop.a/records?" + query)) or
             (replies[-1].status == 200 and not replies[-1].json.get("unavailable")), seen=replies)
        return replies[-1].json

    def partitions(self) -> Iterator[tuple[str, dict[str, Any]]]:
        for topic in self.at(3, "GET", "/v1/topics?prefix=shop.")[1]["items"]:
            for p in self.at(3, "GET", f"/v1/topics/{topic['name']}/partitions")[1]["items"]:
                yield topic["name"], p

    def elect(self) -> None:
        """Elects node 2 wherever node 1 had the last replica in sync."""
        def all_are_led() -> bool:
            unled = [(name, p) for name, p in self.partitions() if p["leader"] in (-1, 1)]
            for name, p in unled:
                self.at(3, "POST", f"/v1/topics/{name}/partitions/{p['partition']}/elect?unclean=true&accept=loses-records")
            return not unled
        wait(all_are_led, 120)

    def state_contract(self, least: int, mode: str) -> None:
        schema = {"properties": {"n": {"minimum": least}}}
        self.make_topic("shop.state", **{**PAIR, "retention": {"cleanup": "compact"}}, mode=mode,
                        value={"format": "json", "schema": schema, "compatibility": "NONE"})

    def raw(self) -> Client:
        """To the coordinator of all groups."""
        return Client(types.SimpleNamespace(kafka=self.node(self.partition("__consumer_offsets")["leader"])["kafka"]))

    def consumer(self, group: str) -> KafkaConsumer:
        consumer = KafkaConsumer(bootstrap_servers=self.kafka.split(","), group_id=group, enable_auto_commit=False, api_version=(2, 6))
        consumer.assign([TopicPartition("shop.a", 0)])
        return consumer


def before_the_follower_stops(c: Accident) -> None:
    c.call("term", "3")  # so that nodes 1 and 2 get all replicas
    wait(lambda: any(n["id"] == 3 and n["state"] == "fenced" for n in c.http("GET", "/v1/nodes")[1]["items"]), 120)
    c.make_topic("shop.a", **PAIR, retry=["1h"], index=["header:id"])
    c.make_topic("shop.once", **{**PAIR, "retention": {}}, once={"header": "id", "window": "1h"})
    c.make_topic("shop.files", **PAIR, attachments={"max_size": "1MiB"}, value={"format": "json", "schema": {}})
    c.state_contract(0, "enforce")
    c.call("start", "3", "--wait")
    wait(lambda: all(len(p["isr"]) == 2 for _, p in c.partitions()), 120)
    apply(c, POLICY, c.receiver.hook("a", "shop.a", start="earliest"))
    for topic in "shop.a", "shop.once":
        c.send(topic, KEPT)
    wait(lambda: c.receiver.numbers("a") == set(KEPT), 120, lambda: status_of(c, "a"))
    with c.raw() as client:  # the index of attachments is to survive
        client.send(REASSIGN, 0, b"\0" + struct.pack(">ib", 60000, 2) + compact("shop.files.objects") + struct.pack(">bibii3x", 2, 0, 3, 3, 1))
    wait(lambda: c.partition("shop.files.objects")["replicas"] == [3, 1], 20)
    assert c.http("GET", "/v1/histories")[1].get("items", []) == []


def while_only_the_leader_runs(c: Accident) -> None:
    for topic in "shop.a", "shop.once", "shop.state":
        c.send(topic, LOST, b"other")
    c.state_contract(0, "quarantine")
    c.send("shop.state", [-1], b"key")
    c.digest = objects.put(c, "shop.files", FILE)
    wait(lambda: c.receiver.numbers("a") == set(KEPT + LOST) and status_of(c, "a")["lag"] == 0, 120, lambda: status_of(c, "a"))

    jobs = take_exactly(c, "jobs", 20, "from=earliest", topic="shop.a")
    jobs.sort(key=lambda job: job["offset"])
    c.held = [jobs[4], jobs[14]]
    for action, offsets in ("release", [3, 13]), ("reject", [2, 12]), ("acknowledge", set(range(20)) - {2, 3, 4, 12, 13, 14}):
        assert report(c, "jobs", action, [jobs[i] for i in offsets], topic="shop.a").status == 200
    wait(lambda: c.http("GET", "/v1/topics/shop.a.dead.jobs")[0] == 200 and len(c.consume("shop.a.dead.jobs")) == 2)

    c.cursors = {"read": c.page("from=earliest")["next"], "latest": c.page("from=latest")["next"],
                 "offset": c.page("partition=0&from=20")["next"]}
    assert c.events("POST", "/v1/topics/shop.a/commits", {"group": "http", "cursor": c.cursors["read"]}).status == 200
    for group, offset in ("ahead", 20), ("behind", 7), ("traced", 20):
        with contextlib.closing(c.consumer(group)) as consumer:
            consumer.seek(TopicPartition("shop.a", 0), offset)
            consumer.commit()
    with c.raw() as client:
        client.call(OFFSET_COMMIT, 6, text("epoch") + struct.pack(">i", -1) + text("") +
                    one_partition("shop.a", 0, struct.pack(">qi", 20, c.partition("shop.a")["leader_epoch"]) + text("")), -2)
    c.cursors["group"] = c.page("group=ahead")["next"]


@contextlib.contextmanager
def shared() -> Iterator[Accident]:
    with Receiver() as receiver, Accident("--set", "groups-partitions=1") as c:
        c.receiver = receiver
        before_the_follower_stops(c)
        c.call("term", "2")
        wait(lambda: all(2 not in p["isr"] for _, p in c.partitions()), 120)
        while_only_the_leader_runs(c)
        c.call("kill", "1")
        c.call("start", "2")
        c.elect()
        c.send("shop.a", NEW)
        c.call("start", "1", "--wait")
        wait(lambda: len(c.partition("shop.a")["isr"]) == 2, 120)
        yield c


@suite("gate")
def test_the_change_is_shown(c: Accident) -> None:
    [change] = c.partition("shop.a")["history"]
    assert (change["offset"], change["cause"]) == (10, "unclean-election"), change
    [listed] = c.http("GET", "/v1/histories?prefix=shop.a")[1]["items"]
    first, second = listed["partitions"][0].pop("chain")
    assert (first["offset"], second["offset"], second["parent"]) == (0, 10, first["id"])
    assert (listed["topic"], listed["partitions"]) == ("shop.a", [{"partition": 0, "history": [change]}])
    assert f"0 10 {change['leader_epoch']} unclean-election" in " ".join(writ(c, "describe", "topic", "shop.a").split())


@suite("gate")
def test_a_webhook_delivers_the_new_records_under_new_ids(c: Accident) -> None:
    wait(lambda: c.receiver.numbers("a") == set(KEPT + LOST + NEW), 30, lambda: c.receiver.numbers("a"))
    ids = {d.headers["webhook-id"]: d.json["n"] for d in c.receiver.of("a")}
    assert sorted(ids.values()) == KEPT + LOST + NEW, ids


@suite("gate")
def test_a_queue_keeps_only_the_state_of_records_that_remain(c: Accident) -> None:
    """Offset 3 still waits, and 4 comes again. The offsets 12, 13 and 14 were rejected, waiting and held."""
    assert report(c, "jobs", "acknowledge", c.held, topic="shop.a").problem == (409, "receipt.expired")
    jobs = []
    wait(lambda: jobs.extend(take(c, "jobs", "max=100&wait=1s", topic="shop.a")) or NEW[-1] in numbers_of(jobs), seen=jobs)
    assert numbers_of(jobs) == [4, *NEW] and {job["attempt"] for job in jobs} == {1}, numbers_of(jobs)
    assert report(c, "jobs", "acknowledge", jobs, topic="shop.a").status == 200


@suite("gate")
def test_a_dead_letter_does_not_stand_for_the_new_record_at_its_offset(c: Accident) -> None:
    old = ("--accept", "stores-twice")  # TIME_MS is before the window of shop.once
    told = json.loads(c.writ("redrive", "shop.a", "--group", "jobs", *old, "--dry-run", "-o", "json", check=False).stdout)
    assert (told["accepted"], told["refused"]) == (1, 1), told


@suite("gate")
def test_cursors_report_the_gap(c: Accident) -> None:
    for name, cursor in c.cursors.items():
        page = c.page("cursor=" + cursor)
        assert [(gap["reason"], gap["from"], gap["to"]) for gap in page.get("gaps", [])] == [("truncated", 20, 10)], (name, page)
        assert numbers_of(page["items"]) == NEW, (name, page)
        assert not c.page("cursor=" + page["next"])["items"]


@suite("gate")
def test_groups_continue_where_the_history_changed(c: Accident) -> None:
    assert numbers_of(c.page("group=http")["items"]) == NEW
    wait(lambda: [(o["committed"], o["lag"]) for o in c.http("GET", "/v1/groups/ahead")[1]["offsets"]] == [(10, 15)],
         30, lambda: c.http("GET", "/v1/groups/ahead")[1])
    for group, offset in ("ahead", 10), ("behind", 7):
        with contextlib.closing(c.consumer(group)) as consumer:
            assert consumer.committed(TopicPartition("shop.a", 0)) == offset
            consumer.seek(TopicPartition("shop.a", 0), 22)
            consumer.commit()
        assert numbers_of(c.page("group=" + group)["items"]) == NEW[12:]


@suite("gate")
def test_a_cursor_that_is_committed_after_the_change_skips_nothing(c: Accident) -> None:
    assert c.events("POST", "/v1/topics/shop.a/commits", {"group": "late", "cursor": c.cursors["read"]}).status == 200
    page = c.page("group=late")
    assert numbers_of(page["items"]) == NEW, page
    assert c.events("POST", "/v1/topics/shop.a/commits", {"group": "late", "cursor": page["next"]}).status == 200
    assert not c.page("group=late")["items"]


@suite("gate")
def test_a_client_that_always_commits_epoch_0_is_not_sent_back(c: Accident) -> None:
    with c.raw() as client:
        client.call(OFFSET_COMMIT, 6, text("zero") + struct.pack(">i", -1) + text("") +
                    one_partition("shop.a", 0, struct.pack(">qi", 22, 0) + text("")), -2)
    assert numbers_of(c.page("group=zero")["items"]) == NEW[12:]


@suite("gate")
def test_only_a_client_that_validates_it_gets_an_outdated_offset(c: Accident) -> None:
    for software, offset in ("librdkafka", 10), ("apache-kafka-java", 20):
        with c.raw() as client:
            client.send(API_VERSIONS, 3, b"\0" + compact(software) + compact("1") + b"\0")
            response = client.call(OFFSET_FETCH, 5, text("epoch") + one_partition("shop.a", 0), -2)
        assert struct.unpack_from(">q", response, -18) == (offset,), software


@suite("gate")
def test_a_trace_finds_the_new_records_and_their_commits(c: Accident) -> None:
    def traced(number: int) -> list[tuple[int, list[bool]]]:
        items = c.http("GET", f"/v1/trace/{number}?topic=shop.a")[1]["items"]
        return [(i["offset"], [g["committed"] for g in i["groups"] if g["group"] == "traced"]) for i in items if i.get("topic") == "shop.a"]

    wait(lambda: traced(5) == [(5, [True])] and traced(12) == [], 30, lambda: (traced(5), traced(12)))
    assert traced(102) == [(12, [False])]
    with contextlib.closing(c.consumer("traced")) as consumer:
        consumer.seek(TopicPartition("shop.a", 0), 13)
        consumer.commit()
    wait(lambda: traced(102) == [(12, [True])], 30)
    assert traced(103) == [(13, [False])]


@suite("gate")
def test_a_redrive_does_not_overwrite_a_newer_value_at_a_lower_offset(c: Accident) -> None:
    c.send("shop.state", [7], b"key")
    c.state_contract(-5, "quarantine")
    told = json.loads(writ(c, "redrive", "shop.state", "-o", "json"))
    assert (told["accepted"], told.get("superseded")) == (0, 1), told


@suite("gate")
def test_a_lost_attachment_can_be_uploaded_again(c: Accident) -> None:
    objects.put(c, "shop.files", b"another one, at the same offset")
    assert objects.call(c, "GET", "shop.files/objects/" + c.digest)[0] >= 500
    assert objects.put(c, "shop.files", FILE) == c.digest == "sha256:" + hashlib.sha256(FILE).hexdigest()
    assert objects.call(c, "GET", "shop.files/objects/" + c.digest)[:2] == (200, FILE)


@suite("gate")
def test_once_forgets_the_lost_records(c: Accident) -> None:
    """Also on the former leader, which had their IDs in memory or in its log."""
    c.send("shop.once", [5, 12])
    wait(lambda: len(c.partition("shop.once")["isr"]) == 2, 120)
    c.call("term", "2")
    wait(lambda: c.partition("shop.once")["leader"] == 1, 120)
    c.send("shop.once", [5, 12, 13])
    assert [json.loads(value)["n"] for value in c.consume("shop.once")] == [*KEPT, 12, 13]


class Survivor(Events, rescue.Cluster):
    pass


def test_a_recovery_that_loses_two_partitions() -> None:
    """The webhook runs throughout. The queue's worker is down until the new records are there."""
    def send(numbers: range) -> None:
        for p in range(3):
            c.client(1, "-P", "-t", "shop.a", "-p", str(p), "-X", "acks=all", stdin="".join(f'{{"n": {n}}}\n' for n in numbers[p::3]))

    def work(count: int) -> list[int]:
        jobs = take_exactly(c, "jobs", count, "from=earliest", topic="shop.a")
        assert report(c, "jobs", "acknowledge", jobs, topic="shop.a").status == 200
        return numbers_of(jobs)

    with Receiver() as receiver, Survivor(3) as c:
        c.make_topic("shop.a", partitions=3, replicas=1)
        apply(c, POLICY, receiver.hook("a", "shop.a", start="earliest"))
        send(range(90))
        assert work(90) == list(range(90))
        wait(lambda: receiver.numbers("a") == set(range(90)) and status_of(c, "a")["lag"] == 0, 120)
        c.await_in_sync(1, "__consumer_offsets", 3)
        c.call("kill", "2", "3")
        (stop,), _, (recover, start) = rescue.blocks("recover-a-cluster.md", "one-survivor")
        for line in stop, recover, start:
            c.sh(1, line)
        c.await_ready(1)
        c.sh(1, "writ restore --open --data /var/lib/writ")
        send(range(1000, 1150))
        changes = [change for p in c.http("GET", "/v1/topics/shop.a/partitions")[1]["items"] for change in p["history"]]
        assert sorted((change["cause"], change["offset"]) for change in changes) == [("recovery", n) for n in (0, 0, 30)]
        assert work(150) == list(range(1000, 1150))
        wait(lambda: len(receiver.numbers("a")) == 90 + 150, 120, lambda: len(receiver.numbers("a")))


if __name__ == "__main__":
    main(sys.modules[__name__])
