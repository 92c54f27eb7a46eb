"""Finding a person's records: writ erase and its dry run, the last search, and writ personal export."""
import contextlib
import json
import struct
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder
from suites import suite
from support.backups import Place, backup, restore
from support.marker_search import files_with
from support.object_stores import DirectoryStore
from support.raw_client import PRODUCE, Client, Transactions, produce_request
from support.teams import accept, admins, apply, pending, send, set_up, team
from support.tier_node import TierCluster, TierNode, chosen_store
from support.users import user, writ_as

import node

CASE_DEFAULTS = suite("gate")
LOSES = ("--accept", "loses-records")
OBJECT = {"format": "json", "schema": {"type": "object", "properties": {"id": {}, "order": {}, "mail": {}, "total": {"minimum": 0}}}}
PERSONAL = {"index": ["/order", "/id"], "personal": {"mode": "label", "fields": ["/mail"], "subject": "/id"}}


@contextlib.contextmanager
def shared() -> Iterator[TierNode]:
    with chosen_store() as store, TierNode(store, "--governance", "on") as n:
        yield n


def batch_of(*records: Any) -> bytes:
    """A record is a value, or a tuple of key, value and headers."""
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 24)
    for i, record in enumerate(records):
        key, value, headers = record if isinstance(record, tuple) else (None, record, {})
        stored = value if value is None or isinstance(value, bytes) else json.dumps(value).encode()
        builder.append(i, int(time.time() * 1000), key and key.encode(), stored, [(k, v.encode()) for k, v in headers.items()])
    return bytes(builder.build())


def write_batch(n: Any, topic: str, batch: bytes, partition: int) -> None:
    with Client(n) as client:
        client.call(PRODUCE, 3, produce_request(None, topic, partition, batch), -22)


def write(n: Any, topic: str, *records: Any, partition: int = 0) -> None:
    write_batch(n, topic, batch_of(*records), partition)


def hand_back(n: Any, topic: str, value: Any, origin: str = "") -> None:
    """As a consumer does. Its first record creates the topic."""
    n.produce(topic, [json.dumps(value)], "-H", "writ-retry-reason=failed", *(("-H", f"writ-retry-origin={origin}") if origin else ()))


def offsets(n: Any, topic: str) -> list[int]:
    return [int(line) for line in n.kcat("-C", "-t", topic, "-e", "-q", "-f", "%o\n").stdout.split()]


def post(n: Any, who: str | None, path: str, **body: Any) -> tuple[int, Any]:
    for _ in range(200):
        status, response = send(n, who, "POST", path, body)
        if status != 202:
            return status, response
        body["search"] = response["search"]
    raise AssertionError(response)


def preview(n: Any, *words: str) -> dict[str, str]:
    """The offsets in each partition, and the reason of each gap."""
    told = json.loads(n.command("erase", *words, "--dry-run", "-o", "json").stdout)
    return {**{f"{p['topic']}/{p['partition']}": p["offsets"] for p in told["partitions"]},
            **{f"{g['topic']}: {g['reason']}": g["offsets"] for g in told["not_covered"]}}


def erase(n: Any, subject: str, topic: str, *more: str) -> Any:
    done = n.command("erase", "--subject", subject, "--topic", topic, "--reference", "DSR-1", *LOSES, "-o", "json", *more)
    return json.loads(done.stdout)


def exported(done: "subprocess.CompletedProcess[str]") -> list[Any]:
    return [json.loads(line) for line in done.stdout.splitlines()]


def test_subject_with_a_json_name(n: TierNode) -> None:
    value = {"format": "protobuf", "schema": 'syntax = "proto3"; message M { string user_id = 1 [json_name = "uid"]; repeated M more = 2; }'}
    for subject, is_rejected in ("/user_id", True), ("/more/*/user_id", True), ("/uid", False):
        topic = {"kind": "Topic", "name": "shop.named", "team": "named", "value": value, "index": [subject],
                 "personal": {"mode": "label", "subject": subject}}
        plan = send(n, None, "POST", "/v1/plan", {"documents": [{"kind": "Team", "name": "named"}, topic]})[1]
        assert ["json_name, uid" in item["detail"] for item in plan["violations"]] == [True] * is_rejected, plan


