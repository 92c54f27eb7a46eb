"""writ restore --beside adds what a cluster in use lacks, and touches nothing else."""
import contextlib
import fcntl
import json
import os
import struct
import subprocess
import sys
import uuid
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.backup_shop import ORDERS, TEAM, WEB, apply, delete, metric, run
from support.backups import Place, backup, json_of, restore, writ
from support.raw_client import (
    OFFSET_COMMIT,
    PRODUCE,
    Client,
    batch,
    one_partition,
    produce_request,
    text,
)

import node
from backup.backup_transactions import position

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared() -> Iterator[node.Node]:
    """Each case leaves no restore open."""
    with node.Node("--governance", "off") as n:
        yield n


def unit_of(n: node.Node, topic: str) -> Any:
    return next(u for u in n.http("GET", "/v1/restore/catalogue")[1]["state"] if u["table"] == "topic" and u["row"][0] == topic)


def test_live_records_are_never_deleted(n: node.Node) -> None:
    """The saved topic was empty at offset 5, or began within a batch; and a topic that fails stops no other."""
    with Place() as place, Client(n) as client:
        for topic in "a_b", "emptied", "cut", "wanted":
            n.produce(topic, ["old"] * 5)
        client.delete_before("emptied", 0, 5)
        client.delete_before("cut", 0, 3)
        client.commit("g", "emptied", 0, 5)
        backup(n, place / "b")
        delete(n, "a_b", "emptied", "cut", "wanted")
        n.produce("a.b", ["collides"])
        n.produce("emptied", ["new"] * 8)
        n.produce("cut", ["new"] * 2)
        done = restore(n, place / "b", "--beside", check=False)
        assert done.returncode == 1 and "Not restored: the topic a_b" in done.stderr, done
        assert "Left as it is: emptied" in done.stderr and "Left as it is: cut" in done.stderr, done.stderr
        assert [n.consume(t) for t in ("emptied", "cut", "wanted")] == [["new"] * 8, ["new"] * 2, ["old"] * 5]
        assert position(n, "g") == 0, "an offset in the old topic was applied to the new one"
        assert metric(n, "writ_restore_open") == 0


def test_an_ordinary_topic_is_not_taken_for_an_object_store(n: node.Node) -> None:
    with Place() as place:
        for topic in "files", "files.objects":
            n.produce(topic, ["old"])
        assert ": 1 topics" in backup(n, place / "one", "--topic", "files").stdout
        backup(n, place / "all")
        delete(n, "files", "files.objects")
        restore(n, place / "all", "--beside", "--topic", "files")
        assert [t["name"] for t in n.http("GET", "/v1/topics")[1]["items"] if t["name"].startswith("files")] == ["files"]


def test_a_deleted_contract_outlives_later_runs() -> None:
    with Place() as place, node.Node() as n, Client(n) as client:
        apply(n, TEAM, WEB, ORDERS)
        n.produce("shop.orders", ["{}", "{}", "bad"])
        client.commit("g", "shop.orders", 0, 2)
        assert metric(n, "writ_backup_age_seconds") == -1
        backup(n, place / "b")
        assert metric(n, "writ_backup_age_seconds") >= 0
        before = n.http("GET", "/v1/catalogue")[1]
        delete(n, "shop.orders")
        run(n, "delete", "producer", "web")
        run(n, "delete", "team", "shop")
        for _ in range(2):
            assert "kept here: shop.orders" in backup(n, place / "b").stderr
        writ("backup", place / "b", "--verify")
        with node.Node() as new:
            assert "are back: shop.orders" in restore(new, place / "b").stderr
            assert (new.consume("shop.orders"), position(new, "g")) == (["{}", "{}"], 2)
        restore(n, place / "b", "--beside")
        after = n.http("GET", "/v1/catalogue")[1]
        assert [d for d in before["documents"] if d["kind"] != "Producer"] == after["documents"]
        assert before["subjects"] == after["subjects"]
        assert (n.consume("shop.orders"), n.consume("shop.orders.quarantine"), position(n, "g")) == (["{}", "{}"], ["bad"], 2)
        backup(n, place / "b")  # the restored topic continues the saved one
        assert not any(t.get("deleted") for t in json_of(place / "b")["topics"])


