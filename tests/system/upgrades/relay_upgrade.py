"""Until every node can take a relayed connection, commands use the given servers directly, or name what they cannot reach."""
import sys

from connections.relay import RECORDS, fill, read, settings, writ
from suites import needs
from support.ports import port_stem
from support.releases import Upgraded

from node import main, wait


@needs("0.3.0")
def test_from_0_3_0() -> None:
    stem = port_stem()
    cluster = Upgraded(3, "0.3.0")
    cluster.flags = settings(stem)
    with cluster as c:
        fill(c, "t")
        assert read(c, "t", servers=(0, 1, 2)) == RECORDS
        for number, reason in (2, "a release that relays no connections"), (1, "only when all nodes run release 0.4.0"):
            c.restart(number)
            message = writ(c, "get", "topics", "--size").stderr
            assert f"node 3: cannot reach http://127.0.0.1:{stem}3" in message and reason in message, message
            message = writ(c, "group", "records", "g", "--topic", "t", code=1, servers=(0, 1, 2)).stderr
            assert "needs every node at release 0.4.0" in message, message
        c.restart(3)
        wait(lambda: read(c, "t") == RECORDS)


if __name__ == "__main__":
    main(sys.modules[__name__])
