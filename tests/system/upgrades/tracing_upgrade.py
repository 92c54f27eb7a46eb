"""writ trace during an upgrade from release 0.2.0, and that release on a data directory with an index."""
import sys
from pathlib import Path

from monitoring.tracing import ANYBODY, TEAM, topic
from suites import needs
from support.command_line import apply
from support.releases import Upgraded

import node


@needs("0.2.0")
def test_mixed_cluster() -> None:
    with Upgraded(3, "0.2.0") as c:
        def seen(wanted: str) -> tuple[list[int], list[int]]:
            page = c.at(1, "GET", "/v1/trace/" + wanted)[1]
            return [item["offset"] for item in page["items"]], page["missing"]

        def add_index() -> int:
            return int(c.at(1, "POST", "/v1/apply", {"documents": [topic("t.a", replicas=3, index=["/order"])]})[0])

        apply(c, TEAM, ANYBODY, topic("t.a", replicas=3))
        c.produce("t.a", ['{"order":"o-1"}'], "-H", "correlation-id=r-1")
        c.restart(1)
        node.wait(lambda: seen("r-1") == ([0], [2, 3]), seen=lambda: seen("r-1"))
        node.wait(lambda: list(Path(c.node(1)["data"]).glob("ids/*/*.ids")))
        assert add_index() >= 400
        c.restart(1, "0.2.0")
        c.produce("t.a", ['{"order":"o-1"}'], "-H", "correlation-id=r-1")
        assert len(c.consume("t.a")) == 2
        for number in (1, 2, 3):
            c.restart(number)
        node.wait(lambda: add_index() == 200)
        for wanted in ("r-1", "o-1"):
            node.wait(lambda w=wanted: seen(w) == ([0, 1], []), seen=lambda w=wanted: seen(w))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
