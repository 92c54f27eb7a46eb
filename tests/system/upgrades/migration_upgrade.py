"""A majority of the voters migrates the catalogue of a stopped cluster. The other nodes can follow later."""
import pathlib
import sys

from suites import needs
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

LIVE = "0.7.0"


def two_of_three_return(release: str) -> None:
    with Upgraded(3, release) as c:
        c.fill_as(min(release, "0.3.0"))
        before, levels = c.look(), c.levels()
        node.wait(lambda: directory_format(c, 1) == directory_format(c, 3) == format_of(release))
        c.call("kill", "all")

        # One node alone changes nothing.
        c.upgrade()
        c.call("start", "1")
        node.wait(lambda: "waiting for a majority" in str(c.at(1, "GET", "/readyz")[1]))
        assert directory_format(c, 1) == format_of(release)
        c.call("kill", "1")

        c.call("start", "1", "2")
        node.wait(lambda: all(c.at(number, "GET", "/readyz")[0] == 200 for number in (1, 2)), 120)
        c.call("status")
        assert c.levels() == [*levels, CLUSTER_LEVELS[LIVE]]
        node.wait(lambda: directory_format(c, 1) == directory_format(c, 2) == format_of(LIVE))
        c.change("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "meanwhile"}]})

        # The third node returns with its old release, and gets nothing that it could misread.
        c.upgrade(release)
        c.call("start", "3")
        node.wait(lambda: any("a peer runs an unsupported release" in pathlib.Path(c.node(number)["log"]).read_text() for number in (1, 2)))
        assert c.at(3, "GET", "/readyz")[0] != 200 and c.at(1, "GET", "/v1/nodes/3")[1]["fenced"]
        assert not any(b"meanwhile" in file.read_bytes() for file in pathlib.Path(c.node(3)["data"], "raft").iterdir())

        c.restart(3, stop="kill")
        node.wait(lambda: c.levels() == [*levels, CLUSTER_LEVELS[LIVE], CLUSTER_LEVELS[MAIN]] and c.settled(3))
        node.wait(lambda: {directory_format(c, number) for number in (1, 2, 3)} == {format_of(MAIN)})
        compare(before, c.look())
        go_on(c)


@needs("0.1.0")
def test_two_nodes_of_0_1_0() -> None:
    two_of_three_return("0.1.0")


@needs("0.3.0")
def test_two_nodes_of_0_3_0() -> None:
    two_of_three_return("0.3.0")


@needs("0.6.0")
def test_two_nodes_of_0_6_0() -> None:
    two_of_three_return("0.6.0")


if __name__ == "__main__":
    node.main(sys.modules[__name__])
