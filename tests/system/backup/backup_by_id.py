"""A backup keeps topics by ID, removes only what is named, and expires what was deleted on purpose."""
import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

from faults import Faulty
from suites import suite
from support.backup_shop import ORDERS, TEAM, WEB, apply, run
from support.backups import Place, backup, json_of, restore, writ

import node
from backup.backup_transactions import position

CASE_DEFAULTS = suite("gate")
DAY = 86400


def has(where: str, text: str) -> bool:
    return any(text.encode() in path.read_bytes() for path in Path(where).rglob("*.batches"))


def delete(n: node.Node, *topics: str) -> None:
    for topic in topics:
        run(n, "delete", "topic", topic, "--now", "--accept", "loses-records")


def earlier(where: str, topic: str) -> list[str]:
    return re.findall(rf"kept here: ({re.escape(topic)}@[\w-]+)\.", writ("backup", where, "--verify").stderr)


def test_each_topic_of_a_name_is_saved_and_can_return() -> None:
    with Place() as place, node.Node("--governance", "off") as n:
        where = place / "b"
        for generation in 1, 2, 3:
            n.produce("orders", [f"of-{generation}"] * generation)
            run(n, "group", "reset", "readers", "--topic", "orders", "--to", "latest", "--execute")
            backup(n, where)
            delete(n, "orders")
        first, second = earlier(where, "orders")
        assert json.loads(Path(where, "unfinished.json").read_text(encoding="utf-8")) == {"writ_backup": 3}
        assert "has no topic" in restore(n, where, "--beside", "--topic", "orders@none", check=False).stderr
        for generation, name in (3, "orders"), (2, second), (1, first):
            done = restore(n, where, "--beside", "--topic", name, check=False)
            assert done.returncode == ("older topic" in done.stderr) == (generation == 3), done
            assert n.consume("orders") == [f"of-{generation}"] * generation
            assert position(n, "readers") == generation
            assert "no new records" in backup(n, where).stdout
            delete(n, "orders")
        backup(n, where, "--forget", earlier(where, "orders")[1])  # a restore changes the ID
        assert [has(where, f"of-{generation}") for generation in (1, 2, 3)] == [True, False, True]
        backup(n, where, "--forget", "orders")
        assert not has(where, "of-") and not Path(where, "unfinished.json").exists()


def advice(done: subprocess.CompletedProcess[str]) -> dict[str, list[list[str]]]:
    """For each topic that the restore warns of, the arguments of the printed commands."""
    found = re.findall(r"^Warning: an older topic named (\S+) has records.*\n((?:    writ .*\n)+)", done.stderr, re.MULTILINE)
    assert "older topic" not in done.stdout and len(found) == done.stderr.count("older topic"), done
    return {topic: [shlex.split(line)[1:] for line in lines.splitlines()] for topic, lines in found}


def test_a_restore_names_older_topics_with_commands_that_restore_them() -> None:
    """The newer shop.used has records, shop.empty has none, and shop.narrow has too few partitions."""
    topics = {name: {**ORDERS, "name": name, "partitions": 2} for name in ("shop.used", "shop.empty", "shop.narrow", "shop.unused", "shop.kept")}
    replaced = ["shop.used", "shop.empty", "shop.narrow"]
    with Place() as place, node.Node() as n, node.Node() as other:
        where = place / "week 51"
        apply(n, TEAM, WEB, *topics.values())
        for name in *replaced, "shop.kept":
            n.produce(name, ['{"id":1}', "invalid"], "-p", "1")
        backup(n, where)
        delete(n, *replaced, "shop.unused")
        apply(n, *(topics | {"shop.narrow": {**topics["shop.narrow"], "partitions": 1}}).values())
        n.produce("shop.used", ['{"id":2}', "also invalid"])
        backup(n, where)

        assert list(advice(restore(n, where, "--beside", "--dry-run", "--topic", "shop.used", check=False))) == ["shop.used"]
        commands = advice(restore(other, where, "--governance", "on", "--accept", "changes-pseudonyms"))
        assert all("changes-pseudonyms" in each[-1] for each in commands.values()), commands
        assert other.consume("shop.used") == ['{"id":2}'] and other.consume("shop.empty") == []
        assert {name: [words[0] for words in each] for name, each in commands.items()} == {
            "shop.used": ["delete", "restore"], "shop.empty": ["restore"], "shop.narrow": ["delete", "restore"]}
        for name in replaced:
            for words in commands[name]:
                assert not advice(writ(*words))
            assert other.consume(name) == ['{"id":1}'] and other.consume(f"{name}.quarantine") == ["invalid"]


