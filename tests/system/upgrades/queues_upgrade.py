"""Queues while a cluster is upgraded from release 0.3.0."""
import sys

from consumers.queues import JOBS, backlog_alarms, leave_backlog
from suites import needs
from support.command_line import writ
from support.releases import Upgraded

from node import main, wait


@needs("0.3.0")
def test_an_upgraded_coordinator_reports_the_backlog_at_an_old_leader() -> None:
    def reports(words: str) -> bool:
        return any(f" on partition {old} of " in text for text in backlog_alarms(c, words))

    groups = [f"mail{i}" for i in range(8)]  # so that node 1 coordinates one
    with Upgraded(3, "0.3.0") as c:
        c.restart(1)
        leave_backlog(c, groups, partitions=3)
        old = next(number for number in range(3) if c.partition(JOBS, number=number)["leader"] != 1)
        for group in groups:
            for other in {0, 1, 2} - {old}:
                writ(c, "group", "reset", group, "--topic", f"{JOBS}:{other}", "--to", "latest", "--execute")
        wait(lambda: reports("will soon remove"), 120, lambda: backlog_alarms(c))
        writ(c, "topic", "cut", JOBS, "--before", "end", "--accept", "loses-records")
        wait(lambda: reports("has lost"), 120, lambda: backlog_alarms(c))
        assert c.partition(JOBS, number=old)["leader"] != 1


if __name__ == "__main__":
    main(sys.modules[__name__])
