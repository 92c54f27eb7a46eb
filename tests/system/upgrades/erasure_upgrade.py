"""A cluster of release 0.4.0 whose catalogue erasures have filled is migrated, and then has room again."""
import sys

from suites import needs, suite
from support.foreign_erasures import foreign_erasure, foreign_topic
from support.releases import Upgraded

import node

MIB = 1 << 20


def fill(c: Upgraded) -> int:
    """With ever smaller erasures, until not even the reserve has room. Returns their number."""
    number = 0
    for topics, subject in (500, "x" * 4000), (20, "x" * 4000), (1, "x" * 1000), (1, ""):
        step = [foreign_topic(i, 1, subject) for i in range(topics)]
        for _ in range(200):
            status, result = c.http("POST", "/v1/erasures/import", {"format": 1, "erasures": [foreign_erasure(number + 1, step)]})[:2]
            if "catalogue.full" in str(result):
                break
            assert status in (200, 503), result
            number += status == 200
    return number


@suite("soak")
@needs("0.4.0", "idle machine")  # beside other tests, filling the catalogue exceeds the time limit
def test_long_a_full_cluster_upgrades_and_recovers() -> None:
    with Upgraded(3, "0.4.0") as c:
        def delete_team() -> str:
            return str(c.http("DELETE", "/v1/teams/gone")[:2])

        assert c.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "gone"}]})[0] == 200
        erasures = fill(c)
        assert "catalogue.full" in delete_team()
        c.restart_all()
        node.wait(lambda: delete_team().startswith(("(200", "(404")), 120)
        node.wait(lambda: c.http("GET", "/v1/status")[1]["catalogue"]["state_bytes"] < 20 * MIB, 300)
        assert len(c.http("GET", "/v1/erasures?limit=1000")[1]["items"]) >= erasures
        c.apply_at_new_level([{"kind": "Team", "name": "new"}])


if __name__ == "__main__":
    node.main(sys.modules[__name__])
