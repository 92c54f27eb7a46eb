"""Data directories that earlier releases wrote open whole in this version: at once, and node by node under load.

WRIT_RELEASES names a directory into which tests/system/release.sh has built each release."""
import json
import subprocess
import sys

from cluster import Cluster
from governing import TEAM, TOPIC
from suites import needs, suite
from support.backups import Place, backup, writ
from support.releases import (
    AVRO,
    CLUSTER_LEVELS,
    MAIN,
    Upgraded,
    compare,
    directory_format,
    files_of,
    format_of,
    go_on,
    roll,
)

import node


def one_node_opens(release: str, stop: str, **options: bool) -> None:
    with Upgraded(1, release) as c:
        c.fill_as(release, **options)
        before = c.look()
        c.restart(1, stop=stop)
        compare(before, c.look())
        go_on(c)


@needs("0.1.0")
def test_one_node_after_0_1_0_stopped() -> None:
    one_node_opens("0.1.0", "term")


@needs("0.1.0")
def test_one_node_after_0_1_0_was_killed() -> None:
    one_node_opens("0.1.0", "kill")


@needs("0.2.0")
def test_one_node_after_0_2_0_stopped() -> None:
    one_node_opens("0.2.0", "term")


@needs("0.2.0")
def test_one_node_after_0_2_0_was_killed() -> None:
    one_node_opens("0.2.0", "kill")


@needs("0.3.0")
def test_one_node_after_0_3_0_stopped() -> None:
    one_node_opens("0.3.0", "term")


@needs("0.3.0")
def test_one_node_after_0_3_0_was_killed() -> None:
    one_node_opens("0.3.0", "kill")


@needs("0.4.0")
def test_one_node_after_0_4_0_stopped() -> None:
    one_node_opens("0.4.0", "term")


@needs("0.4.0")
def test_one_node_after_0_4_0_was_killed() -> None:
    one_node_opens("0.4.0", "kill")


@needs("0.5.0")
def test_one_node_after_0_5_0_stopped() -> None:
    one_node_opens("0.5.0", "term")


@needs("0.5.0")
def test_one_node_after_0_5_0_was_killed() -> None:
    one_node_opens("0.5.0", "kill")


@needs("0.6.0")
def test_one_node_after_0_6_0_stopped() -> None:
    one_node_opens("0.6.0", "term", with_edition=False)


@needs("0.6.0")
def test_one_node_after_0_6_0_was_killed() -> None:
    one_node_opens("0.6.0", "kill")


def backup_is_restored(release: str, with_summaries: bool = False) -> None:
    with Upgraded(1, release) as old, Upgraded(1, MAIN) as new, Place() as place:
        old.fill_as(release, with_summaries)
        secrets = old.of_0_5_0.with_secrets if old.of_0_5_0 else ()
        subprocess.run([old.program, "backup", place / "b", "--data", old.data, *secrets], check=True, timeout=300,
                       stdout=subprocess.DEVNULL)
        if old.of_0_4_0:
            new.add_tier_store()
        writ("restore", place / "b", "--data", new.data, *secrets)
        if old.of_0_5_0:  # a topic with `stale: refuse` is held
            new.writ("restore", "--open")
        assert new.records(old.topics) == old.records(old.topics)
        assert len(new.read_some()) == 300
        if old.of_0_3_0:
            old.of_0_3_0.c = new
            old.of_0_3_0.go_on_after_restore()
        if old.of_0_4_0:
            old.of_0_4_0.go_on_after_restore()
        if old.of_0_5_0:
            old.of_0_5_0.go_on_after_restore()
        if old.of_0_6_0:
            old.of_0_6_0.go_on_after_restore()


@needs("0.2.0")
def test_a_backup_of_0_2_0_is_restored() -> None:
    backup_is_restored("0.2.0")


@needs("0.3.0")
def test_a_backup_of_0_3_0_is_restored() -> None:
    backup_is_restored("0.3.0")


@needs("0.4.0")
def test_a_backup_of_0_4_0_is_restored() -> None:
    backup_is_restored("0.4.0")


@needs("0.5.0")
def test_a_backup_of_0_5_0_is_restored() -> None:
    backup_is_restored("0.5.0")


@needs("0.6.0")
def test_a_backup_of_0_6_0_is_restored() -> None:
    backup_is_restored("0.6.0")


@suite("soak")
@needs("0.5.0")
def test_summaries_of_0_5_0_are_opened_and_restored() -> None:
    one_node_opens("0.5.0", "term", with_summaries=True)
    backup_is_restored("0.5.0", with_summaries=True)


@needs("0.1.0")
def test_three_nodes_go_from_0_1_0_one_by_one() -> None:
    with Upgraded(3) as c:
        c.fill()
        roll(c, MAIN)
        go_on(c)


def three_nodes_go_from(release: str) -> None:
    with Upgraded(3, release) as c:
        c.fill_as(release)
        roll(c, MAIN)
        go_on(c)