def test_only_the_named_topic_is_forgotten() -> None:
    with Place() as place, node.Node("--governance", "off") as n:
        where, topics = place / "b", ["a", "b", "a.dead.c"]
        for topic in topics:
            n.produce(topic, [f"<{topic}>"])
        backup(n, where)
        delete(n, *topics)
        assert "nothing named d" in backup(n, where, "--forget", "a", "--forget", "d").stderr
        assert [has(where, f"<{topic}>") for topic in topics] == [False, True, True]
        backup(n, where, "--forget-deleted", "--topic", "b")
        assert [has(where, f"<{topic}>") for topic in topics] == [False, False, True]


def test_an_earlier_topic_keeps_its_contract_and_is_erased() -> None:
    """The later topic has another subject, and stays empty."""
    def people(subject: str) -> dict[str, object]:
        schema = {"type": "object", "required": [subject], "properties": {subject: {"type": "string"}}}
        return {**ORDERS, "partitions": 1, "value": {"format": "json", "schema": schema}, "index": ["/" + subject],
                "personal": {"mode": "label", "subject": "/" + subject}}

    with Place() as place, node.Node() as n:
        where = place / "b"
        apply(n, TEAM, WEB, people("who"))
        n.produce("shop.orders", ['{"who":"ada"}', '{"who":"bob"}', '{"invalid":1}'])
        backup(n, where)
        delete(n, "shop.orders")
        apply(n, people("customer"))
        backup(n, where)
        run(n, "erase", "--subject", "bob", "--reference", "DSR-1", "--accept", "loses-records")
        node.wait(lambda: backup(n, where) and not has(where, "bob"))
        delete(n, "shop.orders")
        restore(n, where, "--beside", "--topic", "shop.orders")
        assert n.consume("shop.orders") == ['{"who":"ada"}'] and n.consume("shop.orders.quarantine") == ['{"invalid":1}']


def test_an_earlier_quarantine_is_forgotten_with_its_restored_topic() -> None:
    with Place() as place, node.Node() as n:
        where = place / "b"
        apply(n, TEAM, WEB, ORDERS)
        n.produce("shop.orders", ['{"id":1}', "first invalid"])
        backup(n, where)
        apply(n, {**ORDERS, "mode": "enforce"})
        delete(n, "shop.orders.quarantine")
        apply(n, ORDERS)
        backup(n, where)
        assert earlier(where, "shop.orders.quarantine")
        n.produce("shop.orders", ["second invalid"])
        backup(n, where)
        [words] = advice(restore(n, where, "--beside", check=False))["shop.orders.quarantine"]
        with node.Node() as other:
            writ(*words, "--data", other.data)
            assert other.consume("shop.orders") == ['{"id":1}'] and other.consume("shop.orders.quarantine") == ["first invalid"]
        delete(n, "shop.orders")
        assert "1 part named above was left out" in restore(n, where, "--beside", "--topic", "shop.orders", check=False).stderr
        backup(n, where)
        backup(n, where, "--forget", "shop.orders")
        assert not has(where, "first invalid")


@suite("soak")
def test_deleted_topics_expire_by_the_clusters_clock() -> None:
    n = Faulty("--governance", "optional")
    clock = Path(n.base, "clock")
    clock.write_bytes(bytes(8))
    n.env["DEV_CLUSTER_WRAP"] += f" FAULT_CLOCK={clock}"

    def advance(days: int) -> None:
        n.call("term", "all")
        clock.write_bytes((days * DAY).to_bytes(8, "little"))
        n.call("start", "all", "--wait")

        def is_trusted() -> bool:
            if n.http("GET", "/v1/status?scope=node")[1]["clock"]["sure"]:
                return True
            Path(n.data, "clock").unlink(missing_ok=True)  # or the node would doubt its clock for an hour
            return False

        node.wait(is_trusted)

    with Place() as place, n:
        where, periods = place / "b", {"shop.day": "1d", "shop.again": "1d", "shop.year": "365d", "shop.lost": "1d"}
        topics = [{**ORDERS, "name": name, "retention": {"time": time}} for name, time in periods.items()]
        apply(n, TEAM, WEB, *topics)
        for name in periods:
            n.produce(name, [f'{{"of":"{name}"}}', f"invalid in {name}"])
        backup(n, where)
        manifest = json_of(where)  # a topic that has gone without a tombstone
        next(t for t in manifest["topics"] if t["name"] == "shop.lost")["id"] = "A" * 22
        Path(where, "manifest.json").write_text(json.dumps(manifest), encoding="utf-8")
        delete(n, *periods)
        apply(n, topics[1])
        assert "Expires" in backup(n, where).stderr
        backup(n, where, env={"LD_PRELOAD": os.environ["FAULT_IO"], "FAULT_CLOCK": str(400 * DAY)})
        advance(7)
        backup(n, where)
        assert all(has(where, name) for name in periods)
        advance(9)
        backup(n, where)
        assert [has(where, name) for name in periods] == [False, False, True, True]
        assert "earlier_topics" not in json_of(where)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
