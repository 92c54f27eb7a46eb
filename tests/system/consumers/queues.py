"""Queues with real nodes: dead letters and writ redrive, backups, and the failure of a node."""
import fcntl
import json
import os
import re
import subprocess
import sys
from typing import Any

from suites import suite
from support.command_line import apply, writ
from support.old_records import create_without_contract, send_old
from support.share_worker import ACCEPT, REJECT, RELEASE, Worker
from support.standby_node import SiteNode, pair
from support.three_nodes import Cluster

import node
from node import BINARY

CASE_DEFAULTS = suite("gate")
JOBS, DEAD = "jobs", "jobs.dead.mail"
FLAGS = ("--set", "groups-partitions=3", "--set", "group-lag-interval=200ms")


def declare(n: node.Node, **fields: Any) -> None:
    apply(n, {"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "shop", "team": "shop", "topics": [JOBS], "principals": ["anonymous"]},
          {"kind": "Topic", "name": JOBS, "team": "shop", "value": {"format": "bytes"}, **fields})


def dead_letters(n: node.Node) -> list[str]:
    return n.kcat("-C", "-t", DEAD, "-e", "-q", check=False).stdout.split()


def gauge(n: node.Node, name: str, group: str) -> int:
    series = f'writ_queue_{name}{{topic="{JOBS}",group="{group}"}} '
    return next((int(line.removeprefix(series)) for line in n.http("GET", "/metrics")[1].splitlines() if line.startswith(series)), -1)


def test_a_backup_has_the_queue_and_a_redrive_returns_its_dead_letters() -> None:
    with node.Node(*FLAGS) as old, node.Node(*FLAGS) as new:
        declare(old, retry=["1d"])
        with Worker(old, JOBS, "mail") as mail, Worker(old, JOBS, "print") as other:
            old.produce(JOBS, ["cut", "done", "later", "bad"])
            mail.process({0: REJECT, 1: ACCEPT, 2: RELEASE, 3: REJECT})
            other.process(dict.fromkeys(range(4), ACCEPT))
            node.wait(lambda: dead_letters(old) == ["cut", "bad"] and old.http("GET", "/v1/groups/mail")[1].get("lag") == 1)
        directory = os.path.join(old.base, "backup")
        writ(old, "backup", directory, "--topic", JOBS)
        assert "Would add 1 offsets to the group mail" in writ(new, "restore", directory, "--dry-run")
        writ(new, "restore", directory)
        writ(new, "restore", "--open")

        with Worker(new, JOBS, "mail") as mail, Worker(new, JOBS, "print") as other:
            assert gauge(new, "waiting_records", "mail") == 1
            writ(new, "topic", "cut", JOBS, "--partition", "0", "--before", "1", "--accept", "loses-records")
            asked = json.loads(writ(new, "redrive", JOBS, "--group", "mail", "--dry-run", "-o", "json"))
            assert (asked["topic"], asked["accepted"], asked["refused"]) == (JOBS, 2, 0) and mail.take() == {}, asked
            told = writ(new, "redrive", JOBS, "--group", "mail")
            assert "2 records went back to the group mail" in told, told
            new.produce(JOBS, ["new"])
            assert mail.process({0: ACCEPT, 3: ACCEPT, 4: ACCEPT}) == {0: 1, 3: 1, 4: 1}
            assert other.process({4: ACCEPT}) == {4: 1}
            assert dead_letters(new) == []

            records = ("group", "records", "mail", "--topic", JOBS)
            [item] = json.loads(writ(new, *records, "-o", "json"))["items"]
            assert (item["offset"], item["state"], item["attempts"], item["reason"]) == (2, "waiting", 1, "released"), item
            assert "1 record is due now" in writ(new, *records, "--retry", "all")
            assert " ready " in writ(new, *records)
            started = new.http("POST", "/v1/groups/mail/records", {"topic": JOBS, "give_up": "0:2", "message": "obsolete"})
            assert started[0] == 202, started
            node.wait(lambda: dead_letters(new) == ["later"])
            assert "obsolete" in writ(new, "read", DEAD, "--from", "start")


def test_a_recreated_topic_gets_its_saved_queue_although_a_worker_has_polled_it() -> None:
    with node.Node(*FLAGS) as n:
        declare(n, retry=["1d"])
        with Worker(n, JOBS, "mail") as mail:
            n.produce(JOBS, ["done", "later"])
            mail.process({0: ACCEPT, 1: RELEASE})
        n.produce(JOBS, ["new"])
        directory = os.path.join(n.base, "backup")
        writ(n, "backup", directory)
        writ(n, "delete", "topic", JOBS, "--now", "--accept", "loses-records")
        declare(n, retry=["1d"])
        with Worker(n, JOBS, "mail") as mail:
            node.wait(lambda: gauge(n, "waiting_records", "mail") == 0)
            told = writ(n, "restore", directory, "--beside", "--topic", JOBS, "--dry-run")
            assert f"the group mail its saved queue on {JOBS}/0, replacing" in told and "the offsets of 1 groups" in told, told
            restored = writ(n, "restore", directory, "--beside", "--topic", JOBS)
            assert mail.process({2: ACCEPT}) == {2: 1}
            assert "the offsets of 1 groups" in restored and gauge(n, "waiting_records", "mail") == 1, restored


def backlog_alarms(n: node.Node, words: str = "retention") -> list[str]:
    alarms = [text for one in n.http("GET", "/v1/status")[1]["nodes"] for text in one.get("alarms") or []]
    return [text for text in alarms if text.startswith("the group ") and words in text]


def leave_backlog(n: node.Node, groups: list[str], partitions: int = 1) -> None:
    """Each partition gets a record that has used 90% of its retention, and that no worker has reached."""
    hour_ms = 3600000
    create_without_contract(n, JOBS, 10 * hour_ms, partitions)
    for partition in range(partitions):
        send_old(n, JOBS, 9 * hour_ms, partition)
    declare(n, retention={"time": "10h"}, partitions=partitions)
    for group in groups:
        writ(n, "group", "reset", group, "--share", "--topic", JOBS, "--to", "earliest", "--execute")


@suite("soak")
def test_status_reports_the_loss_of_an_unreached_backlog() -> None:
    with node.Node(*FLAGS) as n:
        leave_backlog(n, ["mail"])
        node.wait(lambda: backlog_alarms(n, "will soon remove"))
        writ(n, "topic", "cut", JOBS, "--before", "end", "--accept", "loses-records")
        node.wait(lambda: backlog_alarms(n, "has lost"))
        [text] = backlog_alarms(n)
        assert gauge(n, "at_risk_partitions", "mail") == -1
        with Worker(n, JOBS, "mail"):
            node.wait(lambda: gauge(n, "at_risk_partitions", "mail") == 0 and backlog_alarms(n) == [text])


@suite("soak")
def test_status_reports_an_unreached_backlog_after_a_restart() -> None:
    def warnings() -> list[str]:
        return backlog_alarms(n, "will soon remove")

    with node.Node(*FLAGS) as n:
        leave_backlog(n, ["mail"])
        n.kill()
        n.start()
        node.wait(warnings)
        [text] = warnings()
        assert text.startswith(f"the group mail on partition 0 of {JOBS} "), text
        assert gauge(n, "at_risk_partitions", "mail") == -1
        writ(n, "group", "records", "mail", "--topic", JOBS)  # opens the queue
        node.wait(lambda: gauge(n, "at_risk_partitions", "mail") == 1)
        assert warnings() == [text]
        writ(n, "group", "reset", "mail", "--to", "latest", "--execute")
        node.wait(lambda: not warnings())


@suite("soak")
def test_status_reports_a_backlog_only_at_the_primary() -> None:
    with pair(SiteNode, SiteNode, *FLAGS) as (a, b):
        leave_backlog(a, ["mail"])
        node.wait(lambda: backlog_alarms(a, "will soon remove"))
        b.await_records(a, JOBS)
        assert not backlog_alarms(b)
        a.switch_over(b)
        node.wait(lambda: backlog_alarms(b, "will soon remove"))
        assert not backlog_alarms(a)
        writ(b, "topic", "cut", JOBS, "--before", "end", "--accept", "loses-records")
        node.wait(lambda: backlog_alarms(b, "has lost"))
        assert not backlog_alarms(a)


@suite("soak")
def test_a_restore_that_another_has_ended_says_so() -> None:
    with node.Node(*FLAGS) as n:
        declare(n)
        with Worker(n, JOBS, "mail") as mail:
            n.produce(JOBS, ["done"])
            mail.process({0: ACCEPT})
        directory = os.path.join(n.base, "backup")
        writ(n, "backup", directory)
        writ(n, "delete", "topic", JOBS, "--now", "--accept", "loses-records")
        # A full pipe stops the first run when it reports the topic that it has added.
        reading, writing = os.pipe()
        os.write(writing, bytes(fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ)))
        command = [BINARY, "restore", directory, "--beside", "--data", n.data]
        with subprocess.Popen(command, stderr=writing) as first, open(reading, encoding="utf-8") as errors:
            os.close(writing)
            node.wait(lambda: JOBS in n.http("GET", "/v1/restore/catalogue")[1].get("restoring", []))
            writ(n, "restore", directory, "--beside")
            told = errors.read().lstrip("\0")
        assert first.returncode == 1 and "another command has ended the restore" in told and "permission" not in told, told
        writ(n, "restore", directory, "--beside")