def test_permissions_return_only_when_asked_for() -> None:
    def returned() -> list[bool]:
        return [n.http("GET", path)[0] == 200 for path in ("/v1/topics/a", "/v1/topics/b", "/v1/grants/former", "/v1/users/eve")]

    with Place() as place, node.Node("--governance", "off") as n:
        apply(n, {"kind": "Grant", "name": "former", "principals": ["eve"], "role": "administrator"})
        run(n, "user", "add", "eve")
        for topic in "ab":
            n.produce(topic, ["one"])
        backup(n, place / "b")
        delete(n, "a", "b")
        run(n, "delete", "grant", "former")
        run(n, "user", "remove", "eve")
        version = n.http("GET", "/v1/catalogue")[1]["version"]
        told = restore(n, place / "b", "--beside", "--with-removed", "--dry-run").stdout
        assert "Would add Grant former" in told and "Would add User eve" in told and "1 records to b" in told, told
        assert n.http("GET", "/v1/catalogue")[1]["version"] == version
        assert "no topic" in restore(n, place / "b", "--beside", "--topic", "c", check=False).stderr
        restore(n, place / "b", "--beside", "--topic", "a")
        assert returned() == [True, False, False, False]
        restore(n, place / "b", "--beside", "--no-permissions")
        assert returned() == [True, True, False, False]
        told = restore(n, place / "b", "--beside", "--with-removed").stderr
        assert returned() == [True] * 4 and ": former." in told and ": eve." in told, told

        apply(n, {"kind": "Team", "name": "shop"})
        apply(n, {"kind": "Producer", "name": "till", "team": "shop", "topics": ["shop.*"], "principals": ["eve"]})
        backup(n, place / "early")
        run(n, "user", "add", "lost")
        backup(n, place / "b")
        with node.Node("--governance", "off") as n:  # it has lost a user, and then removes another
            restore(n, place / "early")
            run(n, "delete", "grant", "former")
            run(n, "delete", "producer", "till")
            run(n, "user", "remove", "eve")
            told = restore(n, place / "b", "--beside").stderr
            assert returned() == [True, True, False, False] and "Left out: User eve" in told, told
            assert [n.http("GET", path)[0] for path in ("/v1/users/lost", "/v1/producers/till")] == [200, 404]
            restore(n, place / "b", "--beside", "--with-removed")
            assert returned() == [True] * 4 and "Left out" not in restore(n, place / "b", "--beside").stderr


def test_a_running_group_gets_its_offsets() -> None:
    with Place() as place, node.Node("--governance", "off", "--set", "group-initial-rebalance-delay=0s") as n:
        for topic in "lost", "other":
            n.produce(topic, ["one", "two"])
        with Client(n) as client:
            client.commit("g", "lost", 0, 1)
        token = run(n, "token", "add", "cron", "--role", "operator").strip()  # the least that a backup needs
        writ("backup", place / "b", env={"WRIT_SERVER": n.me["admin"], "WRIT_TOKEN": token})
        delete(n, "lost")
        with subprocess.Popen(["kcat", "-b", n.kafka, "-G", "g", "other", "-q"], stdout=subprocess.DEVNULL) as member:
            try:
                node.wait(lambda: n.http("GET", "/v1/groups/g")[1]["state"].lower() == "stable")
                restore(n, place / "b", "--beside")
                assert position(n, "g") == 1
            finally:
                member.kill()


def test_an_interrupted_restore_is_seen_and_hides_its_topics(n: node.Node) -> None:
    with Place() as place, Client(n) as client:
        n.produce("hidden", ["one"])
        backup(n, place / "b")
        unit = unit_of(n, "hidden")
        delete(n, "hidden")
        n.http("POST", "/v1/restore", {"backup": json_of(place / "b")["id"], "clients_stay": True})
        assert n.http("POST", "/v1/restore/catalogue", {"units": [unit]})[1]["items"][0]["outcome"] == "added"
        assert "a restore is open" in json.dumps(n.http("GET", "/v1/status")[1]) and metric(n, "writ_restore_open") == 1
        response = client.send(PRODUCE, 3, produce_request(None, "hidden", 0, batch([(None, b"too early")])))
        assert response[-22:-20] == b"\0\6", "a client wrote where the saved records belong"
        restore(n, place / "b", "--beside")
        client.produce("hidden", 0, [(None, b"two")])
        assert n.consume("hidden") == ["one", "two"] and "restore is open" not in json.dumps(n.http("GET", "/v1/status")[1])


