"""writ restore --beside refills a lost partition while its producers keep retrying."""
import fcntl
import os
import pathlib
import subprocess
import sys

from suites import suite
from support.backups import backup, json_of, restore, writ
from support.events_node import EventsCluster
from support.webhook_receiver import POLICY, Receiver, apply, status_of

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
TOPIC = "shop.a"


def lines(numbers: range) -> list[str]:
    return [f'{{"n": {i}}}' for i in numbers]


def test_a_lost_partition_is_refilled_before_producers_write() -> None:
    with EventsCluster() as c, Receiver() as r:
        c.make_topic(TOPIC, partitions=3, replicas=1, min_insync_replicas=1)
        apply(c, POLICY, r.hook("all", TOPIC, start="earliest"))
        lost = c.leaders(TOPIC).index(3)
        alive, where = (lost + 1) % 3, f"{c.base}/b"
        c.produce(TOPIC, lines(range(100)), "-p", str(lost))
        backup(c, where)
        c.produce(TOPIC, lines(range(100, 110)), "-p", str(lost))
        wait(lambda: r.numbers("all") == set(range(110)) and status_of(c, "all")["lag"] == 0)
        c.call("kill", "3")
        words = where, "--beside", "--topic", TOPIC, "--accept", "loses-records"
        wait(lambda: c.partition(TOPIC, number=lost)["leader"] in (None, -1))
        done = restore(c, *words, check=False)
        assert done.returncode == 1 and "is in service" in done.stderr and "still open" not in done.stderr, done
        c.call("wipe", "3")
        c.call("start", "3")
        wait(lambda: c.http("POST", f"/v1/topics/{TOPIC}/partitions/{lost}/elect?unclean=true")[0] == 422, 120)
        done = c.writ("topic", "elect", TOPIC, str(lost), "--unclean", "--accept", "loses-records", check=False)
        assert done.returncode == 1 and "also accept prevents-refill" in done.stderr, done

        with subprocess.Popen(["kcat", "-b", c.kafka, "-P", "-t", TOPIC, "-p", str(lost), "-X", "enable.idempotence=true", "-X",
                               "retry.backoff.ms=10"], stdin=subprocess.PIPE, text=True) as producer:
            try:
                assert producer.stdin
                producer.stdin.write("\n".join(lines(range(200, 230))) + "\n")
                producer.stdin.close()
                assert "--accept loses-records" in restore(c, *words[:-2], check=False).stderr
                assert "Would elect a leader" in restore(c, *words, "--dry-run").stdout

                # The refill fails after the election. The partition stays held, also across another restore and a backup run.
                file = next(p for p in pathlib.Path(where).rglob("*") if p.is_file() and b'{"n": 99}' in p.read_bytes())
                file.rename(f"{c.base}/aside")
                done = restore(c, *words, check=False)
                assert done.returncode == 1 and f"held back from clients: {TOPIC}" in done.stderr, done
                pathlib.Path(c.base, "aside").rename(file)
                c.produce(TOPIC, lines(range(300, 305)), "-p", str(alive))
                backup(c, where, "--forget-lost", check=False)
                assert producer.poll() is None
                restore(c, *words)
                assert producer.wait(120) == 0
            finally:
                producer.kill()
        expected = lines(range(100)) + lines(range(200, 230))
        assert c.consume(TOPIC, lost) == expected
        assert [change["offset"] for change in c.partition(TOPIC, number=lost)["history"]] == [100]
        wait(lambda: r.numbers("all") >= set(range(200, 230)), 120, lambda: status_of(c, "all"))
        ids = {(d.json["n"], d.headers["webhook-id"]) for d in r.of("all")}
        assert len(ids) == len({n for n, _ in ids}) == len({i for _, i in ids})

        backup(c, where)
        writ("delete", "webhook", "all", "--data", c.data)
        writ("delete", "topic", TOPIC, "--now", "--accept", "loses-records", "--data", c.data)
        restore(c, *words[:-2])
        assert c.consume(TOPIC, lost) == expected