def test_only_the_subject_matches(n: TierNode) -> None:
    uuid = "0F8FAD5B-D9CB-469F-A165-70867728950E"
    n.make_topic("shop.a", 2, value=OBJECT, **PERSONAL)
    n.make_topic("shop.unmarked", value=OBJECT, index=["/id"])
    write(n, "shop.unmarked", {"id": 42})
    write(n, "shop.a", {"id": 42}, {"id": 7, "order": 42}, {"id": "42"}, b'{"id": 42.0}', {"id": "042"}, {"id": 420},
          (None, {"id": 8}, {"correlation-id": "42"}), {"id": uuid})
    with Client(n) as client:
        for name, ends in ("aborted", False), ("committed", True), ("open", None):
            transactions = Transactions(client, name)
            transactions.produce("shop.a", b'{"id": 42}', 1)
            if ends is not None:
                transactions.end(ends)
                node.wait(lambda name=name: name in n.command("personal", "export", "--subject", "42", "--topic", "shop.a").stdout)
        for _ in "scanned", "indexed":
            assert preview(n, "--subject", "42", "--topic", "shop.a") == {"shop.a/0": "0,2-3", "shop.a/1": "0,2,4"}
            assert preview(n, "--subject", uuid.lower(), "--topic", "shop.a") == {"shop.a/0": "7"}
            node.wait(lambda: len(list(Path(n.data).glob("ids/*/*.ids"))) >= 3 and n.metric("writ_index_backlog_bytes") == 0)
        lines = exported(n.command("personal", "export", "--subject", "-", "--topic", "shop.a", stdin="\ufeff42\r\n"))
        assert [(r["offset"], r["value"]["id"], r.get("transaction")) for r in lines] == [
            (0, 42, None), (2, "42", None), (3, 42, None), (0, 42, "aborted"), (2, 42, "committed"), (4, 42, "open")]
        transactions.end()
    assert "personal.subject" in n.command("erase", "--subject", "42", "--topic", "shop.unmarked", "--dry-run", code=1).stderr
    assert "6 records" in n.command("erase", "--subject", "42", "--topic", "shop.a", "--reference", "x", code=1).stderr
    report = erase(n, "42", "shop.a")
    assert (report["state"], report["records"]) == ("done", 6), report
    assert offsets(n, "shop.a") == [1, 4, 5, 6, 7] and offsets(n, "shop.unmarked") == [0]
    assert (erase(n, "42", "shop.a")["id"], preview(n, "--subject", "42", "--topic", "shop.a")) == (report["id"] + 1, {})


def test_a_binary_uuid(n: TierNode) -> None:
    ours, other = (bytes.fromhex(f"123e4567e89b12d3a45642661417400{i}") for i in "01")
    fields = [{"name": "id", "type": {"type": "fixed", "name": "Id", "size": 16}}, {"name": "mail", "type": "string"}]
    marked = {**PERSONAL, "index": ["/id"]}
    n.make_topic("shop.fixed", value={"format": "avro", "schema": {"type": "record", "name": "P", "fields": fields}}, **marked)
    write(n, "shop.fixed", other + b"\x02a", ours + b"\x02b")
    n.make_topic("shop.bytes", value={"format": "protobuf", "schema": 'syntax = "proto3"; message P { bytes id = 1; string mail = 2; }'},
                 **marked)
    write(n, "shop.bytes", b"\x0a\x10" + ours, b"\x0a\x10" + other)
    uuid = "123E4567-e89b-12d3-a456-426614174000"
    assert preview(n, "--subject", uuid, "--topic", "shop.fixed", "--topic", "shop.bytes") == {"shop.fixed/0": "1", "shop.bytes/0": "0"}
    assert preview(n, "--subject", "Ej5FZ+ibEtOkVkJmFBdAAA==", "--topic", "shop.bytes") == {"shop.bytes/0": "0"}
    traced = n.command("trace", uuid).stdout
    assert "shop.fixed" in traced and "shop.bytes" in traced, traced
    assert erase(n, uuid, "shop.bytes")["records"] == 1 and offsets(n, "shop.bytes") == [1]

    fields = [{"name": "id", "type": ["string", "bytes", {"type": "array", "items": "bytes"}]}, fields[1]]
    n.make_topic("shop.union", value={"format": "avro", "schema": {"type": "record", "name": "P", "fields": fields}}, **marked)
    texts = b"Ej5FZ+ibEtOkVkJmFBdAAA==", ours.decode("latin-1").encode()
    write(n, "shop.union", *(bytes([0, 2 * len(text)]) + text + b"\0" for text in texts), b"\x02\x20" + ours + b"\0")
    assert preview(n, "--subject", uuid, "--topic", "shop.union") == {"shop.union/0": "2"}
    thousand = b"\x04\xd0\x0f" + (b"\x20" + other) * 999 + b"\x20" + ours + b"\0\0"
    write(n, "shop.union", thousand)
    told = json.loads(n.command("trace", uuid, "-o", "json").stdout)
    assert ([i["offset"] for i in told["items"] if i["topic"] == "shop.union"], told["not_covered"]) == ([2, 3], []), told