def interrupt_restore(n: node.Node, place: Place, topic: str, other: str) -> None:
    """Of the topic, before its record. The other topic is saved and deleted too."""
    n.produce(topic, ["one"])
    unit = unit_of(n, topic)
    n.produce(other, ["two"])
    backup(n, place / "b")
    delete(n, topic, other)
    n.http("POST", "/v1/restore", {"backup": json_of(place / "b")["id"], "clients_stay": True})
    n.http("POST", "/v1/restore/catalogue", {"units": [unit]})


def test_a_run_keeps_the_source_of_an_interrupted_restore(n: node.Node) -> None:
    with Place() as place:
        interrupt_restore(n, place, "awaited", "not-begun")
        for where in "b", "new":
            done = backup(n, place / where, "--forget-deleted", check=False)
            assert done.returncode == 1 and "an open restore has yet to add to awaited" in done.stderr, done
        restore(n, place / "b", "--beside")
        assert n.consume("awaited") == ["one"]
        backup(n, place / "b")


def test_another_topic_does_not_end_an_interrupted_restore(n: node.Node) -> None:
    with Place() as place:
        interrupt_restore(n, place, "begun", "another")
        done = restore(n, place / "b", "--beside", "--topic", "another")
        assert metric(n, "writ_restore_open") == 1 and "--topic begun." in done.stderr, done
        restore(n, place / "b", "--beside", "--topic", "begun")
        assert metric(n, "writ_restore_open") == 0 and n.consume("begun") + n.consume("another") == ["one", "two"]


def test_a_simultaneous_restore_does_not_release_a_topic(n: node.Node) -> None:
    with Place() as place:
        n.produce("held", ["one"])
        unit = unit_of(n, "held")
        n.produce("released", ["two"])
        backup(n, place / "b")
        delete(n, "held", "released")
        # A full pipe stops the run when it reports the topic that it has added.
        reading, writing = os.pipe()
        os.write(writing, bytes(fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ)))
        command = [node.BINARY, "restore", place / "b", "--beside", "--topic", "released", "--data", n.data]
        with subprocess.Popen(command, stderr=writing) as first, open(reading, encoding="utf-8") as errors:
            os.close(writing)
            node.wait(lambda: "released" in n.http("GET", "/v1/restore/catalogue")[1].get("restoring", []))
            n.http("POST", "/v1/restore/catalogue", {"units": [unit]})
            told = errors.read().lstrip("\0")
        assert first.returncode == 0 and metric(n, "writ_restore_open") == 1 and "--topic held." in told, told
        restore(n, place / "b", "--beside", "--topic", "held")
        assert metric(n, "writ_restore_open") == 0 and n.consume("held") + n.consume("released") == ["one", "two"]


def test_giving_up_names_the_unfinished_topics(n: node.Node) -> None:
    with Place() as place:
        interrupt_restore(n, place, "given-up", "untouched")
        done = restore(n, "--give-up")
        assert "may lack saved records and offsets: given-up.\n" in done.stderr and done.stdout == "", done
        assert metric(n, "writ_restore_open") == 0
        assert "no unfinished topics" in restore(n, "--give-up").stderr
        restore(n, place / "b", "--beside")
        assert n.consume("given-up") == ["one"]


def test_patterns_limit_a_restore_and_forget_deleted(n: node.Node) -> None:
    with Place() as place:
        for topic in "kept", "erased":
            n.produce(topic, ["old"])
        backup(n, place / "b")
        n.produce("unsaved", ["new"])
        delete(n, "erased")
        assert "removed from" not in backup(n, place / "b", "--topic", "kept", "--forget-deleted").stderr
        assert "removed from the backup: erased." in backup(n, place / "b", "--topic", "erased", "--forget-deleted").stderr
        delete(n, "kept", "unsaved")
        done = restore(n, place / "b", "--beside", "-t", "kept", "-t", "erased", "-t", "unsaved")
        assert "matches --topic erased" in done.stderr and "start empty: unsaved." in done.stderr, done
        assert n.consume("kept") == ["old"]