def test_groups_that_differ_only_in_a_dot_keep_their_own_dead_letters() -> None:
    names = {"a.b": "jobs.dead.a.b", "a_b": "jobs.dead.a--5Fb"}
    with node.Node(*FLAGS) as old, node.Node(*FLAGS) as new:
        declare(old, queue={"dead_letters": "keep"})
        with Worker(old, JOBS, "a.b") as first, Worker(old, JOBS, "a_b") as second:
            old.produce(JOBS, ["x", "y"])
            for worker, group, outcomes in ((first, "a.b", {0: REJECT, 1: ACCEPT}), (second, "a_b", {0: ACCEPT, 1: REJECT})):
                worker.process(outcomes)
                node.wait(lambda group=group: old.kcat("-C", "-t", names[group], "-e", "-q", check=False).stdout
                          and old.http("GET", f"/v1/groups/{group}")[1].get("lag") == 0)
        directory = os.path.join(old.base, "backup")
        writ(old, "backup", directory)
        writ(new, "restore", directory)
        writ(new, "restore", "--open")
        for offset, (group, name) in enumerate(names.items()):
            assert new.http("GET", f"/v1/topics/{name}")[1]["ladder"]["group"] == group
            with Worker(new, JOBS, group) as worker:
                assert f"1 record went back to the group {group}" in writ(new, "redrive", JOBS, "--group", group)
                assert worker.process({offset: ACCEPT}) == {offset: 1}


