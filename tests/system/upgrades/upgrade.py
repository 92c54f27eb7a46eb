"""Data directories that earlier releases wrote open whole in this version: all nodes at once and, from 0.7.0, node by node under load.

WRIT_RELEASES names a directory into which tests/system/release.sh has built each release."""
import json
import subprocess
import sys
from pathlib import Path

from governing import TOPIC
from suites import PREVIOUS, needs, suite
from support.backups import Place, writ
from support.releases import (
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
from support.three_nodes import Cluster

import node


def one_node_opens(release: str, stop: str, **options: bool) -> None:
    with Upgraded(1, release) as c:
        c.fill_as(release, **options)
        before = c.look()
        c.restart_all(stop=stop)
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


@needs("0.7.0")
def test_one_node_after_0_7_0_stopped() -> None:
    one_node_opens("0.7.0", "term", with_edition=False)


@needs("0.7.0")
def test_one_node_after_0_7_0_was_killed() -> None:
    one_node_opens("0.7.0", "kill")


def backup_is_restored(release: str, with_summaries: bool = False) -> None:
    with Upgraded(1, release) as old, Upgraded(1, MAIN) as new, Place() as place:
        old.fill_as(release, with_summaries)
        secrets = old.of_0_5_0.with_secrets if old.of_0_5_0 else ()
        subprocess.run([old.program, "backup", place / "b", "--data", old.data, *secrets], check=True, timeout=300,
                       stdout=subprocess.DEVNULL)
        if old.of_0_4_0:
            new.add_tier_store()
        writ("restore", place / "b", "--data", new.data, *secrets)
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
        if old.of_0_7_0:
            old.of_0_7_0.go_on_after_restore()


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


@needs("0.7.0")
def test_a_backup_of_0_7_0_is_restored() -> None:
    backup_is_restored("0.7.0")


@suite("soak")
@needs("0.5.0")
def test_summaries_of_0_5_0_are_opened_and_restored() -> None:
    one_node_opens("0.5.0", "term", with_summaries=True)
    backup_is_restored("0.5.0", with_summaries=True)


def three_stopped_nodes_open(release: str) -> None:
    with Upgraded(3, release) as c:
        c.fill_as(release)
        before = c.look()
        c.restart_all()
        compare(before, c.look())
        go_on(c)


@needs("0.1.0")
def test_three_stopped_nodes_of_0_1_0() -> None:
    three_stopped_nodes_open("0.1.0")


@needs("0.3.0")
def test_three_stopped_nodes_of_0_3_0() -> None:
    three_stopped_nodes_open("0.3.0")


@needs("0.4.0")
def test_three_stopped_nodes_of_0_4_0() -> None:
    three_stopped_nodes_open("0.4.0")


@needs("0.5.0")
def test_three_stopped_nodes_of_0_5_0() -> None:
    three_stopped_nodes_open("0.5.0")


@needs("0.6.0")
def test_three_stopped_nodes_of_0_6_0() -> None:
    three_stopped_nodes_open("0.6.0")


def three_nodes_go_one_by_one(with_edition: bool) -> None:
    with Upgraded(3, "0.7.0") as c:
        c.fill_as("0.7.0", with_edition=with_edition)
        roll(c, MAIN)
        go_on(c)


@needs("0.7.0")
def test_three_nodes_go_from_0_7_0_one_by_one() -> None:
    three_nodes_go_one_by_one(with_edition=False)


@needs("0.7.0")
def test_three_nodes_go_from_0_7_0_with_its_edition_one_by_one() -> None:
    three_nodes_go_one_by_one(with_edition=True)


@needs("0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0")
def test_three_nodes_go_through_every_release() -> None:
    with Upgraded(3) as c:
        c.fill()
        for release, fill in (("0.2.0", c.fill_more), ("0.3.0", c.fill_0_3_0), ("0.4.0", c.fill_0_4_0), ("0.5.0", c.fill_0_5_0),
                              ("0.6.0", lambda: c.fill_0_6_0(with_edition=False)), ("0.7.0", c.fill_0_7_0)):
            roll(c, release)
            fill()
        roll(c, MAIN)
        go_on(c)


@needs("previous release")
def test_writ_upgrade_leads_through() -> None:
    """The controller, of the previous release, comes last: until then new nodes pass on to it what people do every day."""
    with Upgraded(3, PREVIOUS) as c, Place() as place:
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


@needs("previous release")
def test_the_level_rises_with_the_last_node() -> None:
    level = CLUSTER_LEVELS[PREVIOUS]
    with Upgraded(3, PREVIOUS) as c:
        node.wait(lambda: c.levels() == [level] and directory_format(c, 1) == format_of(PREVIOUS))
        c.restart(1)
        c.restart(2)
        assert c.levels() == [level] and directory_format(c, 1) == format_of(PREVIOUS)
        c.restart(3)
        node.wait(lambda: c.levels() == [level, CLUSTER_LEVELS[MAIN]])
        node.wait(lambda: directory_format(c, 1) == format_of(MAIN))
        node.wait(lambda: "admin_token_sha256" in Path(c.node(1)["data"], "cluster.json").read_text())
        c.call("term", "1")
        earlier = subprocess.run([files_of(PREVIOUS)[0], "serve", "--data", c.node(1)["data"]], capture_output=True, text=True,
                                 timeout=60, check=False)
        assert earlier.returncode != 0 and "cluster.json: bundle" in earlier.stderr, earlier  # it reads that file first
        c.call("start", "1", "--wait")


if __name__ == "__main__":
    node.main(sys.modules[__name__], jobs=3)
