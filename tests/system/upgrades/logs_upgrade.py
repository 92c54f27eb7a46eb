"""writ logs in a cluster that still has a node of release 0.2.0."""
import sys

from suites import needs
from support.releases import Upgraded

import node


@needs("0.2.0")
def test_mixed_cluster() -> None:
    with Upgraded(3, "0.2.0") as c:
        def seen(query: str) -> tuple[set[int], list[int]]:
            page = c.at(1, "GET", "/v1/logs?limit=1000" + query)[1]
            return {line["node"] for line in page["items"]}, page.get("missing", [])

        c.restart(1)
        c.restart(2)
        node.wait(lambda: seen("") == ({1, 2}, [3]), seen=lambda: seen(""))
        assert seen("&scope=node")[0] == {1}
        c.restart(3)
        node.wait(lambda: seen("&scope=node")[0] == {1, 2, 3})


if __name__ == "__main__":
    node.main(sys.modules[__name__])