def test_a_redrive_leaves_out_dead_letters_whose_key_has_changed_since() -> None:
    with node.Node(*FLAGS) as n:
        declare(n, queue={"dead_letters": "keep"}, retention={"cleanup": "compact"}, key={"format": "string"})
        with Worker(n, JOBS, "mail") as mail:
            n.produce(JOBS, ["a:1", "b:1", "c:1"], "-K:")
            mail.process(dict.fromkeys(range(3), REJECT))
            n.produce(JOBS, ["a:2", "b:"], "-K:", "-Z")
            mail.process({3: ACCEPT, 4: ACCEPT})
            node.wait(lambda: len(dead_letters(n)) == 3)
            for flags, accepted in ((("--dry-run", "--overwrite"), 3), (("--dry-run",), 1), ((), 1)):
                told = json.loads(writ(n, "redrive", JOBS, "--group", "mail", "-o", "json", *flags))
                assert (told["accepted"], told.get("superseded", 0)) == (accepted, 3 - accepted), told
            assert mail.process({2: ACCEPT}) == {2: 1} and dead_letters(n) == []


def test_a_redrive_leaves_out_the_deleted_letters_of_a_batch() -> None:
    with node.Node(*FLAGS) as n:
        declare(n, retry=["1d"])
        with Worker(n, JOBS, "mail") as mail:
            n.produce(JOBS, ["a", "b", "c"])
            assert len(mail.process({0: REJECT, 1: REJECT, 2: REJECT})) == 3
            node.wait(lambda: dead_letters(n) == ["a", "b", "c"])
            writ(n, "topic", "cut", DEAD, "--before", "1", "--accept", "loses-records")
            assert "2 records went" in writ(n, "redrive", JOBS, "--group", "mail") and dead_letters(n) == []
            assert mail.process({1: ACCEPT, 2: ACCEPT}) == {1: 1, 2: 1}


