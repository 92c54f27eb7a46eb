"""A long, steady load while nodes are killed. Memory, descriptors and disk use must level off.

Node 1 is only frozen and other sites are left running, because a restart would hide their growth."""
import concurrent.futures
import os
import signal
import statistics
import time
from pathlib import Path

import paths  # noqa: F401
from catalogue import EXPIRING

from node import wait

MIB = 1 << 20
SAMPLE_EVERY_S, SAMPLES_PER_FAULT, FAULT_S, LOAD_MB_PER_S = 10, 4, 5, 0.3
JUDGED_FROM_MINUTES = 25
# How each third of the run is summarized. Connections pile up for moments during a fault, whereas a leak raises every sample.
LEVEL = {"memory": max, "descriptors": statistics.median_high, "disk": max}
# The level of the last third may exceed that of the second by a tenth and this amount.
TOLERANCE = {"memory": 4 * MIB, "descriptors": 10, "disk": 40 * MIB}


def levels(kind, samples):
    """Returns the level of each third, and whether the growth has ended."""
    third = len(samples) // 3
    found = [LEVEL[kind](samples[at:at + third]) for at in (0, third, len(samples) - third)]
    return found, found[2] <= 1.1 * found[1] + TOLERANCE[kind]


def resources(company, sites):
    found = {("disk", "the tiers"): sum(size for key, (_, size) in company.bucket.server.files.copy().items() if not key.startswith("backup/"))}
    for site in company, *sites:
        process = Path(f"/proc/{site.nodes[1].pid}")
        found["memory", f"{site.name} 1"] = 1024 * int((process / "status").read_text().split("RssAnon:")[1].split()[0])
        found["descriptors", f"{site.name} 1"] = len(os.listdir(process / "fd"))
        found |= {("disk", f"{site.name} {n.id}"): n.disk.used_bytes for n in site.nodes.values()}
    return found


def shorten_retention(company, catalogue):
    topics = [topic for topic in catalogue.topics.values() if not topic.is_compacted]
    for topic in topics:
        topic.fields = {**topic.fields, "retention": {**topic.fields.get("retention", {}), **EXPIRING["retention"]}}
    company.apply([topic.document() for topic in topics], accept=["loses-records"])


def disturb(week):
    company = week.company
    victim = week.random.choice(list(company.nodes.values()))
    if victim.id == 1:
        victim.process.send_signal(signal.SIGSTOP)
        time.sleep(FAULT_S)
        victim.process.send_signal(signal.SIGCONT)
    else:
        company.stop(victim.id, how=week.random.choice((signal.SIGKILL, signal.SIGKILL, signal.SIGTERM)))
        time.sleep(FAULT_S)
    week.settle()
    for words in ("flows",), ("trace", f"buyer-{week.random.randrange(1000)}"), ("rejections",):
        company.writ(*words, check=False)


def endure(week, sites, minutes):
    company, samples = week.company, []
    shorten_retention(company, week.catalogue)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        load = pool.submit(week.traffic.bulk_load, 60 * minutes, LOAD_MB_PER_S)
        while not load.done() or len(samples) < SAMPLES_PER_FAULT:
            time.sleep(SAMPLE_EVERY_S)
            samples.append(resources(company, sites))
            if len(samples) % SAMPLES_PER_FAULT == 0:
                disturb(week)
        load.result()
    for kind, name in sorted(samples[0]):
        found, is_level = levels(kind, [sample[kind, name] for sample in samples])
        text = ", ".join(str(level) if kind == "descriptors" else f"{level / MIB:.0f} MiB" for level in found)
        week.findings.figure(f"endurance: {kind} of {name}", text)
        if minutes >= JUDGED_FROM_MINUTES:
            week.check(kind, is_level, f"{name} still grows: {text}")

    def pending():
        return {erasure["id"] for erasure in company.get("/v1/erasures?state=pending&limit=1000")["items"]
                if erasure["state"] != "awaiting-backups"}

    requested = pending()
    wait(lambda: not requested & pending(), 300, pending)
    for site in company, *sites:
        site.writ("audit", "verify")
