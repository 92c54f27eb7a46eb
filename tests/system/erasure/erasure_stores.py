"""Erasures in the tier, the attachments, the ledger and the index of IDs."""
import hashlib
import json
import sqlite3
import sys
from contextlib import closing
from pathlib import Path
from typing import Any

from gateway.objects import CHUNK, content, exists, put, send
from monitoring.tracing import trace
from suites import suite
from support.backups import Place, backup, restore
from support.backups import writ as run
from support.command_line import apply, writ
from support.events_worker import report, take, take_exactly
from support.marker_search import files_with
from support.object_stores import DirectoryStore, SmallStore
from support.small_s3 import RejectionError
from support.tier_node import STAYS, TierCluster, TierNode

from node import main, wait

CASE_DEFAULTS = suite("gate")
FIELDS = {"id": {"type": "string"}, "email": {"type": "string"}, "n": {"type": "integer"}}
JSON = {"format": "json", "schema": {"type": "object", "properties": FIELDS}}
PERSONAL = {"value": JSON, "index": ["/id"], "personal": {"mode": "label", "fields": ["/email"], "subject": "/id"}}
ATTACHMENTS = {"max_size": "4MiB", "unused": "1d"}
TIER_SOON = ("--set", "tier-upload-after=1s")


def record(person: str, **more: Any) -> str:
    return json.dumps({"id": person, "email": f"mail-of-{person}", **more})


def erasures(n: Any) -> list[dict[str, Any]]:
    return list(n.http("GET", "/v1/erasures")[1]["items"])


def begin(n: Any, *what: str) -> None:
    writ(n, "erase", *what, "--reference", "DSR-1", "--accept", "loses-records", "--no-wait")


def await_done(n: Any) -> None:
    wait(lambda: {e["state"] in ("awaiting-backups", "done") for e in erasures(n)} == {True}, 180, lambda: erasures(n))


def erase(n: Any, *what: str) -> None:
    begin(n, *what)
    await_done(n)


def people(n: Any, topic: str) -> list[str]:
    return [json.loads(line)["id"] for line in n.consume(topic)]


def ledger(n: Any, sql: str) -> list[Any]:
    with closing(sqlite3.connect(f"file:{n.data}/ledger.db?mode=ro", uri=True)) as db:
        return [row[0] for row in db.execute(sql)]


def test_tier() -> None:
    with DirectoryStore() as store, TierNode(store, *TIER_SOON) as n:
        n.make_tiered("shop.t", **PERSONAL)
        for codec, batch in (("none", ["ada", "bob"]), ("gzip", ["cyd"]), ("zstd", ["bob", "ada", "dan"])):
            n.produce("shop.t", [record(person, pad="x" * 300) for person in batch], "-z", codec)
            n.drain("shop.t")
        n.cut("shop.t", 1)  # no search finds this record of ada
        before = {name for name in n.files() if "/data/" in name}
        assert len(files_with("mail-of-ada", store.path)) == 2

        erase(n, "--subject", "ada")
        assert not files_with("mail-of-ada", store.path, n.base)
        assert len(before - n.files()) == 2 and people(n, "shop.t") == ["bob", "cyd", "bob", "dan"]
        wait(lambda: [item["offset"] for item in trace(n, "bob")["items"]] == [1, 3])
        assert not trace(n, "ada")["items"] and not n.alarms()


@suite("soak")
def test_long_an_erasure_waits_for_unused_files() -> None:
    with DirectoryStore() as store, TierNode(store, *TIER_SOON) as n:
        n.make_tiered("shop.t", **PERSONAL)
        n.produce("shop.t", [record("ada"), record("bob")])
        n.drain("shop.t")
        (name,) = n.files(n.prefix("shop.t") + "0/data/")
        unused = Path(store.path, name.replace("/0/data/", "/1/data/"))  # of a forgotten partition
        unused.parent.mkdir(parents=True)
        unused.write_bytes(store.read(name))
        n.command("scrub", "--tier")
        wait(lambda: "\nwrit_tier_unused_directories 1\n" in n.http("GET", "/metrics")[1], 60)

        begin(n, "--subject", "ada")
        wait(lambda: name not in n.files(), 60)
        assert people(n, "shop.t") == ["bob"] and erasures(n)[0]["state"] == "removing"
        unused.unlink()
        n.command("scrub", "--tier")
        await_done(n)
        assert "\nwrit_tier_unused_directories 0\n" in n.http("GET", "/metrics")[1]


def delay_ada_and_bob(n: Any) -> None:
    """In an ordered queue, offsets 0 and 1 then wait for a day, and 2 and 3 wait for their keys."""
    for key, person in (("a", "ada"), ("b", "bob"), ("a", "cyd"), ("b", "dan")):
        n.produce("shop.jobs", [f"{key}|{record(person)}"], "-K", "|")
    for item in take_exactly(n, "mail", 2, "ordering=key"):
        assert report(n, "mail", f"release?reason=bounce-of-{item['value']['id']}&delay=1d", [item]).status == 200