def test_keys_headers_and_older_schemas(n: TierNode) -> None:
    def avro(*fields: dict[str, Any]) -> dict[str, Any]:
        return {"format": "avro", "schema": {"type": "record", "name": "P", "fields": list(fields)}}

    n.make_topic("shop.key", index=["key"], personal={"mode": "label", "fields": ["key"], "subject": "key"})
    with Client(n) as client:
        client.produce("shop.key", 0, [(b"43", b"a"), (struct.pack(">q", 43), b"b"), (b"44", b"43"), (b"43", b"c")])
    header = "header:correlation-id"
    n.make_topic("shop.header", index=[header], personal={"mode": "label", "fields": [header], "subject": header})
    write(n, "shop.header", (None, b"a", {"x-request-id": "43"}), (None, b"b", {"Correlation-Id": "43"}))
    first = [{"name": "id", "type": "long"}, {"name": "mail", "type": "string"}]
    marked = {**PERSONAL, "index": ["/id"]}
    n.make_topic("shop.avro", value=avro(*first) | {"compatibility": "NONE"}, **marked)
    write(n, "shop.avro", b"\x56\x02a", b"\x58\x02b")
    node.wait(lambda: "shop.avro-value" in n.http("GET", "/subjects")[1])  # a new cluster starts its registry a moment later
    n.make_topic("shop.avro", value=avro({"name": "town", "type": "string", "default": ""}, *first) | {"compatibility": "NONE"}, **marked)
    write(n, "shop.avro", b"\x04xy\x56\x02c", b"\x04xy\x58\x02d")
    topics = ("--topic", "shop.key", "--topic", "shop.header", "--topic", "shop.avro")
    wanted = {"shop.key/0": "0-1,3", "shop.header/0": "1", "shop.avro/0": "0,2"}
    assert (found := preview(n, "--subject", "43", *topics)) == wanted, found
    apply(n, None, {"kind": "Policy", "name": "kept", "prefix": "shop.avro", "deletion": {"grace": "1h"}})
    n.command("delete", "topic", "shop.avro", *LOSES)
    assert (found := preview(n, "--subject", "43", *topics)) == wanted, found
    lines = exported(n.command("personal", "export", "--subject", "43", "--topic", "shop.avro"))
    assert [(r["topic_deleted"], r["value"]["mail"]) for r in lines] == [(True, "a"), (True, "c")]


def test_a_renamed_subject(n: TierNode) -> None:
    """The old item counts only in records that lack the new one, also in a backup whose contract had no subject."""
    def contract(*index: str, **personal: Any) -> dict[str, Any]:
        return {"kind": "Topic", "name": "shop.renamed", "team": "shop", "partitions": 1, "index": index,
                "value": {"format": "json", "schema": {"type": "object"}}, "personal": {"mode": "label", **personal}}

    with Place() as place:
        n.make_topic("shop.renamed", value=contract()["value"])
        write(n, "shop.renamed", {"id": 44, "mail": "only@backup"})
        backup(n, place / "old", "--topic", "shop.renamed")
        n.command("topic", "cut", "shop.renamed", "--partition", "0", "--before", "1", *LOSES)
        apply(n, None, contract("/id", subject="/id"))
        write(n, "shop.renamed", {"id": 44})
        for forgetful in contract("/customer", subject="/customer"), contract("/id"):
            assert "loses-subject" in n.command("apply", "-f", "-", stdin=json.dumps(forgetful), code=1).stderr
        renamed = {"subject": "/customer", "former_subjects": ["/id"]}
        assert "add /id to index" in n.command("apply", "-f", "-", stdin=json.dumps(contract("/customer", **renamed)), code=1).stderr
        apply(n, None, contract("/customer", "/id", **renamed))
        write(n, "shop.renamed", {"customer": 44}, {"customer": 45, "id": 44})
        assert erase(n, "44", "shop.renamed")["records"] == 2 and offsets(n, "shop.renamed") == [3]
        Path(place / "list.json").write_text(n.command("erase", "export").stdout)
        assert files_with("only@backup", place / "old")
        n.command("backup", place / "old", "--erasures", place / "list.json")
        assert not files_with("only@backup", place / "old")


def test_a_topic_without_a_subject_is_named(n: TierNode) -> None:
    n.make_topic("shop.searchable", value=OBJECT, **PERSONAL)
    n.make_topic("shop.anonymous", value=OBJECT, personal={"mode": "label", "fields": ["/mail"]})
    words = ("--subject", "46", "--topic", "shop.searchable")
    assert "shop.anonymous" in n.command("erase", *words, "--dry-run").stdout
    assert "shop.anonymous" in n.command("personal", "export", *words).stderr
    reach = {item["code"]: item["detail"] for item in erase(n, "46", "shop.searchable")["out_of_reach"]}
    assert "shop.anonymous" in reach["no-subject"] and "shop.searchable" not in reach["no-subject"], reach


