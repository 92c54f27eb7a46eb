"""A store that fails: producers and local readers go on, other readers are told, and the alarm names the cause."""
import concurrent.futures
import contextlib
import json
import shutil
import sys
import time

from suites import suite
from support.events_reader import Stream, all_pages, page, path_of
from support.events_worker import numbers_of, post, take_exactly
from support.object_stores import DirectoryStore, SmallStore
from support.tier_node import (
    EARLIEST,
    KAFKA_STORAGE_ERROR,
    STAYS,
    TierCluster,
    TierNode,
    lines,
)
from support.webhook_receiver import POLICY, Receiver, apply

import node

CASE_DEFAULTS = suite("soak")


def await_alarm(n: TierNode | TierCluster, text: str) -> None:
    node.wait(lambda: text in n.alarms(), 120, n.alarms)


def await_silence(n: TierNode | TierCluster) -> None:
    node.wait(lambda: not n.alarms(), 120, n.alarms)


def test_uploads_wait_for_the_store() -> None:
    faults = [("mode", "full", "is full"), ("denied", {"put"}, "denies the operation put"), ("mode", "down", "is unavailable"),
              ("mode", "hang", "is too slow"), ("mode", "throttle", "the tier store is")]
    with SmallStore() as store, TierNode(store) as n:
        n.make_tiered("shop.t")
        n.produce("shop.t", lines(range(10)))
        n.drain("shop.t")
        for i, (attribute, value, cause) in enumerate(faults, 1):
            healthy, new = getattr(store.server, attribute), range(10 * i, 10 * i + 10)
            setattr(store.server, attribute, value)
            n.produce("shop.t", lines(new))
            await_alarm(n, cause)
            assert n.offsets("shop.t")["tier"]["local_start"] == new.start
            assert n.numbers("shop.t", start=str(new.start)) == list(new)
            setattr(store.server, attribute, healthy)
            await_silence(n)
            n.drain("shop.t")
        assert n.numbers("shop.t") == list(range(60))


def check_http_readers(n: TierNode) -> None:
    """Only partition 0 of shop.t needs the store."""
    def rejected(reply) -> bool:
        return reply.problem[0] == 503 and "tier store" in reply.json["detail"]

    def stream_ends() -> bool:
        with contextlib.closing(Stream(n, "shop.t", partition=0, from_="earliest")) as stream:
            return stream.ending() == 503

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        waiting = [pool.submit(lambda query=query: rejected(n.events("GET", path_of("shop.t", partition=0, **query))))
                   for query in ({}, {"from_": "1h"}, {"from_": 5, "limit": 1})]
        waiting += [pool.submit(stream_ends), pool.submit(lambda: rejected(post(n, "late", "take?from=earliest", topic="shop.jobs")))]
        slowest, fetches, pages = 0.0, n.metric("writ_events_read_fetches_total"), 0
        while not all(task.done() for task in waiting):
            began = time.monotonic()
            assert len(page(n, "shop.local")["items"]) == 1
            assert post(n, "live", "take", topic="shop.local").status == 200
            slowest, pages = max(slowest, time.monotonic() - began), pages + 1
            time.sleep(0.1)
        assert [task.result() for task in waiting] == [True] * 5
    assert slowest < 0.5 or not node.CHECK_SPEED, slowest
    assert n.metric("writ_events_read_fetches_total") - fetches < 20 * pages, "the gateway spins"
    both = page(n, "shop.t")
    assert numbers_of(both["items"]) == [99] and both["more"] and "gaps" not in both, both
    assert both["unavailable"] == [{"topic": "shop.t", "partition": 0}], both
    newest = page(n, "shop.t", partition=0, order="newest")
    assert numbers_of(newest["items"]) == list(range(10, 20)) and newest["more"] and newest["unavailable"], newest