def check_only_ada_is_passed(n: Any) -> None:
    assert [item["offset"] for item in take_exactly(n, "mail", 1)] == [2]
    assert take(n, "mail", "max=10") == []
    assert "\nwrit_queue_lost_records_total 0\n" in n.http("GET", "/metrics")[1]


@suite("soak")
def test_long_an_erased_tiered_record_does_not_block_its_key() -> None:
    with DirectoryStore() as store, TierNode(store, *TIER_SOON) as n:
        n.make_tiered("shop.jobs", **PERSONAL)
        delay_ada_and_bob(n)
        n.drain("shop.jobs")
        erase(n, "--subject", "ada")
        listed = n.command("group", "records", "mail", "--topic", "shop.jobs").stdout
        assert "bounce-of-bob" in listed and "bounce-of-ada" not in listed, listed
        check_only_ada_is_passed(n)


@suite("soak")
def test_long_a_restored_queue_does_not_wait_for_an_erased_record() -> None:
    with Place() as place, TierNode(None) as n:
        n.make_topic("shop.jobs", **PERSONAL)
        delay_ada_and_bob(n)
        backup(n, place / "b")
        erase(n, "--subject", "ada")
        writ(n, "delete", "topic", "shop.jobs", "--now", "--accept", "loses-records")
        restore(n, place / "b", "--beside")
        check_only_ada_is_passed(n)

        Path(place / "list").write_text(json.dumps(n.http("GET", "/v1/erasures/export")[1]), "utf-8")
        run("backup", place / "b", "--erasures", place / "list")
        with TierNode(None) as other:
            restore(other, place / "b")
            check_only_ada_is_passed(other)


def test_attachments() -> None:
    with Place() as place, DirectoryStore() as store, TierNode(store, *TIER_SOON) as n:
        n.make_tiered("shop.t", attachments=ATTACHMENTS, **PERSONAL)
        scan = b"".join(b"scan-of-ada" + content(i, CHUNK - 11) for i in range(3))
        large, small, common, unnamed = (put(n, "shop.t", data) for data in (scan, b"photo-of-ada", b"logo", b"unnamed"))
        put(n, "shop.t", b"photo-of-ada")  # its chunk is superseded
        assert send(n, "shop.t", large, line=record("ada")) and send(n, "shop.t", common, line=record("bob"))
        n.drain("shop.t")
        n.retain("shop.t", STAYS)
        assert send(n, "shop.t", small, line=record("ada")) and send(n, "shop.t", common, line=record("ada"))
        n.kill()  # the log of the index says which objects were named
        n.start()

        backup(n, place / "b")
        erase(n, "--subject", "ada")
        Path(place / "list").write_text(json.dumps(n.http("GET", "/v1/erasures/export")[1]), "utf-8")
        said = run("backup", place / "b", "--erasures", place / "list").stderr
        assert "Removed from the backup" in said and "cannot be decoded" not in said and "Warning" not in said, said
        assert not files_with("-of-ada", place / "b")
        assert [exists(n, "shop.t", reference) for reference in (large, small, common, unnamed)] == [False, False, True, True]
        reach = {item["code"]: item["detail"] for item in n.http("GET", "/v1/erasures/1")[1]["out_of_reach"]}
        assert reach["unused-uploads"].endswith(": shop.t"), reach
        assert not files_with("-of-ada", store.path, n.base) and erasures(n)[0]["records"] == 3
        files = [path.read_bytes() for path in (*Path(n.data).rglob("*"), *store.path.rglob("*")) if path.is_file()]
        assert not any(hashlib.sha256(data).digest() in file for data in (scan, b"photo-of-ada") for file in files)
        assert put(n, "shop.t", scan) == large and n.events("GET", f"/v1/topics/shop.t/objects/{large}").body == scan

        n.make_topic("shop.cut", attachments=ATTACHMENTS, **PERSONAL)
        assert send(n, "shop.cut", put(n, "shop.cut", b"photo-of-eve"), line=record("eve"))
        backup(n, place / "b")
        writ(n, "topic", "cut", "shop.cut", "--partition", "0", "--before", "1", "--accept", "loses-records")
        erase(n, "--subject", "eve", "--topic", "shop.cut")
        Path(place / "list").write_text(json.dumps(n.http("GET", "/v1/erasures/export")[1]), "utf-8")
        assert "attachments may remain" in run("backup", place / "b", "--erasures", place / "list").stderr


def test_attachments_of_a_deleted_topic() -> None:
    with TierNode(None) as n:
        n.make_topic("shop.live", attachments=ATTACHMENTS, **PERSONAL)  # one erasure has a round in each of two stores
        assert send(n, "shop.live", put(n, "shop.live", b"scan-of-ada"), line=record("ada"))
        apply(n, {"kind": "Policy", "name": "keep", "deletion": {"grace": "1h"}})
        n.make_topic("shop.t", attachments=ATTACHMENTS, **PERSONAL)
        photos = [put(n, "shop.t", f"photo-of-{person}".encode()) for person in ("ada", "bob")]
        assert send(n, "shop.t", photos[0], line=record("ada")) and send(n, "shop.t", photos[1], line=record("bob"))
        writ(n, "delete", "topic", "shop.t", "--accept", "loses-records")
        erase(n, "--subject", "ada")
        assert not files_with("-of-ada", n.base) and files_with("photo-of-bob", n.base)