def test_a_redriven_record_leaves_its_quarantine(n: TierNode) -> None:
    n.make_topic("shop.redriven", value=OBJECT, mode="quarantine")
    write(n, "shop.redriven", {"total": -1, "mail": "was@quarantined"}, b"not JSON")
    n.make_topic("shop.redriven", value={"format": "json", "schema": {"type": "object"}}, mode="quarantine")
    n.command("redrive", "shop.redriven", code=1)
    n.command("erase", "shop.redriven", "--partition", "0", "--offsets", str(offsets(n, "shop.redriven")[0]), *LOSES)
    assert not files_with("was@quarantined", n.data) and len(offsets(n, "shop.redriven.quarantine")) == 1


def test_earlier_records_of_a_compacted_key(n: TierNode) -> None:
    n.make_topic("shop.keyed", value=OBJECT, retention={"cleanup": "compact"}, **PERSONAL)
    write(n, "shop.keyed", ("a", {}, {}), ("b", {"id": "other"}, {}), ("k", {"id": "other"}, {}), ("a", {"id": "c-1"}, {}),
          ("a", {"id": "next"}, {}), ("b", {"id": "other"}, {}))
    with Client(n) as client:
        transactions = Transactions(client, "keyed")
        transactions.produce("shop.keyed", b'{"id": "c-1"}')  # with the key k
        transactions.end(False)
    node.wait(lambda: preview(n, "--subject", "c-1", "--topic", "shop.keyed") == {"shop.keyed/0": "0,3,6"})
    assert preview(n, "shop.keyed", "--partition", "0", "--offsets", "5") == {"shop.keyed/0": "1,5"}
    assert [r["offset"] for r in exported(n.command("personal", "export", "--subject", "c-1", "--topic", "shop.keyed"))] == [3, 6]


def test_an_open_transaction_in_a_compacted_topic(n: TierNode) -> None:
    """The key's earlier value goes only if the transaction commits."""
    n.make_topic("shop.open", 2, value=OBJECT, key={"partitioner": "any"}, retention={"cleanup": "compact"}, **PERSONAL)
    with Client(n) as client:
        transactions = [Transactions(client, f"open-{partition}") for partition in (0, 1)]
        for partition, transaction in enumerate(transactions):
            write(n, "shop.open", ("k", {"id": f"other-{partition}"}, {}), partition=partition)
            transaction.produce("shop.open", b'{"id": "c-7"}', partition)
        assert "transaction is open" in n.command("erase", "shop.open", "--partition", "0", "--offsets", "1", *LOSES, code=1).stderr
        number = str(erase(n, "c-7", "shop.open", "--no-wait")["id"])
        transactions[0].end(False)
        transactions[1].end(True)
    n.command("erase", "status", number, "--wait")
    assert (left := n.consume("shop.open")) == ['{"id": "other-0"}'], left
    assert not files_with('"c-7"', n.data) and not files_with("other-1", n.data)


def test_offsets_and_their_copies(n: TierNode) -> None:
    n.make_topic("shop.b", value=OBJECT, retry=["100ms"])
    write(n, "shop.b", *({"n": i} for i in range(600)))
    retry, dead = "shop.b.retry-1.g", "shop.b.dead.g"
    for topic, number, origin in (retry, 17, "shop.b/0/17"), (retry, 18, "shop.b/0/18"), (dead, 541, ""), (dead, 543, ""):
        hand_back(n, topic, {"n": number}, origin)
    words = ("shop.b", "--partition", "0", "--offsets")
    for _ in "scanned", "indexed":
        assert preview(n, *words, "540-542,17") == {"shop.b/0": "17,540-542", f"{retry}/0": "0", f"{dead}/0": "0"}
        node.wait(lambda: n.metric("writ_index_backlog_bytes") == 0)
    n.command("erase", *words, "17,540-542", *LOSES)
    assert (len(offsets(n, "shop.b")), offsets(n, retry), offsets(n, dead)) == (596, [1], [1])
    for wrong, why in ("16,17", "no record at 17"), ("599-600", "no offset 600"), ("3-2", "such as"), ("1,", "such as"):
        assert why in n.command("erase", *words, wrong, *LOSES, code=1).stderr
    assert "partitions 0 to 0" in n.command("erase", "shop.b", "--partition", "1", "--offsets", "1", *LOSES, code=1).stderr
    n.command("erase", "shop.b", "--subject", "x", *LOSES, code=2)
    assert len(offsets(n, "shop.b")) == 596


