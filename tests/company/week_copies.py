"""The events that concern the bucket: it goes back in time, and the company is restored from it."""
import time

from company import BACKUP, RACKS
from probes import ARCHIVE, PULSE, QUIET, contract, read
from report import Row
from sites import PATIENCE_S, Site

from node import wait

HISTORY = "store-goes-back.history"  # also covers what the backup and the restore lack for that reason
REBUILD_S = 600


def expect_records(week, name, site, topic):
    wanted = set(week.probes.acknowledged[topic])
    missing = read(site, topic, wanted, week.patience_s(name, week.seconds(15, 3)))
    week.check(name, wanted and not missing, f"{len(missing)} of {len(wanted)} records of {topic} cannot be read")


def store_goes_back(week):
    """The old records of ARCHIVE are only in the store, and the new ones also on the disks, so none need be lost."""
    company, archive = week.company, week.probes.archive
    wait(lambda: archive() and week.probes.archived_at, PATIENCE_S, archive)
    company.apply([contract(ARCHIVE, retention={"time": "7y", "local": "2d"})])

    def is_uploaded():
        company.writ("scrub", "--topic", ARCHIVE, "--tier", check=False)  # brings the next commit of the manifest forward
        return (a := archive())["tier"]["end"] == a["end"]

    def unreplaced():
        return {n["id"]: n["replicas"] for n in company.get("/v1/nodes")["items"] if n["id"] not in company.nodes and n["replicas"]}

    wait(lambda: not unreplaced(), REBUILD_S, unreplaced)  # otherwise the kill leaves some partitions with one replica
    with week.traffic.store_fault(week.findings):
        wait(week.probes.send(ARCHIVE, 10), PATIENCE_S)
        wait(is_uploaded, PATIENCE_S, archive)
        since = max(time.monotonic() - 60, week.probes.archived_at)
        undone = company.bucket.go_back(since)
        company.say(f"  the store loses the {len(undone)} changes of the last {time.monotonic() - since:.0f} s")
        company.kill(week.partitions(ARCHIVE)[0]["leader"])  # its cache would hide the change
        week.settle()
    expect_records(week, "history", company, ARCHIVE)


def check_backups(week, runs):
    """A fault may make a run fail. If none has succeeded, the next one must, while the applications still run."""
    with week.company.backing_up:  # the last run of the job may be in progress
        runs = list(runs)
    if all(done.returncode for done in runs):
        runs.append(week.company.backup(check=False))
    succeeded = sum(not done.returncode for done in runs)
    week.findings.target("company.every-backup", succeeded == len(runs), f"{succeeded} succeeded", len(runs), len(runs) - succeeded)
    assert succeeded, f"all {len(runs)} backups failed, the last without any fault: {runs[-1].stderr[-1000:]}"


def last_backup(week):
    """The applications have stopped, so it must have every acknowledged record."""
    start = week.begin("backup")
    done = week.company.backup(check=False)
    gaps = [line for line in (done.stdout + done.stderr).splitlines() if line.startswith("Not saved:")]
    tiered = {ARCHIVE, *(name for name, topic in week.catalogue.topics.items() if topic.is_tiered)}
    if HISTORY in week.findings.checks and gaps and all(gap.split()[2].partition("/")[0] in tiered for gap in gaps):
        week.findings.check(HISTORY, False, gaps[0])
    else:
        assert done.returncode == 0, done.stderr[-1000:]
    week.findings.figure("restore: seconds for the last backup", time.monotonic() - start)


def restore(week, keeps_company):
    company, start = week.company, week.begin("restore")
    if not keeps_company:
        company.kill(*company.nodes)
    site = Site(company, "restored", company.settings)
    site.plan(RACKS if week.is_timed else "abc")
    site.form("--restore")
    site.writ("restore", BACKUP, timeout=1800)
    site.writ("restore", "--open", timeout=1800)
    company.say("  the new cluster is open")
    week.ask_status(site)
    week.rows.append(Row("restore", time.monotonic() - start, time.monotonic() - start, None, None, week.worst_status()))
    is_archive_readable = week.findings.checks.get(HISTORY, (True,))[0]
    for topic in (PULSE, QUIET, ARCHIVE) if is_archive_readable else (PULSE, QUIET):
        expect_records(week, "probes", site, topic)
    week.traffic.account(week.findings, site)
    site.kill(*site.nodes)
