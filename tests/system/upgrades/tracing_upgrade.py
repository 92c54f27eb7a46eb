"""writ trace finds the records that release 0.2.0 stored."""
import sys

from monitoring.tracing import ANYBODY, TEAM, topic
from suites import needs
from support.command_line import apply
from support.releases import Upgraded

import node


@needs("0.2.0")
def test_earlier_records_are_indexed() -> None:
    with Upgraded(3, "0.2.0") as c:
        def seen(wanted: str) -> tuple[list[int], list[int]]:
            page = c.at(1, "GET", "/v1/trace/" + wanted)[1]
            return [item["offset"] for item in page["items"]], page["missing"]

        def add_index() -> int:
            return int(c.at(1, "POST", "/v1/apply", {"documents": [topic("t.a", replicas=3, index=["/order"])]})[0])

        apply(c, TEAM, ANYBODY, topic("t.a", replicas=3))
        c.produce("t.a", ['{"order":"o-1"}'], "-H", "correlation-id=r-1")
        c.restart_all()
        c.produce("t.a", ['{"order":"o-1"}'], "-H", "correlation-id=r-1")
        node.wait(lambda: add_index() == 200)
        for wanted in ("r-1", "o-1"):
            node.wait(lambda w=wanted: seen(w) == ([0, 1], []), seen=lambda w=wanted: seen(w))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
