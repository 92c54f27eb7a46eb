"""Runs the company's applications, and accounts for their records."""
import contextlib
import random
import time
import zlib

import paths  # noqa: F401
from accounting import KINDS, NEVER, describe
from application import PATIENCE_S
from books import Books
from catalogue import ACCOUNTANT, ANALYST, FILES, ORDERS, QUARANTINE, SIGNUPS
from confluent_kafka import OFFSET_BEGINNING
from findings import Findings
from http_applications import Checkout, Jobs, Mailer, Packer, Pager, Session
from kafka_readers import Subscriber, read_logs
from kafka_writers import (
    BULK_RECORD_BYTES,
    SERVICES,
    Careless,
    Cashier,
    Eraser,
    Loader,
    Service,
)
from load import EVERYDAY_FACTORS
from pause_profile import clock

from node import wait

BULK_MB_PER_S, LOADERS = 30, 4
STORE_CHECK = "store-goes-back.history"
STALLED_S = 10  # how long a reader waits for records that the store may have lost


class Traffic:
    """Times are those of time.monotonic()."""

    def __init__(self, company, catalogue, plant_loss=False):
        self.company, self.catalogue, self.books, self.plants_loss = company, catalogue, Books(catalogue), plant_loss
        self.writers, self.readers = [], {}
        self.everyday_factor, self.bulk_factor = 1, None  # load.choose() sets them
        self.at_risk = {}  # for each tiered partition, its end when the store went back
        self.unreadable = set()  # the numbers of the records below it that readers can no longer reach

    def start(self):
        """Returns when every partition has a record, every group exists and every application has worked."""
        services = [Service(self, number) for number in range(SERVICES)]
        for service in services:
            service.fill()
        for service in services:
            service.finish()
        self.writers = [*services, *(kind(self) for kind in (Careless, Cashier, Eraser, Jobs, Checkout))]
        self.readers = {"queue": Packer(self), "webhook": Mailer(self), "pages": Pager(self),
                        "classic-group": Subscriber(self, "warehouse", r"^shop\..*", "classic"),
                        "consumer-group": Subscriber(self, "dashboard", r"^team[1-4]\..*", "consumer")}
        for application in self.applications:
            application.start()

        def idle():
            return [a.name for a in self.writers if not a.steps] + [a.name for a in self.readers.values() if not a.seen]
        wait(lambda: self.books.errors or not idle(), PATIENCE_S, idle)
        assert not self.books.errors, self.books.errors[:5]

    @property
    def applications(self):
        return [*self.writers, *self.readers.values()]

    def stop(self):
        """Stops the writers, and then the readers when they have caught up. account() reports those that have not."""
        end(self.writers)
        accounts = self.books.accounts()
        with contextlib.suppress(AssertionError):
            wait(lambda: not any(r.is_alive() and accounts.absent(r.names, r.seen)["lost"] for r in self.readers.values()), PATIENCE_S / 2)
        end(self.readers.values())
        if self.plants_loss:
            self.plant_loss(SIGNUPS)

    def close(self):
        for application in self.applications:
            application.ending.set()

    def everyday(self, since=0, until=NEVER):
        """The records that the services sent in this period."""
        names = {writer.name for writer in self.writers if isinstance(writer, Service)}
        return [r for r in self.books.sent.copy() if r.producer in names and since <= r.sent_at <= until]

    def waits(self, since, until):
        """For each everyday record that was sent in this period, the seconds until its acknowledgement, or until now."""
        return waits_of(self.everyday(since, until))

    def describe_waits(self, since, least_s):
        """Describes the everyday records that were sent since then and have waited that long, with times as in the nodes' logs."""
        records = [r for r in self.everyday(since) if waits_of([r])[0] >= least_s]
        places = {(r.topic, r.partition) for r in records}
        first = ", ".join(f"{r.topic}/{r.partition} from {clock(r.sent_at)} to {clock(min(r.acknowledged_at, time.monotonic()))}"
                          for r in records[:10])
        return f"{len(records)} everyday records in {len(places)} partitions waited {least_s} s or more: {first}"

    def pending(self, until):
        """Describes the everyday records that were sent before this time and are not acknowledged yet."""
        places = [(r.topic, r.partition) for r in self.everyday(until=until) if r.acknowledged_at == NEVER]
        return places and f"{len(places)} records wait in {len(set(places))} partitions, first in {places[:5]}"

    def bulk_load(self, seconds, mb_per_s=None):
        offered, partitions = mb_per_s or BULK_MB_PER_S * self.company.scale * (self.bulk_factor or 1), self.catalogue.partitions
        share, began = -(-len(partitions) // LOADERS), time.monotonic()
        loaders = [Loader(self, f"loader-{began:.0f}-{i}", partitions[i * share:][:share], 1e6 * offered / LOADERS) for i in range(LOADERS)]
        usual_factor = self.everyday_factor
        if self.bulk_factor:
            self.everyday_factor = EVERYDAY_FACTORS[0]
        for loader in loaders:
            loader.start()
        time.sleep(seconds)
        end(loaders)
        self.everyday_factor = usual_factor
        records = [record for loader in loaders for record in loader.records]
        stored_mb = sum(record.acknowledged_at < NEVER for record in records) * BULK_RECORD_BYTES / 1e6
        return {"offered_mb_s": offered, "mb_s": stored_mb / (time.monotonic() - began), "waits": waits_of(records),
                "spans": [(r.sent_at, min(r.acknowledged_at, time.monotonic()), f"{r.topic}/{r.partition}") for r in records],
                "round_trips": [seconds for loader in loaders for seconds in loader.round_trips_s]}

    @contextlib.contextmanager
    def store_fault(self, findings):
        """Surrounds a loss in the tier's store. The tiered topics are accounted for first, so that it hides no earlier loss."""
        names = {name for name, topic in self.catalogue.topics.items() if topic.is_tiered}
        self._check_logs(findings, self.company, "accounts", names, time.monotonic())
        try:
            yield
        finally:
            self.at_risk = {place: offset for place, offset in self.books.ends.copy().items() if place[0] in names}

    def account(self, findings, site, step=None, before=NEVER):
        """`site` must have what was acknowledged before the time `before`, such as the beginning of its backup."""
        step = step or {self.company.name: "accounts", "restored": "restore"}.get(site.name, site.name)
        accounts, seen = self._check_logs(findings, site, step, self.catalogue.topics, before)
        absent = accounts.absent(self.catalogue.topics, seen)
        findings.figure(f"{step}: acknowledged records", len(accounts.due(self.catalogue.topics)))
        findings.figure(f"{step}: removed by retention, compaction, erasure",
                        ", ".join(str(len(absent[reason])) for reason in ("retention", "compaction", "erasure")))
        self._check_masks(findings, site, step, before, seen)
        with findings.attempt(f"{step}.group-offsets"):
            operator = Session(site, "operator", "admin")
            offsets = {(group, stored["partition"]): stored["committed"] for group in self.catalogue.groups
                       for stored in operator.call("GET", f"/v1/groups/{group}").json["offsets"]}
            wrong = [(*key, offsets.get(key)) for key, commits in self.books.commits.items() if not accounts.is_position_kept(commits, offsets.get(key))]
            assert not wrong, f"{len(wrong)} offsets differ from their commits: {wrong[:5]}"
        with findings.attempt(f"{step}.attachments"):
            session, expiring = Session(site, ACCOUNTANT), self.catalogue.topics[FILES].is_expiring
            attachments = [self.books.attachments[got.n] for got in seen if got.n in self.books.attachments]
            for path, checksum in attachments[-1:] if expiring else attachments:
                assert zlib.crc32(session.call("GET", path).body) == checksum, f"{path} has changed"
        if site is self.company:
            self._check_applications(findings, accounts)

    def plant_loss(self, topic):
        """Removes one acknowledged record from the cluster. The books are not told."""
        candidates = [r for r in self.books.accounts().due({topic}) if r.offset is not None and r.customer not in self.books.erasures]
        record = random.Random(self.company.seed).choice(candidates[-5:])
        self.company.writ("erase", topic, "--partition", record.partition, "--offsets", record.offset, "--accept", "loses-records", "--no-wait")
        self.company.say(f"  planted the loss of {describe([record])}")
        return record

    def check_planted_loss(self, findings):
        record, trial = self.plant_loss(ORDERS), Findings(say=lambda _: None)
        with findings.attempt("accounts.planted-loss-noticed"):
            wait(lambda: self._check_logs(trial, self.company, "accounts", {ORDERS}, NEVER) and trial.problems(), 30, "no loss")
            assert trial.problems() == [f"accounts.lost: {describe([record])}"], trial.problems()

    def _starts(self, names):
        places = [place for place in self.catalogue.partitions if place[0] in names]
        places += [(topic + QUARANTINE, index) for topic, index in places if self.catalogue.topics[topic].has_quarantine]
        return dict.fromkeys(places, OFFSET_BEGINNING)

    def _read_at_risk(self, ends):
        """Only records at which a reader stalls count as the store's fault. One that it silently passes over is a loss."""
        seen, stalled = read_logs(self.company, dict.fromkeys(ends, OFFSET_BEGINNING), patience_s=STALLED_S)
        reached = {(got.topic, got.partition): got.offset for got in seen}
        self.unreadable |= {r.n for r in self.books.accounts().due(self.catalogue.topics)
                            if (place := (r.topic, r.partition)) in stalled and (r.offset is None or reached.get(place, -1) < r.offset < ends[place])}
        return [got for got in seen if got.offset < ends[got.topic, got.partition]]

    def _check_logs(self, findings, site, step, names, before):
        ends = {place: offset for place, offset in self.at_risk.items() if place[0] in names and site is self.company}
        seen, unfinished = read_logs(site, self._starts(names) | ends)
        findings.check(f"{step}.readable", not unfinished, f"{len(unfinished)} partitions were not read to their end: {sorted(unfinished)[:5]}")
        if ends:
            seen = self._read_at_risk(ends) + seen
        accounts = self.books.accounts(before)
        faults = accounts.stored(names, seen)
        if unreadable := [record for record in faults["lost"] if record.n in self.unreadable]:
            findings.check(STORE_CHECK, False, describe(unreadable))
            findings.figure(f"{step}: records unreadable since the store went back", len(unreadable), "0")
            faults["lost"] = [record for record in faults["lost"] if record.n not in self.unreadable]
        for kind in KINDS:
            findings.check(f"{step}.{kind}", not faults[kind], describe(faults[kind]))
        return accounts, seen

    def _check_masks(self, findings, site, step, before, stored):
        """A reader without clearance gets the same records as one with it, and none of their secrets."""
        names = {name for name, topic in self.catalogue.topics.items() if topic.is_masked}
        accounts = self.books.accounts(before)
        stalled = {(accounts.sent[n].topic, accounts.sent[n].partition) for n in self.unreadable if site is self.company}
        starts = {place: self.at_risk[place] if place in stalled else start for place, start in self._starts(names).items()}
        seen, _ = read_logs(site, starts, ANALYST)
        findings.check(f"{step}.disclosed", not (shown := accounts.disclosed(seen)), describe(shown))
        faults = self.books.accounts(before).delivered(names, seen)
        wanted = {got.n for got in stored if got.offset >= starts.get((got.topic, got.partition), NEVER)}
        faults["lost"] = [record for record in faults["lost"] if record.n in wanted]
        check_none(findings, f"{step}.masked-read", faults)

    def _check_applications(self, findings, accounts):
        findings.check("accounts.applications", not self.books.errors, f"{len(self.books.errors)} errors: {self.books.errors[:5]}")
        for name, reader in self.readers.items():
            check_none(findings, f"accounts.{name}", accounts.delivered(reader.names, reader.seen))
            findings.check("accounts.disclosed", not (shown := accounts.disclosed(reader.seen)), f"{name}: {describe(shown)}")
        quarantined = [got for reader in self.readers.values() for got in reader.seen if got.topic.endswith(QUARANTINE)]
        findings.check("accounts.pattern-reads-quarantine", not quarantined, describe(quarantined))


def end(applications):
    for application in applications:
        application.ending.set()
    for application in applications:
        application.join(2 * PATIENCE_S)
        assert not application.is_alive(), f"{application.name} does not stop"


def waits_of(records):
    return [min(record.acknowledged_at, time.monotonic()) - record.sent_at for record in records]


def check_none(findings, name, faults):
    findings.check(name, not any(faults.values()), "; ".join(f"{kind}: {describe(records)}" for kind, records in faults.items() if records))