@needs("0.3.0")
def test_three_nodes_go_from_0_3_0_one_by_one() -> None:
    three_nodes_go_from("0.3.0")


@needs("0.4.0")
def test_three_nodes_go_from_0_4_0_one_by_one() -> None:
    three_nodes_go_from("0.4.0")


@needs("0.5.0")
def test_three_nodes_go_from_0_5_0_one_by_one() -> None:
    three_nodes_go_from("0.5.0")


@needs("0.6.0")
def test_three_nodes_go_from_0_6_0_one_by_one() -> None:
    three_nodes_go_from("0.6.0")


@needs("0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0")
def test_three_nodes_go_through_every_release() -> None:
    with Upgraded(3) as c:
        c.fill()
        roll(c, "0.2.0")
        c.fill_more()
        roll(c, "0.3.0")
        c.fill_0_3_0()
        roll(c, "0.4.0")
        c.fill_0_4_0()
        roll(c, "0.5.0")
        c.fill_0_5_0()
        roll(c, "0.6.0")
        c.fill_0_6_0(with_edition=False)
        roll(c, MAIN)
        go_on(c)


@needs("0.2.0")
def test_old_and_new_nodes_report_each_others_builds() -> None:
    """Nodes of 0.2.0 report no build, and pass on that of a newer node."""
    build = writ("version").stdout.split()[-1]
    with Upgraded(3, "0.2.0") as c:
        c.restart(1)
        node.wait(lambda: c.settled(3))
        for number in (1, 2):
            told = c.at(number, "GET", "/v1/status")[1]["nodes"]
            assert {n["node"]: n.get("build") for n in told} == {1: build, 2: None, 3: None}, told
            shown = c.writ("status", "-o", "table", at=number).stdout
            assert shown.count(build) == 1 and shown.count(" 0.2.0 ") == 2, shown
        old = subprocess.run([files_of("0.2.0")[0], "node", "wait", "1", "--data", c.node(1)["data"]],
                             capture_output=True, text=True, timeout=300, check=False)
        assert old.returncode == 0, old


@needs("0.1.0")
def test_writ_upgrade_from_0_1_0() -> None:
    writ_upgrade_leads_through("0.1.0")


@needs("0.2.0")
def test_writ_upgrade_from_0_2_0() -> None:
    writ_upgrade_leads_through("0.2.0")


@needs("0.3.0")
def test_writ_upgrade_from_0_3_0() -> None:
    writ_upgrade_leads_through("0.3.0")


@needs("0.4.0")
def test_writ_upgrade_from_0_4_0() -> None:
    writ_upgrade_leads_through("0.4.0")


@needs("0.5.0")
def test_writ_upgrade_from_0_5_0() -> None:
    writ_upgrade_leads_through("0.5.0")


@needs("0.6.0")
def test_writ_upgrade_from_0_6_0() -> None:
    writ_upgrade_leads_through("0.6.0")


def writ_upgrade_leads_through(release: str) -> None:
    """The controller, of the release, comes last: until then new nodes pass on to it what people do every day."""
    with Upgraded(3, release) as c, Place() as place:
        c.fill()
        team = {"kind": "Team", "name": "meanwhile", "description": "Made meanwhile."}
        with open(place / "documents.json", "w", encoding="utf-8") as f:
            json.dump({"documents": [team, TOPIC]}, f)
        with open(place / "restart", "w", encoding="utf-8") as f:
            f.write(f"""#!/bin/sh
                set -e
                cd '{place.path}'
                writ() {{ '{node.BINARY}' "$@" --data '{c.me["data"]}/../'$(cat new); }}
                if [ -e new ]; then
                    writ status
                    writ plan -f documents.json
                    writ apply -f documents.json
                    writ delete team meanwhile
                    writ node undrain "$1"
                    writ node add
                fi >/dev/null
                '{Cluster.tool}' term "$1" --dir '{c.dir}' >/dev/null
                '{Cluster.tool}' start "$1" --dir '{c.dir}' >/dev/null
                echo "$1" >new
                """)
        c.upgrade()  # on the disk: a node runs it from its next start on
        done = writ("upgrade", "--run", f"sh '{place / 'restart'}' {{id}}", "--data", c.me["data"],
                    env={"WRIT_BINARY": c.program})
        assert "all 3 nodes are in sync" in done.stdout, done
        assert c.writ("status", "-o", "table").stdout.count(writ("version").stdout.split()[-1]) == 3


