"""Each kind of fault is reported under its own name, and nothing is excused without its reason."""
import sys

import catalogue
import paths  # noqa: F401
from accounting import NEVER, Accounts, Commit, Seen, Sent
from catalogue import (
    CLICKS,
    CREDITS,
    DEBITS,
    HISTORY,
    ORDERS,
    PRICES,
    QUARANTINE,
    RETENTION_S,
)
from leaks import MIB, levels

import node

TOPICS = catalogue.generate(1, 0.02).topics


def sent(n, topic=HISTORY, **fields):
    return Sent(n, topic, 0, **{"checksum": n, "offset": n, "acknowledged_at": n, **fields})


def log(*numbers, topic=HISTORY):
    return [Seen(n, topic, 0, n, n) for n in numbers]


def faults(records, seen, erasures=None, now_s=10 * RETENTION_S, before=NEVER, judge=Accounts.stored):
    found = judge(Accounts(TOPICS, records, erasures or {}, 1000 * now_s, before), TOPICS, seen)
    return {kind: [r.n for r in some] for kind, some in found.items() if some}


def test_losses():
    records = [sent(n) for n in range(3)]
    assert not faults(records, log(0, 1, 2))
    for n in range(3):
        assert faults(records, log(*sorted({0, 1, 2} - {n}))) == {"lost": [n]}
    assert faults(records, []) == {"lost": [0, 1, 2]}
    assert faults(records, log(0), before=2) == {"lost": [1]}
    assert faults([sent(0, offset=None)], []) == {"lost": [0]} and not faults([sent(0, offset=None)], log(0))
    doubtful = [sent(0, offset=None, acknowledged_at=NEVER)]
    assert not faults(doubtful, []) and not faults(doubtful, log(0))


def test_place_content_and_order():
    [got] = log(1)
    assert faults([sent(1)], [got._replace(offset=2)]) == faults([sent(1)], [got._replace(checksum=2)]) == {"changed": [1]}
    assert faults([sent(1)], [got._replace(partition=1)]) == {"lost": [1], "foreign": [1]}
    assert faults([], [got._replace(n=None)]) == {"foreign": [None]}
    assert faults([sent(1, offset=None, acknowledged_at=NEVER)], [got, got._replace(offset=2)]) == {"duplicates": [1]}
    assert faults([sent(1), sent(2)], log(2, 1)) == {"order": [1]}
    assert not faults([sent(1), sent(2, producer="another")], log(2, 1))
    assert faults([sent(1), sent(2), sent(3)], log(2, 1, 1), judge=Accounts.delivered) == {"lost": [3]}


def test_retention_removes_only_an_expired_beginning():
    records = [sent(n, CLICKS) for n in range(3)]
    assert not faults(records, log(2, topic=CLICKS))
    assert faults(records, log(0, 2, topic=CLICKS)) == {"lost": [1]}
    assert faults(records, log(2, topic=CLICKS), now_s=RETENTION_S - 1) == {"lost": [0, 1]}


def test_compaction_keeps_the_newest_of_each_key():
    records = [sent(n, PRICES, key=key) for n, key in enumerate((b"a", b"b", b"a"))]
    assert not faults(records, log(1, 2, topic=PRICES))
    assert faults(records, log(2, topic=PRICES)) == {"lost": [1]}
    assert faults(records, log(0, 1, topic=PRICES)) == {"lost": [2]}


def test_erasures():
    records = [sent(0, customer="ada"), sent(1, customer="bob")]
    assert faults(records, [], {"ada": 5}) == {"lost": [1]}
    assert faults(records, log(0, 1), {"ada": 5}) == {"erased": [0]}
    assert not faults(records, log(0, 1), {"ada": NEVER}) and not faults(records, log(0, 1), {"ada": 5}, before=4)


def test_transactions():
    doubtful = [sent(n, topic, transaction=0, acknowledged_at=NEVER) for n, topic in enumerate((DEBITS, CREDITS))]
    assert not faults(doubtful, []) and not faults(doubtful, log(0, topic=DEBITS) + log(1, topic=CREDITS))
    assert faults(doubtful, log(0, topic=DEBITS)) == {"atomic": [1]}
    assert faults([sent(0, transaction=0, acknowledged_at=NEVER, is_aborted=True)], log(0)) == {"aborted": [0]}


def test_invalid_records():
    assert faults([sent(0, is_valid=False)], []) == faults([sent(0, is_valid=False, acknowledged_at=NEVER)], log(0)) == {"invalid": [0]}
    assert faults([sent(0, ORDERS, is_valid=False)], []) == {"lost": [0]}
    assert not faults([sent(0, ORDERS, is_valid=False)], log(0, topic=ORDERS + QUARANTINE))


def test_disclosures_and_positions():
    accounts, seen = Accounts(TOPICS, [], {}, 0, before=3), [Seen(0, t, 0, 0, has_secret=True) for t in (ORDERS, ORDERS + QUARANTINE, CLICKS)]
    assert accounts.disclosed(seen + log(1)) == seen[:2]
    commits = [Commit(10, 1), Commit(20, 2), Commit(30, 3)]
    assert [offset for offset in (None, 10, 20, 30, 40) if accounts.is_position_kept(commits, offset)] == [20, 30]


def test_leaks():
    assert not levels("memory", [n * MIB for n in range(90)])[1] and levels("memory", [min(n, 50) * MIB for n in range(90)])[1]
    assert not levels("descriptors", list(range(90)))[1] and levels("descriptors", [50] * 89 + [500])[1]


def test_the_catalogue_at_scale_1():
    full = catalogue.generate(1, 1)
    assert (len(full.teams), len(full.topics), len(full.partitions), len(full.groups)) == (40, 1000, 6000, 500)
    assert sum(topic.is_hot for topic in full.topics.values()) == 50
    assert full == catalogue.generate(1, 1) != catalogue.generate(2, 1)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
