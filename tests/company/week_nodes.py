"""The events in which nodes stop, disappear and arrive."""
import collections
import math
import time

from sites import PATIENCE_S, VOTERS

FULLEST_MAX = 1.25


def rolling_restart(week):
    company, longest_s = week.company, 0.0
    for number in week.random.sample(list(company.nodes), len(company.nodes)):
        if week.is_timed:  # turns are at least 15 s apart
            company.writ("node", "turn", number, "--wait", "--timeout", f"{PATIENCE_S}s")
        else:
            week.settle()
        start = time.monotonic()
        company.stop(number)
        status = company.nodes[number].process.returncode
        week.check("exit", status == 0, f"node {number} exited with status {status}: {company.nodes[number].log_tail()}")
        company.start(number)
        longest_s = max(longest_s, time.monotonic() - start)
    leaders = [n["leaders"] for n in week.members()]
    week.findings.figure(f"{week.event}: seconds for the slowest node", longest_s)
    even = math.ceil(sum(leaders) / len(leaders))
    week.target("most-leaderships", max(leaders) <= even, max(leaders), even, max(leaders) / even)


def votes(week):
    return collections.Counter(n["rack"] for n in week.members() if n["role"] == "voter")


def lost_rack(week):
    """The rack with the most votes loses power."""
    def crowded_rack():
        racks = votes(week)
        rack, count = racks.most_common(1)[0]
        return 2 * count >= racks.total() and f"rack {rack} has {count} of {racks.total()} votes"

    week.expect("votes", 1, crowded_rack)
    rack = votes(week).most_common(1)[0][0]
    week.company.kill(*(n.id for n in week.company.nodes.values() if n.rack == rack))
    time.sleep(week.seconds(10, 0))
    week.expect_writes(3)


def dead_node(week):
    """A voter never returns. What the cluster does not repair, an operator does afterwards."""
    company, number = week.company, week.random.choice([n["id"] for n in week.members() if n["role"] == "voter"])

    def replicas():
        return company.get(f"/v1/nodes/{number}")["replicas"]

    held = replicas()
    company.kill(number)
    del company.nodes[number]
    week.expect_writes(5)
    has_votes = week.expect("vote", company.replace_after_s + 1, lambda: votes(week).total() < VOTERS and f"node {number} keeps its vote")
    rebuilds = week.expect("replicas", week.seconds(4, 1), lambda: replicas() >= held and f"none of its {held} replicas was rebuilt")
    if not (has_votes and rebuilds):
        company.writ("node", "remove", number)
        week.expect("removal", 5, lambda: replicas() >= held and "no replica moves after writ node remove")


def added_nodes(week):
    company = week.company
    numbers = company.plan("abc")
    company.join(*numbers)

    def replicas():
        return sum(n["replicas"] for n in week.members() if n["id"] in numbers)

    week.expect("replicas", 5, lambda: not replicas() and "the new nodes get no replicas")
    time.sleep(week.seconds(20, 0))
    used = [n.disk.used_bytes for n in company.nodes.values()]
    moved, share = replicas(), 3 * len(week.catalogue.partitions) * len(numbers) // len(used)
    week.target("replicas-on-them", moved >= share, moved, share, moved)
    fullest = max(used) * len(used) / sum(used)
    week.target("most-bytes", fullest <= FULLEST_MAX, f"{fullest:.2f} times the mean", FULLEST_MAX, fullest)
