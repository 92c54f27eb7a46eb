"""A cluster with a node of release 0.3.0 records no unclean election, and its newer nodes still follow one."""
import sys

from suites import needs
from support.releases import Upgraded

import node


@needs("0.3.0")
def test_unclean_election_beside_an_older_node() -> None:
    with Upgraded(3, "0.3.0") as c:
        c.restart(1)
        c.restart(2)
        c.writ("apply", "-f", "-", stdin="{kind: Team, name: t}\n---\n{kind: Producer, name: p, team: t, topics: [kept], "
               "principals: [anonymous]}\n---\n{kind: Topic, name: kept, team: t, value: {format: bytes}, replicas: 2, "
               "min_insync_replicas: 1}\n")
        ahead, behind = sorted(c.partition("kept")["replicas"])  # the first runs this version
        [third] = {1, 2, 3} - {ahead, behind}
        c.produce("kept", ["first"])
        c.call("term", str(behind))
        c.produce("kept", ["given up"])
        c.call("term", str(ahead))
        if behind == 3:
            c.upgrade("0.3.0")
        c.call("start", str(behind))
        node.wait(lambda: c.at(third, "POST", "/v1/topics/kept/partitions/0/elect?unclean=true&accept=loses-records")[0] == 200
                  and c.partition("kept", at=third)["leader"] == behind)
        c.produce("kept", ["second"])
        c.upgrade()
        c.call("start", str(ahead), "--wait")
        assert c.consume("kept") == ["first", "second"]
        assert len(c.partition("kept")["isr"]) == 2


if __name__ == "__main__":
    node.main(sys.modules[__name__])
