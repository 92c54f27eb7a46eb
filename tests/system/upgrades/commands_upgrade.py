"""The commands of earlier releases work with these nodes, or are rejected if they would defeat a feature in use."""
import pathlib
import subprocess
import sys
from typing import Any

from backup.backup_kept import OFF, TOPIC, create_on, elect, lose_volume
from cluster import Cluster
from gateway.objects import call, put, send
from suites import needs
from support.backup_shop import TEAM, WEB, apply
from support.backups import Place, backup, restore, writ
from support.object_stores import SmallStore
from support.raw_client import Client
from support.releases import MAIN, Upgraded, files_of
from support.standby_node import pair
from support.webhook_receiver import POLICY, Receiver

import node

ACCEPT = ("--accept", "loses-records")
VALUE = {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}, "mail": {"type": "string"}}}}
PEOPLE = {"kind": "Topic", "name": "shop.people", "team": "shop", "value": VALUE, "retention": {"time": "forever"}}
PERSONAL = {"index": ["/id"], "personal": {"mode": "label", "fields": ["/mail"], "subject": "/id"}}
ADA, BOB, CY = (f'{{"id":"{who}","mail":"{who}@example.com"}}' for who in ("ada", "bob", "cy"))
KEYED = {"kind": "Producer", "name": "till", "team": "shop", "keys": [{"id": "k1", "public_key": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}


def node_of(release: str) -> node.Node:
    n = node.Node("--governance", "on", env={"WRIT_BINARY": files_of(release)[0]})
    n.tool = files_of(release)[1]
    return n


def run(release: str, n: Any, *words: str, code: int | None = 0, env: dict[str, str] | None = None) -> Any:
    """Runs the release's command, against the node unless that is None."""
    target = {"WRIT_SERVER": n.me["admin"], "WRIT_TOKEN": n.status["token"]} if n else {}
    done = subprocess.run([files_of(release)[0], *words], env={**target, **(env or {})}, text=True, capture_output=True, timeout=120, check=False)
    assert code in (None, done.returncode), done
    return done


def restored(release: str, where: str, nodes: str | None = None, env: dict[str, str] | None = None) -> list[str]:
    run(release, None, "backup", where, "--verify", env=env)
    with node_of(nodes or release) as n:
        run(release, n, "restore", where, env=env)
        return list(n.consume("shop.people"))


def contents(where: str) -> dict[str, bytes]:
    return {str(p): p.read_bytes() for p in pathlib.Path(where).rglob("*") if p.is_file()}


def fill(n: Any) -> None:
    apply(n, TEAM, WEB, PEOPLE)
    n.produce("shop.people", [ADA, BOB], "-X", "linger.ms=100")


def keeps_working(release: str) -> None:
    """The cluster has rows that nobody has asked for: of a deleted Producer, and of restored keys."""
    with Place() as place, Receiver() as receiver:
        with node_of(MAIN) as n:
            fill(n)
            apply(n, KEYED, {"kind": "Policy", "name": "other", "prefix": "other.", "governance": "off"})
            n.produce("other.plain", ["one"])
            if release >= "0.2.0":
                apply(n, {"kind": "Grant", "name": "auditors", "principals": ["alice"], "role": "viewer"})
            if release >= "0.3.0":
                apply(n, POLICY, receiver.hook("people", "shop.people"))
            run(release, n, "delete", "producer", "till")
            backup(n, place / "first")
        with node_of(MAIN) as n:
            restore(n, place / "first")
            pathlib.Path(place / "export.yaml").write_text(run(release, n, "export").stdout)
            run(release, n, "diff", "-f", place / "export.yaml")
            with node_of(release) as old:
                run(release, old, "apply", "-f", place / "export.yaml")
            if release == "0.1.0":
                return
            run(release, None, "check", "-f", place / "export.yaml")
            run(release, n, "backup", place / "old")
            backup(n, place / "new")
        assert restored(release, place / "old") == restored(release, place / "new", MAIN) == [ADA, BOB]
        assert b"deleted_producer/till" in b"".join(contents(place / "new").values())
        writ("backup", place / "old", "--verify")


@needs("0.1.0")
def test_the_command_of_0_1_0_keeps_working() -> None:
    keeps_working("0.1.0")


@needs("0.2.0")
def test_the_command_of_0_2_0_keeps_working() -> None:
    keeps_working("0.2.0")


@needs("0.3.0")
def test_the_command_of_0_3_0_keeps_working() -> None:
    keeps_working("0.3.0")


@needs("0.4.0")
def test_the_command_of_0_4_0_keeps_working() -> None:
    keeps_working("0.4.0")


@needs("0.5.0")
def test_the_command_of_0_5_0_keeps_working() -> None:
    keeps_working("0.5.0")


@needs("0.6.0")
def test_the_command_of_0_6_0_keeps_working() -> None:
    keeps_working("0.6.0")


@needs("0.3.0", "0.4.0")
def test_a_feature_that_was_removed_again_leaves_backups_readable() -> None:
    with Place() as place, node_of(MAIN) as n:
        fill(n)
        apply(n, {**PEOPLE, "behaviour": {"decoding": "newest"}})
        apply(n, PEOPLE)
        for release in "0.3.0", "0.4.0":
            run(release, n, "backup", place / release)
            with node_of(release) as old:
                run(release, old, "restore", place / release)
                assert old.http("GET", "/v1/topics/shop.people/history")[0] == 200
                assert old.consume("shop.people") == [ADA, BOB]


def rejected(release: str, n: Any, reason: str, *words: str) -> None:
    told = " ".join(run(release, n, *words, code=1).stderr.split())
    assert f"writ {release} cannot" in told and reason in told, told


@needs("0.3.0", "0.4.0")
def test_commands_before_0_4_0_are_rejected_while_its_features_are_in_use() -> None:
    masked = {**PEOPLE, "name": "shop.masked", "personal": {"mode": "mask", "fields": ["/mail"]}}
    with Place() as place, node_of(MAIN) as n:
        fill(n)
        run("0.3.0", n, "backup", place / "b")
        run(MAIN, n, "access", "on", "--accept", "no-administrator")
        before = contents(place / "b")
        for document in ({**PEOPLE, "name": "shop.ruled", "rules": [{"name": "id", "expression": "has(value.id)"}]},
                         {**WEB, "name": "service", "groups": ["billing"]}, masked):
            apply(n, document)
            rejected("0.3.0", n, f"{document['kind']} {document['name']}", "backup", place / "b")
            if document is masked:
                rejected("0.3.0", n, "mask personal data", "restore", place / "b", "--beside")
                backup(n, place / "masked")
                with node_of(MAIN) as other:
                    apply(other, TEAM, {**PEOPLE, "name": "shop.masked"})
                    rejected("0.3.0", other, "of the backup mask", "restore", place / "masked", "--beside")
            run("0.4.0", n, "backup", place / "fourth")
            run(MAIN, n, "delete", str(document["kind"]).lower(), str(document["name"]))
        run("0.3.0", n, "backup", place / "again")

        apply(n, {**PEOPLE, "mode": "quarantine", "event": "change"})
        run("0.3.0", n, "redrive", "shop.people")
        apply(n, {"kind": "Policy", "name": "cdc", "prefix": "shop.", "adopt": {"team": "shop", "event": "change"}})
        rejected("0.3.0", n, "adopt.event", "redrive", "shop.people")

        apply(n, {**PEOPLE, **PERSONAL})
        run("0.4.0", n, "erase", "--subject", "ada", "--reference", "DSR-1", *ACCEPT)
        rejected("0.3.0", n, "erased", "backup", place / "b")
        rejected("0.3.0", n, "erased", "restore", place / "b", "--beside")
        assert contents(place / "b") == before
        assert "no complete backup has run since" in run(MAIN, n, "erase", "status", "1", "-o", "json").stdout
        run("0.4.0", n, "access", "off")
        run("0.4.0", n, "backup", place / "fourth")
        assert restored("0.4.0", place / "fourth") == [BOB]


@needs("0.2.0", "0.3.0")
def test_the_backup_of_0_2_0_is_rejected_while_later_features_are_in_use() -> None:
    with Place() as place, node_of(MAIN) as n:
        fill(n)
        apply(n, {**PEOPLE, "index": ["/id"]})
        rejected("0.2.0", n, "needs writ 0.3.0", "backup", place / "b")
        run("0.3.0", n, "backup", place / "b")


@needs("0.3.0")
def test_an_older_backup_is_rejected_after_an_unclean_election() -> None:
    with Place() as place, Cluster("--governance", "off") as c:
        create_on(c, 3, "lost")
        c.produce("lost", ["old"])
        run("0.3.0", c, "backup", place / "b")
        lose_volume(c, 3)
        elect(c, "lost")
        c.produce("lost", ["new", "newer"])
        rejected("0.3.0", c, "lost/0 may have used offsets twice", "backup", place / "b")


@needs("0.3.0", "0.4.0")
def test_an_older_backup_is_rejected_with_a_tier_or_a_link() -> None:
    with Place() as place, SmallStore() as store, node.Node(*OFF, *store.flags) as source, node.Node(*OFF) as n:
        create_on(source, 1, "t")
        run("0.3.0", source, "backup", place / "tiered")
        with Client(source) as client:
            client.configure(TOPIC, "t", "remote.storage.enable", "true")
        rejected("0.3.0", source, "(topic t:", "backup", place / "tiered")
        run("0.4.0", source, "backup", place / "tiered")
        apply(n, {"kind": "Link", "name": "old", "topics": ["other"], "source": {"servers": [source.kafka], "tls": "off"}})
        rejected("0.3.0", n, "(Link old:", "backup", place / "linked")
        run("0.4.0", n, "backup", place / "linked")


@needs("0.3.0", "0.4.0")
def test_an_older_backup_is_rejected_at_both_sites() -> None:
    with Place() as place, pair() as (primary, standby):
        rejected("0.3.0", primary, "needs writ 0.4.0", "backup", place / "b")
        rejected("0.3.0", standby, "pair of sites", "backup", place / "b")
        run("0.4.0", primary, "backup", place / "b")


@needs("0.3.0")
def test_an_older_restore_is_rejected_during_a_refill() -> None:
    with Place() as place, Cluster(*OFF) as c:
        create_on(c, 3, "lost")
        c.produce("lost", ["old"])
        backup(c, place / "b")
        lose_volume(c, 3)
        node.wait(lambda: c.http("POST", "/v1/topics/lost/partitions/0/elect?unclean=true")[0] == 422, 120)
        words = "restore", place / "b", "--beside", "--topic", "lost"
        file = next(pathlib.Path(place / "b").rglob("*.batches"))
        aside = file.rename(place / "aside")
        assert "held back from clients" in run(MAIN, c, *words, *ACCEPT, code=1).stderr
        aside.rename(file)
        rejected("0.3.0", c, "lost/0 is being refilled", *words)
        run(MAIN, c, *words, *ACCEPT)
        assert c.consume("lost") == ["old"]


def upgrade_all_but_one(c: Upgraded, release: str) -> None:
    """Node 3 keeps its release, and is not the controller."""
    for number in 1, 2:
        c.restart(number)
    c.call("term", "3")
    c.apply_at_new_level([{"kind": "Team", "name": "other"}])
    c.upgrade(release)
    c.call("start", "3", "--wait")


@needs("0.3.0", "0.4.0")
def test_a_cluster_in_an_upgrade_takes_what_its_oldest_node_can_read() -> None:
    with Upgraded(3, "0.3.0") as c, Receiver() as receiver:
        fill(c)
        upgrade_all_but_one(c, "0.3.0")
        apply(c, POLICY, receiver.hook("people", "shop.people"))
        node.wait(lambda: c.at(3, "GET", "/v1/webhooks/people")[0] == 200)
    with Place() as place, node_of(MAIN) as n, Upgraded(3, "0.4.0") as c:
        fill(n)
        backup(n, place / "plain")
        apply(n, {**PEOPLE, "name": "shop.newer", "behaviour": {"decoding": "newest"}})
        backup(n, place / "newer")
        upgrade_all_but_one(c, "0.4.0")
        run("0.4.0", c, "restore", place / "plain", "--beside")
        assert "nodes.older" in run(MAIN, c, "restore", place / "newer", "--beside", code=1).stderr
        assert c.consume("shop.people") == [ADA, BOB] and c.at(3, "GET", "/v1/topics/shop.newer")[0] == 404


@needs("0.4.0")
def test_0_4_0_reads_and_continues_a_backup_with_histories() -> None:
    """Its command ignores histories and digests, and drops them from the files that it writes."""
    with Place() as place, node_of(MAIN) as n:
        fill(n)
        backup(n, place / "b")
        run(MAIN, n, "delete", "topic", "shop.people", *ACCEPT)
        restore(n, place / "b", "--beside")
        run(MAIN, n, "erase", "shop.people", "--partition", "0", "--offsets", "0", *ACCEPT)
        backup(n, place / "b")
        manifest, listed = pathlib.Path(place / "b/manifest.json"), pathlib.Path(place / "b/erasures.json")
        assert '"history"' in manifest.read_text() and '"identities"' in listed.read_text()
        assert restored("0.4.0", place / "b") == restored("0.4.0", place / "b", MAIN) == [BOB]
        n.produce("shop.people", [CY])
        run("0.4.0", n, "backup", place / "b")
        assert '"history"' not in manifest.read_text()
        backup(n, place / "b")
        assert '"history"' in manifest.read_text() and '"later"' not in manifest.read_text()
        assert restored(MAIN, place / "b") == [BOB, CY]


@needs("0.5.0")
def test_0_5_0_saves_erases_and_restores_attachments() -> None:
    with Place() as place, node_of(MAIN) as n:
        apply(n, TEAM, WEB, {**PEOPLE, **PERSONAL, "attachments": {"max_size": "1MiB"}})
        ada, bob, unused = (put(n, "shop.people", data) for data in (b"photo-of-ada", b"photo-of-bob", b"unused"))
        assert send(n, "shop.people", ada, line=ADA) and send(n, "shop.people", bob, line=BOB)
        run("0.5.0", n, "backup", place / "b")
        run(MAIN, n, "erase", "shop.people", "--partition", "0", "--offsets", "0", *ACCEPT)
        run("0.5.0", n, "backup", place / "b")
        saved = b"".join(path.read_bytes() for path in pathlib.Path(place / "b").rglob("*") if path.is_file())
        assert b"photo-of-bob" in saved and b"photo-of-ada" not in saved
        with node_of("0.5.0") as old:
            run("0.5.0", old, "restore", place / "b")
            assert [call(old, "GET", f"shop.people/objects/{r}")[0] for r in (ada, bob, unused)] == [404, 200, 200]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