def test_offsets_that_were_cut(n: TierNode) -> None:
    dead, records = "shop.leak.dead.g", [{"mail": "cut-secret"}, {"mail": "only-cut"}, {"n": 2}]
    n.make_topic("shop.leak", value=OBJECT, retry=["100ms"])
    write(n, "shop.leak", *records)
    for offset, record in enumerate(records):
        hand_back(n, dead, record, f"shop.leak/0/{offset}")
    with Place() as place:
        save = (place / "b", "--topic", "shop.leak", "--topic", dead)
        backup(n, *save)
        n.command("topic", "cut", "shop.leak", "--partition", "0", "--before", "2", *LOSES)
        backup(n, *save)
        words = ("shop.leak", "--partition", "0", "--offsets")
        assert preview(n, *words, "2") == {"shop.leak/0": "2", f"{dead}/0": "2"}
        assert "were cut or have expired" in n.command("erase", *words, "0-2", *LOSES, code=1).stderr
        assert files_with("cut-secret", n.data) and len(files_with("cut-secret", place / "b")) >= 2
        report = json.loads(n.command("erase", *words, "0", *LOSES, "--accept", "incomplete", "-o", "json").stdout)
        assert [g["reason"] for g in report["not_covered"]] == ["deleted"], report
        assert not files_with("cut-secret", n.data) and (offsets(n, "shop.leak"), offsets(n, dead)) == ([2], [1, 2])
        backup(n, *save)
        assert not files_with("cut-secret", place / "b") and len(files_with("only-cut", place / "b")) >= 2
        n.command("erase", "give-up", place / "b")


def test_copies_of_an_offset_that_was_used_again(n: TierNode) -> None:
    """A backup has dead letters of records that it lacks, so others get their offset after a restore."""
    dead, masked = "shop.reused.dead.g", ("-H", "writ-masked=shop.reused", "-H", "writ-retry-reason=failed")
    n.make_topic("shop.reused", value=OBJECT, retry=["100ms"], **PERSONAL)
    hand_back(n, dead, {"id": "other"}, "shop.reused/0/0")
    hand_back(n, dead, {}, "shop.reused/0/0")
    with Place() as place, TierNode(None, "--governance", "on") as new:
        backup(n, place / "b", "--topic", "shop.reused", "--topic", dead)
        restore(new, place / "b")
        write(new, "shop.reused", {"id": "c-6"})
        hand_back(new, dead, {"id": "other"}, "shop.reused/0/0")
        hand_back(new, dead, {}, "shop.reused/0/0")
        new.produce(dead, ['{"id": "***"}'], *masked, "-H", "writ-retry-origin=shop.reused/0/0")
        found = preview(new, "shop.reused", "--partition", "0", "--offsets", "0")
        assert found == {"shop.reused/0": "0", f"{dead}/0": "2-4"}, found
        assert erase(new, "c-6", "shop.reused")["records"] == 3 and offsets(new, dead) == [0, 1, 2]


def test_undecodable_records_are_listed(n: TierNode) -> None:
    n.make_topic("shop.c", value=OBJECT, mode="quarantine", **PERSONAL)
    for value in {"id": "c-2"}, {"id": "c-2", "total": -1}, b'{"id": "c-2', {"id": "other", "total": -1}:
        n.produce("shop.c", [value.decode() if isinstance(value, bytes) else json.dumps(value)])
    wanted = {"shop.c/0": "0", "shop.c.quarantine/0": "0", "shop.c.quarantine: undecodable": "1"}
    node.wait(lambda: offsets(n, "shop.c.quarantine") == [0, 1, 2])
    assert preview(n, "--subject", "c-2", "--topic", "shop.c") == wanted
    done = n.command("personal", "export", "--subject", "c-2", "--topic", "shop.c", code=1)
    assert len(exported(done)) == 2 and "shop.c.quarantine partition 0" in done.stderr, done.stderr
    done = n.command("erase", "--subject", "c-2", "--topic", "shop.c", "--reference", "x", *LOSES, code=1)
    assert "--accept incomplete" in done.stderr and "offsets 1" in done.stderr, done.stderr
    report = erase(n, "c-2", "shop.c", "--accept", "incomplete")
    assert [(g["reason"], g["records"]) for g in report["not_covered"]] == [("undecodable", 1)], report
    assert offsets(n, "shop.c.quarantine") == [1, 2]