def test_ledger_and_index() -> None:
    with TierNode(None) as n:
        n.make_topic("shop.jobs", **PERSONAL)
        n.make_topic("shop.orders", value=JSON, index=["/id"], mode="shadow")
        for person in ("ada", "bob"):
            n.produce("shop.jobs", [record(person)])
            n.produce("shop.jobs", [record(person, n="bad")], "-H", f"correlation-id=call-of-{person}", check=False)
            assert report(n, "mail", f"release?reason=bounce-of-{person}&delay=1h", take_exactly(n, "mail", 1)).status == 200
        n.produce("shop.jobs", [record("ada"), record("cyd", n="bad")], "-X", "linger.ms=1000", check=False)
        n.produce("shop.orders", [record("ada", n="an order with that ID")])
        wait(lambda: len(trace(n, "ada")["items"]) == 5, seen=lambda: trace(n, "ada"))
        [segment] = [path for path in Path(n.data, "topics").rglob("*.log") if b"mail-of-bob" in path.read_bytes()]
        index = Path(n.data, "ids", segment.parent.name, segment.stem + ".ids")
        wait(index.exists)
        Path(n.data, "ledger.db.damaged").write_text("call-of-ada", "utf-8")
        assert files_with("bounce-of-ada", n.base)

        erase(n, "--subject", "ada")
        assert not files_with("call-of-ada", n.base) and not files_with("bounce-of-ada", n.base)
        assert not index.exists()
        assert {item.get("rejection", item)["topic"] for item in trace(n, "ada")["items"]} == {"shop.orders"}
        assert len(trace(n, "bob")["items"]) == 2 and len(trace(n, "cyd")["items"]) == 1
        assert ledger(n, "SELECT reason FROM attempt") == ["bounce-of-bob"]

        begin(n, "shop.orders", "--partition", "0", "--offsets", "0")
        erase(n, "shop.jobs", "--partition", "0", "--offsets", "1")
        assert not files_with("bounce-of-bob", n.base) and files_with("call-of-bob", n.base)
        assert ledger(n, "SELECT digest FROM rejection WHERE topic = 'shop.orders'") == [bytes(32)]


def reject_uploads(request: Any) -> None:
    if request.command == "PUT":
        raise RejectionError(500, "InternalError")


def reject_downloads(request: Any) -> None:
    if request.command == "GET" and "/data/" in request.path:
        raise RejectionError(500, "InternalError")


@suite("soak")
def test_long_the_last_search_retries_an_accepted_gap() -> None:
    with SmallStore() as store, TierNode(store, *TIER_SOON) as n:
        for topic in "shop.back", "shop.lost":
            n.make_tiered(topic, **PERSONAL)
            n.produce(topic, [record("ada"), record("bob")])
            n.drain(topic)
        store.server.before = reject_downloads
        begin(n, "--subject", "ada", "--topic", "shop.back", "--accept", "incomplete")
        wait(lambda: erasures(n)[0]["state"] != "removing")
        store.server.before = lambda request: None
        await_done(n)
        assert people(n, "shop.back") == ["bob"]

        store.server.before = reject_downloads
        erase(n, "--subject", "ada", "--topic", "shop.lost", "--accept", "incomplete")
        assert erasures(n)[1]["records"] == 0


@suite("soak")
def test_long_a_cluster_waits_for_its_store_and_changes_leaders() -> None:
    with SmallStore() as store, TierCluster(store, *TIER_SOON) as c:
        def stored() -> bytes:
            return b"".join(store.read(name) for name in c.files() if "/data/" in name)

        c.make_tiered("shop.t", 3, attachments=ATTACHMENTS, **PERSONAL)
        photos = {person: put(c, "shop.t", f"photo-of-{person}".encode()) for person in ("ada", "bob")}
        for partition in range(3):
            assert all(send(c, "shop.t", photo, "-p", str(partition), line=record(person)) for person, photo in photos.items())
        c.drain("shop.t")
        store.server.before = reject_uploads
        begin(c, "--subject", "ada")
        wait(lambda: not files_with("mail-of-ada", c.base))
        leader = str(c.leaders("shop.t")[0])
        c.call("kill", leader)
        c.call("start", leader, "--wait")
        assert erasures(c)[0]["state"] == "removing" and b"mail-of-ada" in stored() and people(c, "shop.t") == ["bob"] * 3

        store.server.before = lambda request: None
        await_done(c)
        assert b"mail-of-ada" not in stored() and not files_with("-of-ada", c.base)
        assert people(c, "shop.t") == ["bob"] * 3 and exists(c, "shop.t", photos["bob"])


if __name__ == "__main__":
    main(sys.modules[__name__])