@needs("0.1.0")
def test_what_needs_every_node() -> None:
    """One of the release would go on letting clients in during a restore, and ends over a contract in Avro:
    nothing of it is begun while that node is there."""
    with Upgraded(3) as c, Place() as place:
        with node.Node("--governance", "off") as other:
            other.produce("t", ["one"])
            backup(other, place / "b")
        last = next(n["id"] for n in c.status["nodes"] if n["id"] != c.status["controller"])
        for number in (n["id"] for n in c.status["nodes"] if n["id"] != last):
            c.restart(number)
        if c.status["controller"] == last:  # it would answer for all; who stands still leads no more
            c.call("stop", str(last))
            node.wait(lambda: c.call("status") and c.status["controller"] not in (last, None))
            c.call("cont", str(last))
        asked = next(n for n in c.status["nodes"] if n["id"] != last)
        refused = writ("restore", place / "b", "--data", asked["data"], "--beside", check=False)
        assert refused.returncode == 1 and "older release" in refused.stderr, refused
        assert c.at(asked["id"], "POST", "/v1/restore", {"backup": "x", "clients_stay": True})[1]["began"]
        topic = {**TOPIC, "value": {"format": "avro", "schema": AVRO}}
        status, told, *_ = c.at(asked["id"], "POST", "/v1/apply", {"documents": [TEAM, topic]})
        assert status == 409 and told["code"] == "nodes.older" and f"node {last}" in told["detail"], told
        status, told, *_ = c.at(asked["id"], "POST", "/subjects/x-value/versions", {"schema": '"long"'})
        assert status == 422 and "every node" in told["message"], told
        # Rights, which it would not enforce.
        status, told, *_ = c.at(asked["id"], "PUT", "/v1/grants/g", {"principals": ["a"], "role": "administrator"})
        assert status == 409 and told["code"] == "nodes.older" and f"node {last}" in told["detail"], told
        status, told, *_ = c.at(asked["id"], "PUT", "/v1/access", {"access": "on", "accept": ["no-administrator"]})
        assert status == 409 and told["code"] == "nodes.older", told
        # Tokens and secrets that it would not know.
        for path, body in (("/v1/tokens", {"name": "t", "role": "viewer"}), ("/v1/rotate/token", None),
                           ("/v1/rotate/authority", None)):
            status, told, *_ = c.at(asked["id"], "POST", path, body)
            assert status == 409 and told["code"] == "nodes.older" and f"node {last}" in told["detail"], told
        # Fields that it would end over, though the format is one that it knows.
        for more in ({"unknown_fields": "accept"}, {"accept": "compatible"}):
            topic = {**TOPIC, "value": {**TOPIC["value"], **more}}
            status, told, *_ = c.at(asked["id"], "POST", "/v1/apply", {"documents": [TEAM, topic]})
            assert status in (409, 422), told


@needs("0.2.0")
def test_the_level_rises_with_the_last_node_of_0_2_0() -> None:
    with Upgraded(3, "0.2.0") as c:
        node.wait(lambda: c.levels() == [1])
        c.restart(1)
        c.restart(2)
        assert c.levels() == [1]
        newer = [[{"kind": "Team", "name": "cdc"}, document] for document in (
            {"kind": "Policy", "name": "cdc", "prefix": "cdc.", "adopt": {"team": "cdc"}},
            {"kind": "Topic", "name": "rows", "team": "cdc", "value": {"format": "bytes", "tombstones": "allow"}},
            {"kind": "Topic", "name": "files", "team": "cdc", "value": {"format": "bytes"}, "attachments": {"max_size": "1MiB"}})]
        for documents in newer:  # a controller of 0.2.0 does not know the fields
            assert c.http("POST", "/v1/apply", {"documents": documents})[0] in (409, 422)
        c.restart(3)
        node.wait(lambda: c.levels() == [1, CLUSTER_LEVELS[MAIN]])
        for documents in newer:
            assert c.http("POST", "/v1/apply", {"documents": documents})[0] == 200


def level_rises_with_the_last_node(release: str) -> None:
    level = CLUSTER_LEVELS[release]
    with Upgraded(3, release) as c:
        node.wait(lambda: c.levels() == [level] and directory_format(c, 1) == format_of(release))
        c.restart(1)
        c.restart(2)
        assert c.levels() == [level] and directory_format(c, 1) == format_of(release)
        c.restart(3)
        node.wait(lambda: c.levels() == [level, CLUSTER_LEVELS[MAIN]])
        node.wait(lambda: directory_format(c, 1) == format_of(MAIN))
        c.call("term", "1")
        earlier = subprocess.run([files_of(release)[0], "serve", "--data", c.node(1)["data"]], capture_output=True, text=True,
                                 timeout=60, check=False)
        assert earlier.returncode != 0 and f"has format {format_of(MAIN)}" in earlier.stdout + earlier.stderr, earlier
        c.call("start", "1", "--wait")


@needs("0.3.0")
def test_the_level_rises_with_the_last_node_of_0_3_0() -> None:
    level_rises_with_the_last_node("0.3.0")


@needs("0.4.0")
def test_the_level_rises_with_the_last_node_of_0_4_0() -> None:
    level_rises_with_the_last_node("0.4.0")


@needs("0.5.0")
def test_the_level_rises_with_the_last_node_of_0_5_0() -> None:
    level_rises_with_the_last_node("0.5.0")


@needs("0.6.0")
def test_the_level_rises_with_the_last_node_of_0_6_0() -> None:
    level_rises_with_the_last_node("0.6.0")


if __name__ == "__main__":
    node.main(sys.modules[__name__], jobs=3)
