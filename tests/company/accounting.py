"""Compares what clients were told with what readers got. This module performs no I/O and reads no clock."""
import collections
import dataclasses
import math
import typing

from catalogue import QUARANTINE, RETENTION_S

NEVER = math.inf
KINDS = ("lost", "changed", "duplicates", "order", "foreign", "invalid", "aborted", "atomic", "erased")


@dataclasses.dataclass(slots=True)
class Sent:
    """A record that was not acknowledged may or may not be stored. In a transaction, only the commit acknowledges it."""
    n: int
    topic: str
    partition: int
    checksum: int = 0
    key: bytes | None = None
    customer: str = ""
    producer: str = ""
    sent_at: float = 0
    acknowledged_at: float = NEVER
    offset: int | None = None
    timestamp_ms: int = 0
    transaction: int | None = None
    is_valid: bool = True
    is_aborted: bool = False


class Seen(typing.NamedTuple):
    """The checksum is None if the reader got the record masked or decoded."""
    n: int | None
    topic: str
    partition: int
    offset: int
    checksum: int | None = None
    has_secret: bool = False


class Commit(typing.NamedTuple):
    offset: int
    acknowledged_at: float


class Accounts:
    """Judges a copy that must reflect everything acknowledged before the time `before`, and was read by `now_ms`.

    `sent` is in the order of sending. `erasures` says for each customer whose erasure was requested when it was acknowledged.
    Faults are returned as lists of records by kind."""

    def __init__(self, topics, sent, erasures, now_ms, before=NEVER):
        self.topics, self.erasures, self.now_ms, self.before = topics, erasures, now_ms, before
        self.sent = {record.n: record for record in sent}

    def due(self, names):
        return [r for r in self.sent.values() if r.topic in names and r.is_valid and r.acknowledged_at < self.before]

    def absent(self, names, seen):
        """Sorts the acknowledged records that are not among `seen` by their reason, which may be `lost`."""
        present, first, newest, reasons = set(), {}, {}, collections.defaultdict(list)
        for got in seen:
            if (record := self.sent.get(got.n)) and (place := (got.topic, got.partition)) == (record.topic, record.partition):
                present.add(got.n)
                first[place] = min(got.offset, first.get(place, NEVER))
                newest[place, record.key] = max(got.offset, newest.get((place, record.key), -1))
        for record in (r for r in self.due(names) if r.n not in present):
            place = record.topic, record.partition
            if record.customer in self.erasures:
                reasons["erasure"].append(record)
            elif self._has_expired(record) and (record.offset or 0) < first.get(place, NEVER):
                reasons["retention"].append(record)
            elif self.topics[record.topic].is_compacted and (record.offset or 0) < newest.get((place, record.key), -1):
                reasons["compaction"].append(record)
            else:
                reasons["lost"].append(record)
        return reasons

    def delivered(self, names, seen):
        """For a reader of the topics `names` that gets each record at least once, in any order."""
        faults = collections.defaultdict(list, lost=self.absent(names, seen)["lost"])
        for got in (s for s in seen if s.topic in names):
            if kind := self._fault_of(got):
                faults[kind].append(got)
        return faults

    def stored(self, names, seen):
        """For one pass of a `read_committed` consumer over the logs of the topics `names`."""
        faults, present, last = self.delivered(names, seen), set(), {}
        for got in (s for s in seen if s.topic in names and s.n in self.sent):
            record = self.sent[got.n]
            stream = record.producer, got.topic, got.partition
            if got.n in present:
                faults["duplicates"].append(got)
            elif got.n < last.get(stream, -1):
                faults["order"].append(got)
            if self.erasures.get(record.customer, NEVER) < self.before:
                faults["erased"].append(got)
            present.add(got.n)
            last[stream] = got.n
        visible = {self.sent[n].transaction for n in present} - {None}
        faults["atomic"] = [r for r in self.sent.values()
                            if r.transaction in visible and r.topic in names and r.n not in present and not self._has_expired(r)]
        quarantined = {got.n for got in seen if got.topic.endswith(QUARANTINE)}
        for record in (r for r in self.sent.values() if r.topic in names and not r.is_valid and r.acknowledged_at < self.before):
            if not self.topics[record.topic].has_quarantine:
                faults["invalid"].append(record)
            elif record.n not in quarantined and not self._has_expired(record):
                faults["lost"].append(record)
        return faults

    def disclosed(self, seen):
        """For a reader without clearance. A mask also covers the topics that are derived from its topic."""
        masked = tuple(name + "." for name, topic in self.topics.items() if topic.is_masked)
        return [got for got in seen if got.has_secret and (got.topic + ".").startswith(masked)]

    def is_position_kept(self, commits, offset):
        """A group is at its last acknowledged commit, or at one that came too late to be required."""
        due = [commit.offset for commit in commits if commit.acknowledged_at < self.before]
        return not due or offset in (due[-1], *(commit.offset for commit in commits if commit.acknowledged_at >= self.before))

    def _has_expired(self, record):
        return self.topics[record.topic].is_expiring and record.timestamp_ms + 1000 * RETENTION_S <= self.now_ms

    def _fault_of(self, got):
        record = self.sent.get(got.n)
        if not record or (record.topic, record.partition) != (got.topic, got.partition):
            return "foreign"
        if not record.is_valid:
            return "invalid"
        if record.is_aborted:
            return "aborted"
        return None if record.offset in (None, got.offset) and got.checksum in (None, record.checksum) else "changed"


def describe(records):
    places = {(r.topic, r.partition) for r in records}
    examples = ", ".join(f"{r.topic}/{r.partition} at offset {r.offset}" for r in records[:5])
    return f"{len(records)} records in {len(places)} partitions: {examples}" if records else "no records"