def test_readers_wait_for_a_store_that_hangs() -> None:
    with SmallStore() as store, TierNode(store) as n, Receiver() as receiver, concurrent.futures.ThreadPoolExecutor(4) as pool:
        for topic, partitions in ("shop.t", 2), ("shop.jobs", 1):
            n.make_tiered(topic, partitions)
            n.produce(topic, lines(range(10)), "-p", "0")
        n.make_topic("shop.local")
        n.produce("shop.local", lines([0]))
        n.drain("shop.t", "shop.jobs")
        n.retain("shop.t", STAYS)
        store.server.mode = "hang"
        n.produce("shop.t", lines(range(10, 20)), "-p", "0")
        n.produce("shop.t", lines([99]), "-p", "1")
        apply(n, POLICY, receiver.hook("hook", "shop.jobs", start="earliest"))
        reader = pool.submit(n.command, "read", "shop.jobs", "--from", "start", "-o", "json")
        check_http_readers(n)

        node.wait(lambda: n.fetch_error("shop.t", 0) == KAFKA_STORAGE_ERROR)
        await_alarm(n, "is too slow")
        assert n.numbers("shop.t", "-p", "0", start="10") == list(range(10, 20))
        reset = pool.submit(n.command, "group", "reset", "g", "--topic", "shop.jobs", "--to", "1h", "--execute", code=None)
        backup = n.command("backup", f"{n.base}/backup", code=None)
        assert backup.returncode == 3 and "tier store" in backup.stderr and "shop.jobs" in backup.stderr, backup
        assert reset.result().returncode and "tier store" in reset.result().stderr, reset.result()
        assert not reader.done() and not receiver.deliveries
        n.cut("shop.t", 3)
        assert n.list_offset("shop.t", EARLIEST) == 3

        store.server.mode = "up"
        assert numbers_of([json.loads(line) for line in reader.result().stdout.splitlines()]) == list(range(10))
        assert "trying again" in reader.result().stderr
        jobs = take_exactly(n, "late", 10, topic="shop.jobs")
        assert numbers_of(jobs) == list(range(10)) and {job["attempt"] for job in jobs} == {1}, jobs
        node.wait(lambda: receiver.numbers("hook") == set(range(10)))
        assert len(receiver.deliveries) == 10
        assert numbers_of(all_pages(n, "shop.t")) == [*range(3, 20), 99]
        n.command("backup", f"{n.base}/backup")
        await_silence(n)


def test_a_backup_replaces_what_the_store_has_lost() -> None:
    """As docs/how-to/tiered-storage.md describes it."""
    with DirectoryStore() as store, TierNode(store) as n:
        place = f"{n.base}/backup"
        n.make_tiered("shop.t")
        n.produce("shop.t", lines(range(10)))
        n.command("backup", place)
        n.drain("shop.t")
        n.call("term", "all")
        for directory in store.path.glob("*/*/0/data"):
            shutil.rmtree(directory)
        n.call("start", "all", "--wait")
        for words in ("restore", place, "--beside"), ("topic", "repair", "shop.t", "0", "--from", place):
            told = n.command(*words, code=1).stderr
            assert "ost in the tier store" in told and f"writ restore {place} --beside --topic shop.t" in told, told
            n.command("scrub", "--tier", code=1)

        n.produce("shop.t", lines(range(10, 20)))
        n.command("backup", place)
        n.command("backup", place, "--verify")
        n.command("delete", "topic", "shop.t", "--now", "--accept", "loses-records")
        n.command("restore", place, "--beside", "--topic", "shop.t")
        assert n.numbers("shop.t") == list(range(20))


def test_the_store_is_moved_and_its_marker_made_again() -> None:
    """As docs/how-to/tiered-storage.md describes it."""
    with DirectoryStore() as old, SmallStore() as new, TierNode(old) as n:
        n.make_tiered("shop.t")
        n.produce("shop.t", lines(range(10)))
        n.drain("shop.t")
        n.call("term", "all")
        (marker,) = n.files("store-")
        for name in n.files() - {marker}:
            new.write(name, old.read(name))
        n.call("up", *new.flags)
        await_alarm(n, marker)
        new.write(marker, b"any content")
        n.produce("shop.t", lines(range(10, 20)))
        n.drain("shop.t")
        assert n.numbers("shop.t") == list(range(20))
        await_silence(n)


def test_a_directory_that_is_not_shared() -> None:
    with DirectoryStore() as store:
        for number in 1, 2, 3:
            (store.path / str(number)).mkdir()
        with TierCluster(None, "--set", f"tier-store={store.path}/%i") as c:
            c.make_tiered("shop.t", 3)
            for partition in range(3):
                c.produce("shop.t", lines(range(10)), "-p", str(partition))
            await_alarm(c, "lacks the cluster's marker")
            node.wait(lambda: any(r["tier"]["end"] for r in c.replicas("shop.t")), seen=lambda: c.replicas("shop.t"))
            time.sleep(5)  # in which the records would leave the disks
            assert {r["tier"]["local_start"] for r in c.replicas("shop.t")} == {0}, c.replicas("shop.t")

            (shared,) = {directory.parents[3] for directory in store.path.glob("*/*/*/*/data")}
            c.call("term", "all")
            c.call("up", "--set", f"tier-store={shared}")
            c.drain("shop.t")
            assert sorted(c.numbers("shop.t")) == sorted(3 * list(range(10)))
            await_silence(c)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
