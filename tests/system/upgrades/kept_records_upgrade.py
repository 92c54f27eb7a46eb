"""An upgrade deletes no quarantined record and no dead letter earlier than release 0.7.0 would have."""
import sys
from types import SimpleNamespace
from typing import Any

from suites import needs, suite
from support.raw_client import Client
from support.releases import CLUSTER_LEVELS, MAIN, Upgraded

import node

TOPIC_RESOURCE = 2
PARTITIONS = range(3)
PERSONAL = {"mode": "quarantine", "key": {"required": True}, "index": ["key"], "personal": {"mode": "label", "subject": "key"}}


def topic(name: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "shop", "partitions": 3, "retention": {"time": "3s"},
            "value": {"format": "bytes"}, **more}


def send(c: Upgraded, name: str, *flags: str) -> None:
    """A record without a key to each partition."""
    for partition in PARTITIONS:
        c.produce(name, ["record"], "-p", str(partition), *flags)


def starts(c: Upgraded, name: str) -> list[int]:
    lines = c.kcat("-Q", *(word for p in PARTITIONS for word in ("-t", f"{name}:{p}:-2")), check=False).stdout.splitlines()
    return [int(line.split()[-1]) for line in sorted(lines)]


def let_retention_pass(c: Upgraded) -> None:
    """Returns when every node has deleted a record that is younger than all others."""
    node.wait(lambda: len(starts(c, "shop.clock")) == 3)
    expected = [start + 1 for start in starts(c, "shop.clock")]
    send(c, "shop.clock")
    node.wait(lambda: starts(c, "shop.clock") == expected, 120, lambda: starts(c, "shop.clock"))


def await_starts(c: Upgraded, name: str, expected: list[int]) -> None:
    node.wait(lambda: starts(c, name) == expected, seen=lambda: starts(c, name))


@suite("soak")
@needs("0.7.0")
def test_nothing_is_deleted_early() -> None:
    with Upgraded(3, "0.7.0") as c:
        c.apply_at_new_level([
            {"kind": "Team", "name": "shop"},
            {"kind": "Producer", "name": "shop", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
            {"kind": "Quota", "name": "shop", "principal": "team:shop", "storage": "1GiB"},
            topic("shop.clock", replicas=1), topic("shop.jobs", replicas=1, retry=["1s"]), topic("shop.people", **PERSONAL)])
        send(c, "shop.people")
        c.kcat("-L", "-t", "shop.jobs.dead.mail", "-X", "allow.auto.create.topics=true")

        # Two nodes keep their dead letters, and the third deletes them as it always has.
        c.restart(1)
        c.restart(2)
        node.wait(lambda: c.settled(3))
        send(c, "shop.jobs.dead.mail", "-H", "writ-retry-reason=down")
        let_retention_pass(c)
        deleted = [int(c.partition("shop.jobs.dead.mail", number=p)["leader"] == 3) for p in PARTITIONS]
        assert sum(deleted) == 1, deleted
        await_starts(c, "shop.jobs.dead.mail", deleted)
        await_starts(c, "shop.people.quarantine", [0, 0, 0])
        assert len(c.kcat("-G", "mail", "-e", "-q", "-X", "auto.offset.reset=earliest", "shop.jobs.dead.mail").stdout.split()) == 2

        # The limit for personal data applies at once only to a new quarantine.
        c.restart(3)
        node.wait(lambda: CLUSTER_LEVELS[MAIN] in c.levels(), seen=c.levels)
        await_starts(c, "shop.jobs.dead.mail", [1, 1, 1])  # a coordinator of release 0.7.0 does not report commits
        c.apply_at_new_level([topic("shop.guests", **PERSONAL)])
        send(c, "shop.guests")
        await_starts(c, "shop.guests.quarantine", [1, 1, 1])
        let_retention_pass(c)
        await_starts(c, "shop.people.quarantine", [0, 0, 0])
        assert "QuarantineRecordsAtRisk" in str(c.http("GET", "/v1/status")[1])

        # The former retention, counted from the upgrade, ends the exception.
        with Client(SimpleNamespace(kafka=c.me["kafka"])) as client:
            client.configure(TOPIC_RESOURCE, "shop.people.quarantine", "retention.ms", "4000")
        await_starts(c, "shop.people.quarantine", [1, 1, 1])


if __name__ == "__main__":
    node.main(sys.modules[__name__])