def test_erased_records_are_not_counted(n: TierNode) -> None:
    def counts() -> list[str]:
        return sorted(line.split()[-1] for line in n.http("GET", "/metrics")[1].splitlines()
                      if line.startswith(('writ_quarantine_records{topic="shop.counted"', 'writ_retry_dead_records{topic="shop.counted"')))

    def in_status() -> list[int]:
        return [q["records"] for q in n.http("GET", "/v1/status")[1]["quarantines"] if q["topic"] == "shop.counted.quarantine"]

    n.make_topic("shop.counted", value=OBJECT, mode="quarantine", retry=["1h"], **PERSONAL)
    for person in "n-1", "n-2", "n-1":
        write(n, "shop.counted", {"id": person, "total": -1})
        hand_back(n, "shop.counted.dead.g", {"id": person})
    node.wait(lambda: counts() == ["3", "3"], seen=counts)
    erase(n, "n-1", "shop.counted")
    node.wait(lambda: counts() == ["1", "1"], seen=counts)
    node.wait(lambda: in_status() == [1], seen=in_status)
    erase(n, "n-2", "shop.counted")
    node.wait(lambda: counts() == ["0", "0"], seen=counts)
    node.wait(lambda: not in_status(), seen=in_status)


def test_the_tier_and_pages(n: TierNode) -> None:
    n.make_tiered("shop.d", 2, value=OBJECT, **PERSONAL)
    for _ in range(4):
        for partition in 0, 1:
            write(n, "shop.d", {"id": "c-3", "mail": "x" * 400000}, {"id": "other"}, partition=partition)
    n.drain("shop.d")
    write(n, "shop.d", {"id": "c-3"})
    assert preview(n, "--subject", "c-3", "--topic", "shop.d") == {"shop.d/0": "0,2,4,6,8", "shop.d/1": "0,2,4,6"}
    assert preview(n, "shop.d", "--partition", "1", "--offsets", "3-4") == {"shop.d/1": "3-4"}
    assert post(n, None, "/v1/personal/export", subject="c-3", topics=["shop.d"])[1]["next"]
    lines = exported(n.command("personal", "export", "--subject", "c-3", "--topic", "shop.d"))
    assert [(r["partition"], r["offset"]) for r in lines] == [(0, i) for i in range(0, 9, 2)] + [(1, i) for i in range(0, 7, 2)]


def test_long_more_ranges_than_a_step_holds(n: TierNode) -> None:
    n.make_topic("shop.many", 2, value=OBJECT, **PERSONAL)
    batch = batch_of(*({"id": "c-5" if i % 2 else "other"} for i in range(20000)))
    for partition in (0, 1) * 6:
        write_batch(n, "shop.many", batch, partition)
    assert len(n.command("personal", "export", "--subject", "c-5", "--topic", "shop.many").stdout.splitlines()) == 120000
    assert erase(n, "c-5", "shop.many")["records"] == 120000
    assert sorted(offsets(n, "shop.many")) == sorted(2 * list(range(0, 120000, 2)))


def second_of_three_objects(n: TierNode, topic: str) -> tuple[Path, bytes]:
    """Writes them, each with a record of c-8 and another one."""
    for i in range(3):
        write(n, topic, {"id": "c-8", "mail": f"secret-{i}"}, {"id": "other"})
        n.drain(topic)
    path = n.store.path / sorted(n.files(n.prefix(topic) + "0/data/"))[1]
    return path, path.read_bytes()


@suite("soak")
def test_long_a_lost_object_returns_after_an_erasure() -> None:
    with DirectoryStore() as store, TierNode(store, "--governance", "on") as n:
        n.make_tiered("shop.a", value=OBJECT, **PERSONAL)
        path, kept = second_of_three_objects(n, "shop.a")
        path.unlink()
        n.call("term", "1")
        n.start()
        n.command("scrub", "--tier", code=1)
        report = erase(n, "c-8", "shop.a", "--accept", "incomplete")
        assert (report["state"], report["records"]) == ("done", 2), report
        path.write_bytes(kept)
        n.command("scrub", "--tier", code=None)
        node.wait(lambda: n.http("GET", "/v1/erasures/1")[1]["records"] == 3, 120)
        assert offsets(n, "shop.a") == [1, 3, 5]
        n.command("erase", "status", "1", "--wait")
        assert not files_with("secret-1", store.path)