def test_a_refill_leaves_out_what_was_cut_after_the_backup() -> None:
    topics = TOPIC, "shop.undone"
    with EventsCluster() as c:
        where, data = f"{c.base}/b", c.node(1)["data"]
        for topic in topics:
            c.make_topic(topic, partitions=3, replicas=1, min_insync_replicas=1)
        lost = {topic: c.leaders(topic).index(3) for topic in topics}
        for topic in topics:
            c.produce(topic, lines(range(10)), "-p", str(lost[topic]))
        backup(c, where)
        for topic in topics:
            writ("topic", "cut", topic, "--partition", str(lost[topic]), "--before", "6", "--accept", "loses-records", "--data", data)
        c.call("kill", "1", "2", "3")
        writ("recover", "--data", data, "--accept", "loses-records")
        c.call("start", "1")
        wait(lambda: c.call("status") and c.node(1)["state"] == "up", 120)
        early = writ("restore", "--open", "--data", data, check=False)
        assert early.returncode == 1 and "If the backup is gone, run writ restore --give-up" in early.stderr, early
        deletion = f"Would delete the records of {TOPIC}/{lost[TOPIC]} before offset 6"
        assert deletion in writ("restore", where, "--beside", "--dry-run", "--data", data).stdout
        assert "Would delete" not in writ("restore", where, "--beside", "--dry-run", "--with-cut", "--data", data).stdout
        writ("restore", where, "--beside", "--topic", "shop.undone", "--with-cut", "--data", data)
        restore(c, where, "--beside")
        c.produce(TOPIC, lines(range(10, 12)), "-p", str(lost[TOPIC]))
        assert c.consume(TOPIC, lost[TOPIC]) == lines(range(6, 12))
        assert c.consume("shop.undone", lost["shop.undone"]) == lines(range(10))


def test_a_survivor_that_failed_first_is_held_too() -> None:
    """It is in sync by its own catalogue, and has missed a deletion."""
    with EventsCluster() as c:
        where, data = f"{c.base}/b", c.node(1)["data"]
        for topic in TOPIC, "shop.gone":
            c.make_topic(topic, partitions=1, replicas=3, min_insync_replicas=1)
        c.produce(TOPIC, lines(range(5)))
        c.call("kill", "1")
        c.produce(TOPIC, lines(range(5, 10)), "-b", c.node(2)["kafka"], "-X", "enable.idempotence=true")
        writ("delete", "topic", "shop.gone", "--now", "--accept", "loses-records", "--data", c.node(2)["data"])
        writ("backup", where, "--data", c.node(2)["data"])
        c.call("kill", "2", "3")
        writ("recover", "--data", data, "--accept", "loses-records")
        c.call("start", "1")
        wait(lambda: c.call("status") and c.node(1)["state"] == "up" and c.leaders(TOPIC) == [1], 120)
        assert c.produce(TOPIC, lines(range(1)), "-b", c.node(1)["kafka"], "-X", "message.timeout.ms=1000", check=False).returncode != 0
        done = restore(c, where, "--beside")
        assert "no records to refill shop.gone" in done.stderr and "still open" not in done.stderr, done
        c.produce(TOPIC, lines(range(10, 15)))
        assert c.consume(TOPIC) == lines(range(15))


def test_after_a_recovery_from_an_outdated_survivor() -> None:
    """The cluster is opened without a refill, and producers take the saved offsets. The restore says so, and a new backup is whole."""
    with EventsCluster() as c:
        c.make_topic(TOPIC, partitions=1, replicas=3, min_insync_replicas=1)
        old, new, data = f"{c.base}/old", f"{c.base}/new", c.node(1)["data"]
        c.produce(TOPIC, lines(range(5)))
        c.call("kill", "1")
        c.produce(TOPIC, lines(range(5, 10)), "-b", c.node(2)["kafka"])
        writ("backup", old, "--data", c.node(2)["data"])
        c.call("kill", "2", "3")
        writ("recover", "--data", data, "--accept", "loses-records")
        c.call("start", "1")
        wait(lambda: writ("restore", "--open", "--data", data, check=False).returncode == 0)  # the survivor knows no backup
        c.produce(TOPIC, lines(range(100, 110)))
        done = writ("restore", old, "--beside", "--data", data, check=False)
        assert done.returncode == 1 and f"Left as it is: {TOPIC}/0" in done.stderr, done
        wait(lambda: writ("backup", new, "--data", data, check=False).returncode == 0)
        writ("backup", new, "--verify")


