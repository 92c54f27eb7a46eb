"""A running cluster of a release before 0.7.0 is not upgraded node by node, and comes to no harm if somebody tries."""
import os
import pathlib
import sys

from suites import PREVIOUS, needs
from support.backups import Place
from support.release_commands import run
from support.releases import (
    CLUSTER_LEVELS,
    MAIN,
    Upgraded,
    compare,
    directory_format,
    format_of,
    go_on,
)

import node

REMEDY = "upgrade to 0.7.0 first, or stop all nodes"


def log_of(c: Upgraded, number: int) -> str:
    return pathlib.Path(c.node(number)["log"]).read_text()


def is_refused(c: Upgraded, reason: str) -> None:
    with Place() as place:
        for words in (("upgrade", "--run", f"touch '{place / 'ran'}'"), ("upgrade", "--dry-run"), ("node", "turn", "1")):
            told = run(MAIN, c, *words, code=1).stderr
            assert reason in told and REMEDY in told, told
        assert not os.path.exists(place / "ran")


def cannot_be_joined(release: str) -> None:
    """A follower is upgraded by hand. It is neither served nor followed, and returns with all its data."""
    with Upgraded(3, release) as c:
        c.fill()
        is_refused(c, f"runs release {release}")
        assert REMEDY in run(MAIN, c, "node", "turn", "1", "--wait", code=1).stderr
        before, levels = c.look(), c.levels()
        node.wait(lambda: c.call("status") and c.status["controller"])
        controller = c.status["controller"]
        number = controller % 3 + 1
        c.call("term", str(number))
        term = c.at(controller, "GET", "/v1/status")[1]["raft"]["term"]
        c.upgrade()
        c.call("start", str(number))
        node.wait(lambda: REMEDY in str(c.at(number, "GET", "/readyz")[1]), seen=lambda: c.at(number, "GET", "/readyz")[1])
        assert "a peer runs an unsupported release" in log_of(c, number)
        c.change("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "meanwhile"}]})
        assert c.at(controller, "GET", "/v1/status")[1]["raft"]["term"] == term
        assert c.levels() == levels and directory_format(c, number) == format_of(release)
        c.restart(number, release)
        node.wait(lambda: c.settled(3))
        compare(before, c.look())
        c.restart_all()
        compare(before, c.look())
        go_on(c)


@needs("0.1.0")
def test_a_running_cluster_of_0_1_0() -> None:
    cannot_be_joined("0.1.0")


@needs("0.3.0")
def test_a_running_cluster_of_0_3_0() -> None:
    cannot_be_joined("0.3.0")


@needs("0.6.0")
def test_a_running_cluster_of_0_6_0() -> None:
    cannot_be_joined("0.6.0")


@needs("0.6.0", "0.7.0")
def test_the_level_counts_and_not_the_running_nodes() -> None:
    """The node that is down has never run 0.7.0."""
    with Upgraded(3, "0.6.0") as c:
        node.wait(lambda: c.levels() == [CLUSTER_LEVELS["0.6.0"]])
        for number in 1, 2:
            c.restart(number, "0.7.0")
        c.call("term", "3")
        node.wait(lambda: c.call("status") and c.status["controller"] in (1, 2))
        is_refused(c, "node 3 is not ready")
        c.call("start", "3", "--wait")
        run(MAIN, c, "upgrade", "--dry-run")


@needs("previous release")
def test_an_absent_observer_does_not_block_a_turn() -> None:
    with Upgraded(3, PREVIOUS) as c:
        c.call("add", "--wait")
        c.call("term", "4")
        run(MAIN, c, "node", "turn", "2", "--wait")


def test_the_former_option_restarts_nothing() -> None:
    told = run(MAIN, None, "upgrade", "--edition", "2027", code=2).stderr
    assert "--edition" in told, told


if __name__ == "__main__":
    node.main(sys.modules[__name__])