@suite("soak")
def test_long_offsets_that_were_lost_or_skipped() -> None:
    with DirectoryStore() as store, TierNode(store, "--governance", "on") as n, Place() as place:
        n.make_tiered("shop.a", value=OBJECT, **PERSONAL)
        path, _ = second_of_three_objects(n, "shop.a")
        backup(n, place / "b")
        path.unlink()
        n.call("term", "1")
        n.start()
        n.command("scrub", "--tier", code=1)
        words = ("shop.a", "--partition", "0", "--offsets")
        found = preview(n, *words, "1-2", "--accept", "incomplete")
        assert found == {"shop.a/0": "1,2", "shop.a: tier-store": None}, found
        n.command("topic", "skip", "shop.a", "0", *LOSES)
        assert "was skipped" in n.command("erase", *words, "2", *LOSES, code=1).stderr
        report = json.loads(n.command("erase", *words, "2", *LOSES, "--accept", "incomplete", "-o", "json").stdout)
        assert (report["state"], [g["reason"] for g in report["not_covered"]]) == ("awaiting-backups", ["skipped"]), report
        backup(n, place / "b")
        assert not files_with("secret-1", place / "b")
        n.command("delete", "topic", "shop.a", "--now", *LOSES)
        restore(n, place / "b", "--beside", "--topic", "shop.a")
        assert offsets(n, "shop.a") == [0, 1, 3, 4, 5]