def test_a_recovery_whose_backup_is_gone() -> None:
    with EventsCluster() as c:
        c.make_topic(TOPIC, partitions=1, replicas=3, min_insync_replicas=1)
        data = c.node(1)["data"]
        c.produce(TOPIC, lines(range(5)), "-X", "enable.idempotence=true")
        backup(c, f"{c.base}/b")
        c.call("term", "1")
        c.call("kill", "2", "3")
        assert "--give-up" in writ("recover", "--data", data, "--accept", "loses-records").stderr
        c.call("start", "1")
        wait(lambda: "refill the partitions" in writ("restore", "--open", "--data", data, check=False).stderr)
        writ("restore", "--give-up", "--data", data)
        writ("restore", "--open", "--data", data)
        c.produce(TOPIC, lines(range(5, 10)))
        assert c.consume(TOPIC) == lines(range(10))


def refill_after_a_missed_cut(cleanup: str, before: int) -> None:
    """The survivor has all the records, and has missed only the cut."""
    with EventsCluster() as c:
        c.make_topic(TOPIC, partitions=1, replicas=3, min_insync_replicas=2, retention={"cleanup": cleanup})
        where, data = f"{c.base}/b", c.node(1)["data"]
        wait(lambda: len(c.partition(TOPIC, number=0)["isr"]) == 3)
        for first in 0, 5:
            c.produce(TOPIC, [f"{i}|{line}" for i, line in enumerate(lines(range(first, first + 5)), first)], "-K", "|")
        wait(lambda: writ("backup", where, "--data", c.node(2)["data"], check=False).returncode == 0)
        c.call("term", "1")
        writ("topic", "cut", TOPIC, "--before", str(before), "--accept", "loses-records", "--data", c.node(2)["data"])
        wait(lambda: writ("backup", where, "--data", c.node(2)["data"], check=False).returncode == 0
             and json_of(where)["topics"][0]["partitions"][0]["start"] == before)
        c.call("kill", "2", "3")
        writ("recover", "--data", data, "--accept", "loses-records")
        c.call("start", "1")
        wait(lambda: f"Would delete the records of {TOPIC}/0 before offset {before}"
             in writ("restore", where, "--beside", "--dry-run", "--data", data, check=False).stdout)
        restore(c, where, "--beside")
        assert c.consume(TOPIC, 0) == lines(range(before, 10))


@suite("soak")
def test_a_refill_repeats_the_cut_of_a_compacted_topic() -> None:
    refill_after_a_missed_cut("compact,delete", 7)


@suite("soak")
def test_a_refill_repeats_the_cut_of_all_records() -> None:
    refill_after_a_missed_cut("delete", 10)


def test_a_restore_waits_for_a_backup_run() -> None:
    with Node("--governance", "off") as n:
        where = f"{n.base}/b"
        n.produce("t", ["a"])
        backup(n, where)
        run = os.open(where, os.O_RDONLY)
        fcntl.flock(run, fcntl.LOCK_EX)
        with subprocess.Popen([BINARY, "restore", where, "--beside", "--data", n.data], stderr=subprocess.PIPE, text=True) as waiting:
            first = waiting.stderr.readline()
            os.close(run)
            assert "Waiting for the backup run" in first and waiting.wait(120) == 0, first


if __name__ == "__main__":
    main(sys.modules[__name__])
