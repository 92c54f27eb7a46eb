"""The events in which disks are busy, slow or hung."""
import time

from disks import OPERATIONS_PER_S
from probes import PULSE, QUIET
from report import duration, quantile

SLOW_SYNC_US, STALL_S, BULK_PAUSE_S = 500_000, 2, 0.5
ACCEPTED_SHARE = 0.95  # the measured time includes the start and the end of the loaders


def ordinary_day(week):
    start, before = time.monotonic(), week.company.cpu_seconds()
    time.sleep(week.seconds(10, 1))
    week.findings.figure("ordinary-day: cores that the nodes use", (week.company.cpu_seconds() - before) / (time.monotonic() - start))
    week.ordinary_p90_s = quantile(week.waits(start), 0.9)
    week.findings.figure("ordinary-day: 90th percentile", duration(week.ordinary_p90_s))


def bulk_load(week):
    company = week.company

    def counters():
        return [time.monotonic(), company.cpu_seconds(),
                *(sum(getattr(n.disk, name) for n in company.nodes.values()) for name in ("operations", "cold_syncs", "lone_cold_syncs"))]

    before = counters()
    load = week.traffic.bulk_load(week.seconds(40, 2))
    seconds, cpu_s, operations, files, lone = (after - first for first, after in zip(before, counters(), strict=True))
    week.more_spans = load["spans"]
    week.more_waits, rate = load["round_trips"], operations / seconds / len(company.nodes)
    week.target("mb-per-second", load["mb_s"] >= ACCEPTED_SHARE * load["offered_mb_s"], load["mb_s"], load["offered_mb_s"], load["mb_s"])
    wait_s = max(load["waits"])
    week.target("wait-with-queue", wait_s <= BULK_PAUSE_S, duration(wait_s), duration(BULK_PAUSE_S), wait_s)
    week.findings.figure("bulk-load: cores that the nodes use", cpu_s / seconds)
    if week.is_timed:  # a long wait alone could be due to the processors
        week.check("checkpoints", max(load["round_trips"]) < STALL_S or lone <= files / 2,
                   f"writes waited {max(load['round_trips']):.1f} s at {load['mb_s']:.1f} MB/s, while {lone} of {files} files were synced one at a time "
                   f"and a disk served {rate:.0f} of its {OPERATIONS_PER_S} operations a second")


def in_sync_sets(week, number, topic):
    """Describes where other nodes still wait for this one, although they would be enough without it."""
    count = sum(number in p["isr"] and len(p["isr"]) > 2 for p in week.partitions(topic))
    return count and f"node {number} is still in {count} in-sync sets of {topic}"


def busiest(week, role):
    """The node with this role, other than the controller, that leads the most partitions."""
    return max((n for n in week.members() if n["role"] == role and not n["controller"]), key=lambda n: n["leaders"])["id"]


def slow_disk(week):
    number = week.random.choice([n["id"] for n in week.members() if n["role"] == "observer"])
    week.company.disk[number].sync_us = SLOW_SYNC_US
    time.sleep(week.seconds(15, 1))
    start = time.monotonic()
    week.expect_writes(5)
    if week.is_timed:
        time.sleep(4)
        p90_s = quantile(week.waits(start), 0.9)
        if week.ordinary_p90_s:
            week.company.say(f"  90th percentile {duration(p90_s)} {week.profile.explain(start, time.monotonic())}")
            week.target("90th-percentile", p90_s <= 2 * week.ordinary_p90_s, duration(p90_s), duration(2 * week.ordinary_p90_s),
                        p90_s / week.ordinary_p90_s)
        week.expect("in-sync", 1, lambda: in_sync_sets(week, number, QUIET))


def hang(week, number, kept_role=None):
    """Lasts less than the 20 s after which a node ends itself. kept_role() describes a role that it must give up first."""
    week.company.say(f"  the disk of node {number} hangs")
    week.company.disk[number].is_hung = True
    start = time.monotonic()
    if not kept_role or week.expect("role", 6, kept_role):
        week.expect("leaders", 5, lambda: any(p["leader"] == number for p in week.partitions(PULSE)) and f"node {number} still leads")
        week.expect("in-sync", 3, lambda: in_sync_sets(week, number, QUIET))
    week.probes.send(QUIET)
    time.sleep(max(0, start + week.seconds(16, 0) - time.monotonic()))


def hung_leader(week):
    hang(week, busiest(week, "observer"))


def hung_follower(week):
    """A follower of both the catalogue and partitions."""
    hang(week, busiest(week, "voter"))


def hung_coordinator(week):
    def coordinators():
        return [p["leader"] for p in week.partitions("__consumer_offsets")]

    number = max((n["id"] for n in week.members() if not n["controller"]), key=coordinators().count)
    assert number in coordinators(), "only the controller coordinates groups"
    hang(week, number, lambda: number in coordinators() and f"node {number} still coordinates groups")


def hung_controller(week):
    number = next(n["id"] for n in week.members() if n["controller"])
    hang(week, number, lambda: week.company.get("/v1/status?scope=node")["controller"] in (number, None) and "there is no new controller")