def test_permissions_approval_and_the_last_search() -> None:
    person, mail = "c-40417-x", "ada@example.org"
    masked = {"value": OBJECT, "index": ["/id"], "personal": {"mode": "mask", "fields": ["/id", "/mail"], "subject": "/id"}}
    with TierNode(None, "--governance", "on") as n:
        set_up(n, "ada sam sue eve dora", admins("ada"), team("shop", "sam", "sue"), team("hr"),
               {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
               {"kind": "Policy", "name": "two", "prefix": "shop.", "deletion": {"approval": True}},
               {"kind": "Grant", "name": "all", "principals": ["anonymous", "eve", "dora"], "role": "consumer", "topics": ["shop.*"], "groups": ["g"]},
               {"kind": "Grant", "name": "cleared", "principals": ["anonymous", "dora"], "topics": ["shop.*"], "personal": True})
        apply(n, None, {"kind": "Topic", "name": "shop.a", "team": "shop", "retry": ["100ms"], **masked},
              {"kind": "Topic", "name": "hr.people", "team": "hr", **masked})
        retry = "shop.a.retry-1.g"
        write(n, "shop.a", {"id": person, "mail": mail}, {"id": "other"})
        hand_back(n, retry, {}, "shop.a/0/0")  # as an uncleared consumer has read it

        for who, path in ("eve", "/v1/erasures"), ("eve", "/v1/personal/export"), ("sam", "/v1/personal/export"), ("ada", "/v1/personal/export"):
            assert post(n, who, path, subject=person, **({"dry_run": True} if "erasures" in path else {}))[0] == 403
        assert post(n, "eve", "/v1/erasures", topic="shop.a", partition=0, offsets="0", dry_run=True)[0] == 403
        done = writ_as(n, user("dora"), "personal", "export", "--subject", person)
        assert done.returncode == 1 and [r["value"]["mail"] for r in exported(done)] == [mail] and "other topics" in done.stderr, done
        token = send(n, "dora", "POST", "/v1/personal/export", {"subject": "other"})[1]["search"]
        assert send(n, "dora", "POST", "/v1/personal/export", {"subject": person, "search": token})[1]["code"] == "search.invalid"
        told = post(n, "sam", "/v1/erasures", subject=person, dry_run=True)[1]
        assert (told["records"], told["needs_approval"], [(g["topic"], g["reason"]) for g in told["not_covered"]]) == (2, True, [("*", "permission")]), told
        request = {"subject": person, "reference": "DSR-17", "accept": ["loses-records"]}
        assert post(n, "sam", "/v1/erasures", **request)[1]["code"] == "incomplete"
        assert post(n, "sam", "/v1/erasures", **{**request, "reference": f"for {person.upper()}"})[1]["code"] == "erasure.reveals-subject"
        assert n.http("POST", "/v1/erasures", request, headers={"X-Writ-Reason": f"{person} asked"})[1]["code"] == "erasure.reveals-subject"
        change = pending(post(n, "sam", "/v1/erasures", **request, topics=["shop.a"]))

        write(n, "shop.a", {"id": person, "mail": mail})
        hand_back(n, retry, {"id": person, "mail": mail}, "shop.a/0/0")
        hand_back(n, retry, {"id": "other"}, "shop.a/0/1")
        shown = json.dumps(send(n, "sue", "GET", f"/v1/changes/{change}")[1])
        assert "DSR-17" in shown and person not in shown and offsets(n, "shop.a") == [0, 1, 2]
        assert accept(n, "sam", change) != "done" and accept(n, "sue", change) == "done"
        report = json.loads(n.command("erase", "status", "1", "--wait", "-o", "json").stdout)
        assert (report["records"], report["requester"], report["approver"]) == (4, "sam", "sue"), report
        assert (offsets(n, "shop.a"), offsets(n, retry)) == ([1], [2])
        actions = [(e["action"], e["principal"]) for e in n.http("GET", "/v1/audit?limit=1000")[1]["items"]]
        assert ("personal.exported", "dora") in actions and ("personal.searched", "sam") in actions, actions
        assert files_with(person, n.base) == []

        change = pending(post(n, "ada", "/v1/erasures", **request))
        apply(n, None, {"kind": "Topic", "name": "hr.later", "team": "hr", **masked})
        assert accept(n, "sue", change) == "done"
        reach = [{item["code"]: item["detail"] for item in n.http("GET", f"/v1/erasures/{i}")[1]["out_of_reach"]} for i in (1, 2)]
        assert "not-searched" not in reach[0] and reach[1]["not-searched"].endswith(": hr.later"), reach

        kinds = {"mode": "mask", "show": [], "subjects": {"/id": "customer"}}
        apply(n, None, {"kind": "Topic", "name": "shop.b", "team": "shop", "value": OBJECT, "personal": kinds})
        write(n, "shop.b", {"ID": person})
        for who, shown_offsets in ("sam", None), (None, "0"):
            gap, = post(n, who, "/v1/erasures", subject=person, topics=["shop.b"], dry_run=True)[1]["not_covered"]
            assert (gap["records"], gap["offsets"]) == (1, shown_offsets), gap


def test_a_node_is_down_and_the_controller_changes() -> None:
    """The erasure cannot end while a node is down. What the person writes meanwhile stays, but late copies go."""
    with TierCluster(None, "--governance", "on") as c:
        c.make_topic("shop.a", value=OBJECT, retry=["100ms"], **PERSONAL)
        c.make_topic("shop.single", 3, replicas=1, value=OBJECT, **PERSONAL)
        c.produce("shop.a", [json.dumps({"id": who}) for who in ("c-4", "other")])
        retry = "shop.a.retry-1.g"
        hand_back(c, retry, {"id": "other"}, "shop.a/0/1")
        absent = c.http("GET", "/v1/cluster")[1]["controller"]
        c.call("kill", str(absent))
        words = ("erase", "--subject", "c-4", "--reference", "DSR-2", *LOSES, "--no-wait")
        node.wait(lambda: "shop.single partition" in c.command(*words, code=None).stderr)
        assert preview(c, "--subject", "c-4") == {"shop.a/0": "0", "shop.single: unavailable": None}
        c.command(*words, "--topic", "shop.a")
        c.produce("shop.a", [json.dumps({"id": "c-4"})])
        for origin in 0, 2:
            hand_back(c, retry, {"id": "c-4"}, f"shop.a/0/{origin}")
        assert offsets(c, "shop.a") == [1, 2] and c.http("GET", "/v1/erasures/1")[1]["state"] == "removing"
        second = c.http("GET", "/v1/cluster")[1]["controller"]
        c.call("start", str(absent), "--wait")
        c.call("kill", str(second))
        c.call("start", str(second), "--wait")
        c.command("erase", "status", "1", "--wait")
        for at in 1, 2, 3:
            assert [r["offset"] for r in exported(c.writ("personal", "export", "--subject", "c-4", at=at))] == [2, 2]
        assert (offsets(c, "shop.a"), offsets(c, retry)) == ([1, 2], [0, 2])


@suite("soak")
def test_long_a_longer_log_returns() -> None:
    """Only the dead leader has the record of c-5. All nodes have restarted, so it takes over when it returns."""
    with TierCluster(None, "--governance", "on") as c:
        c.make_topic("shop.a", value=OBJECT, **PERSONAL)
        c.produce("shop.a", [json.dumps({"id": "other"})])
        leader = c.leaders("shop.a")[0]
        others = [str(i) for i in (1, 2, 3) if i != leader]
        address = c.node(leader)["kafka"]
        c.call("stop", *others)
        with subprocess.Popen(["kcat", "-P", "-b", address, "-t", "shop.a"], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as p:
            try:
                assert p.stdin
                p.stdin.write(json.dumps({"id": "c-5", "mail": "never-acknowledged"}) + "\n")
                p.stdin.close()
                node.wait(lambda: any("journal" in str(path) for path in files_with("never-acknowledged", c.base)))
            finally:
                p.kill()
        c.call("kill", "all")
        c.call("start", *others)
        words = ("erase", "--subject", "c-5", "--reference", "DSR-3", *LOSES, "--no-wait")
        node.wait(lambda: c.call("status") and all(c.node(int(i))["state"] == "up" for i in others), 120)
        node.wait(lambda: c.leaders("shop.a")[0] not in (-1, leader))
        node.wait(lambda: c.command(*words, code=None).returncode == 0)
        c.call("start", str(leader), "--wait")
        c.command("erase", "status", "1", "--wait")
        assert offsets(c, "shop.a") == [0] and not files_with("never-acknowledged", c.base)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
