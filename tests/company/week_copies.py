"""The events that concern the bucket: it goes back in time, and the company is restored from it."""
import time

from company import BACKUP, RACKS
from probes import ARCHIVE, PULSE, QUIET, contract, read
from report import Row
from sites import PATIENCE_S, Site

from node import wait


def expect_records(week, name, site, topic):
    wanted = set(week.probes.acknowledged[topic])
    missing = read(site, topic, wanted, week.patience_s(name, week.seconds(15, 3)))
    week.check(name, wanted and not missing, f"{len(missing)} of {len(wanted)} records of {topic} cannot be read")


def archive(week):
    return week.company.get(f"/v1/topics/{ARCHIVE}/offsets")["items"][0]


def store_goes_back(week):
    """The old records of ARCHIVE are only in the store, and the new ones also on the disks, so none need be lost."""
    company = week.company
    wait(lambda: (a := archive(week))["tier"]["local_start"] == a["end"], PATIENCE_S, lambda: archive(week))
    company.apply([contract(ARCHIVE, retention={"time": "7y", "local": "2d"})])
    drained_at = time.monotonic()
    wait(week.probes.send(ARCHIVE, 10), PATIENCE_S)

    def is_uploaded():
        company.writ("scrub", "--topic", ARCHIVE, "--tier", check=False)  # brings the next commit of the manifest forward
        return (a := archive(week))["tier"]["end"] == a["end"]

    wait(is_uploaded, PATIENCE_S, lambda: archive(week))
    is_long_week = week.is_timed and sum(row.seconds for row in week.rows) > 180
    seconds = 60 if is_long_week else time.monotonic() - drained_at
    company.say(f"  the store loses the {len(company.bucket.go_back(seconds))} changes of the last {seconds:.0f} s")
    company.kill(week.partitions(ARCHIVE)[0]["leader"])  # its cache would hide the change
    week.settle()
    expect_records(week, "history", company, ARCHIVE)


def restore(week, keeps_company):
    """The applications have stopped, so the last backup must have every acknowledged record."""
    company, start = week.company, week.begin("restore")
    done = company.backup(check=False)
    week.check("backup", done.returncode == 0, done.stderr[-1000:])
    week.findings.figure("restore: seconds for the last backup", time.monotonic() - start)
    if not keeps_company:
        company.kill(*company.nodes)
    company.say("  the backup has ended")
    lost_at, site = time.monotonic(), Site(company, "restored", company.settings)
    site.plan(RACKS if week.is_timed else "abc")
    site.form("--restore")
    site.writ("restore", BACKUP, timeout=600)
    company.say("  the new cluster is open")
    week.ask_status(site)
    week.rows.append(Row("restore", time.monotonic() - start, time.monotonic() - lost_at, None, None, week.worst_status()))
    for topic in PULSE, QUIET, ARCHIVE:
        expect_records(week, "probes", site, topic)
    week.traffic.account(week.findings, site)
    site.kill(*site.nodes)