def test_a_commit_that_is_not_utf8(n: node.Node) -> None:
    group, commit, offset_fetch = b"\0\4caf\xe9", struct.pack(">q", 1) + b"\0\2\xff\xfe", 9
    with Place() as place, Client(n) as client:
        n.produce("latin", ["one"])
        client.find_coordinator()
        client.call(OFFSET_COMMIT, 2, group + struct.pack(">i", -1) + text("") + struct.pack(">q", -1) + one_partition("latin", 0, commit), -2)
        backup(n, place / "b")
        delete(n, "latin")
        assert "the offsets of 1 groups" in restore(n, place / "b", "--beside").stdout
        assert "the offsets of 0 groups" in restore(n, place / "b", "--beside").stdout
        assert commit in client.call(offset_fetch, 1, group + one_partition("latin", 0), -2)


def test_a_schema_id_keeps_its_meaning() -> None:
    def register(n: node.Node, subject: str, *fields: str) -> int:
        schema = {"type": "record", "name": "R", "fields": [{"name": f, "type": "int", "default": 0} for f in fields]}
        status, body, _ = n.http("POST", f"/subjects/{subject}/versions", {"schema": json.dumps(schema)})
        assert status == 200, body
        return int(body["id"])

    def contract(*fields: str) -> dict[str, Any]:
        return {**ORDERS, "value": {"format": "json", "schema": {"type": "object", "title": " ".join(fields)}}}

    def contract_id(n: node.Node) -> int:
        return int(n.http("GET", "/subjects/shop.orders-value/versions/latest")[1]["id"])

    with Place() as place, node.Node() as old, node.Node() as new:
        register(old, "pay", "amount")
        apply(old, TEAM, contract("first"))
        backup(old, place / "older")
        debit, shared = register(old, "pay", "amount", "debit"), register(old, "pay", "amount", "tax")
        assert register(old, "later", "amount", "tax") == shared
        apply(old, contract("second"))
        backup(old, place / "newer")

        restore(new, place / "older")
        assert register(new, "other", "credit") > contract_id(old)
        done = restore(new, place / "newer", "--beside", check=False)
        assert done.returncode == 1 and "Left out: 3 versions" in done.stderr, done
        assert "tax" in new.http("GET", f"/schemas/ids/{shared}")[1]["schema"]
        assert register(new, "pay", "amount", "debit") == debit
        apply(new, contract("second"))
        assert contract_id(new) == contract_id(old)
        assert "Left out" not in restore(new, place / "newer", "--beside").stderr

        with node.Node() as rebuilt:
            register(rebuilt, "pay", "credit")
            done = restore(rebuilt, place / "older", "--beside", check=False)
            assert done.returncode == 1 and "Left out: 1 subjects" in done.stderr and "These subjects are: pay." in done.stderr, done


@suite("soak")
def test_a_topic_brings_the_subjects_of_its_record_types() -> None:
    from kafka import KafkaProducer
    def register(n: node.Node, name: str, field: str, *references: dict[str, Any]) -> Any:
        schema = {"type": "record", "name": name, "fields": [{"name": "f", "type": field}]}
        return n.http("POST", f"/subjects/{name}/versions", {"schema": json.dumps(schema), "references": references})[1]

    def framed(schema: Any) -> bytes:
        return struct.pack(">bib", 0, schema["id"], 2)

    with Place() as place, node.Node("--governance", "off") as old, node.Node("--governance", "off") as new:
        key, in_header, other, _ = (register(old, name, "int") for name in ("Key", "InHeader", "Other", "Part"))
        value = register(old, "Value", "Part", {"name": "Part", "subject": "Part", "version": 1})
        producer = KafkaProducer(bootstrap_servers=old.kafka, compression_type="gzip")
        producer.send("t", framed(value) + bytes(500), framed(key)).get(60)
        producer.send("t", b"\2", headers=[("__value_schema_id", b"\1" + uuid.UUID(in_header["guid"]).bytes)]).get(60)
        producer.send("u", framed(other)).get(60)
        producer.close()
        backup(old, place / "b")
        restore(new, place / "b", "--beside", "--topic", "t")
        assert new.http("GET", "/subjects")[1] == ["InHeader", "Key", "Part", "Value"]
        assert "Value" in new.http("GET", f"/schemas/ids/{value['id']}")[1]["schema"]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