def test_a_redrive_keeps_the_dead_letters_that_cannot_return() -> None:
    def redrive(*flags: str, is_complete: bool = False) -> Any:
        told = writ(n, "redrive", JOBS, "--group", "mail", "-o", "json", *flags, code=0 if is_complete or "--dry-run" in flags else 1)
        return json.loads(re.sub(r"(?m)^writ: the redrive is incomplete.*$", "", told))

    with node.Node(*FLAGS) as n:
        declare(n, retry=["1d"], event="change", key={"format": "string"})
        with Worker(n, JOBS, "mail") as mail:
            n.produce(JOBS, ["a:old", "b:bad", "a:new", "c:good"], "-K:")
            assert len(mail.process({0: REJECT, 1: REJECT, 2: ACCEPT, 3: REJECT})) == 4
            node.wait(lambda: len(dead_letters(n)) == 3)
            n.produce(DEAD, ["foreign" * 20], "-z", "gzip", "-H", "writ-retry-reason=x")
            headers = ("writ-retry-reason=x", *(f"__dlq.errors.{h}" for h in (f"topic={JOBS}", "group=mail", "partition=0", "offset=1")))
            n.produce(DEAD, ["b:corrected"], "-K:", *(word for h in headers for word in ("-H", h)))
            for flags, accepted in ((("--dry-run",), 2), ((), 2), ((), 0)):
                told = redrive(*flags)
                assert (told["accepted"], told["kept"], told["refused"], len(told["reasons"])) == (accepted, 1, 2, 2), told
            assert mail.process({1: ACCEPT, 3: ACCEPT}) == {1: 1, 3: 1}
            assert dead_letters(n) == ["old", "foreign" * 20, "corrected"]
            assert redrive("--overwrite")["accepted"] == 1 and mail.process({0: ACCEPT}) == {0: 1}

            retries = "jobs.retry-1.mail"  # naming it creates it, but no worker reads it yet
            node.wait(lambda: n.kcat("-L", "-t", retries, check=False) and n.http("GET", "/v1/topics/" + retries)[0] == 200)
            assert redrive()["accepted"] == 0 and dead_letters(n) == ["foreign" * 20, "corrected"]
            n.produce(JOBS, ["d:late"], "-K:")
            mail.process({4: REJECT})
            node.wait(lambda: len(dead_letters(n)) == 3)

        assert "dead letters: up to 3" in writ(n, "delete", "group", "mail", code=1)
        writ(n, "delete", "group", "mail", "--accept", "loses-records")

        # A consumer group gets the dead letters of a former queue, which earlier releases have left, as retries.
        writ(n, "group", "reset", "mail", "--topic", JOBS, "--to", "latest", "--execute")
        n.produce("jobs.dead.mail", list("abc"), "-H", f"__dlq.errors.topic={JOBS}", "-H", "__dlq.errors.group=mail")
        told = redrive(is_complete=True)
        assert (told["topic"], told["accepted"], dead_letters(n)) == (retries, 3, []), told


def test_group_records_reports_its_effect_while_a_partition_has_no_leader() -> None:
    with Cluster(*FLAGS) as c:
        declare(c, replicas=1, partitions=3, retry=["1d"])
        with Worker(c, JOBS, "mail") as worker:
            c.produce(JOBS, ["x"], "-p", "0")
            worker.process({0: RELEASE})
        alive = c.partition(JOBS)["leader"]
        number, leader = next((p, leader) for p in (1, 2) if (leader := c.partition(JOBS, number=p)["leader"]) not in (alive, 1))
        c.call("kill", str(leader))
        node.wait(lambda: c.partition(JOBS, number=number)["leader"] != leader
                  and all(c.partition("__consumer_offsets", number=p)["leader"] not in (leader, -1, None) for p in range(3)), 120)
        told = c.writ("group", "records", "mail", "--topic", JOBS, "--retry", "all", check=False)
        assert told.returncode == 3 and "1 record is due now" in told.stdout and f"not included: {number} " in told.stderr, told


def test_nothing_is_lost_or_repeated_when_each_node_is_killed() -> None:
    """So the partition's leader, the coordinator and the leader of the dead letters each fail once."""
    records = 600
    with Cluster(*FLAGS) as c:
        declare(c, replicas=3, min_insync_replicas=2, queue={"dead_letters": "keep"})
        answered: set[int] = set()
        confirmed: set[int] = set()
        with Worker(c, JOBS, "mail") as worker:
            c.produce(JOBS, [str(i) for i in range(records)], "-X", "enable.idempotence=true")

            def work() -> int:
                taken = worker.take(20) or {}
                assert not confirmed & taken.keys(), taken
                answered.update(taken)
                if taken and worker.answer({offset: ACCEPT if offset % 10 else REJECT for offset in taken}):
                    confirmed.update(taken)
                return len(answered)

            for number in (1, 2, 3):
                node.wait(lambda n=number: work() >= n * 160 - 80, 120)
                c.call("kill", str(number))
                node.wait(lambda n=number: work() >= n * 160, 120)
                c.call("start", str(number), "--wait")
                node.wait(lambda: all(len(c.partition(t, number=p)["isr"]) == 3 for t, p in
                                      ((JOBS, 0), *(("__consumer_offsets", p) for p in range(3)))), 120)
            node.wait(lambda: work() == records and len(set(dead_letters(c))) == records // 10, 120)
            assert sorted(map(int, dead_letters(c))) == list(range(0, records, 10))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
