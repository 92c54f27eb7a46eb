"""The steps that every Python client goes through; a program gives its client's words for each act.

A program's class has:
  CODECS            the codecs that the client has, of none, gzip, snappy, lz4, zstd
  LACKS             {step: why}: what this client has no words for
  create(topic, partitions, config)   topics() -> names   describe(topic) -> number of partitions
  configs(topic) -> {name: text}      alter(topic, {name: text})         delete(topic)
  produce(topic, records, codec=, partition=, idempotent=): waits for all, raises what went wrong;
                    a record is (key, value, headers, timestamp_ms or None)
  read(topic, partition, count, offset=0) -> [(offset, timestamp_ms, key, value, headers)]
  by_time(topic, partition, timestamp_ms) -> the offset that the client found
  outcomes(topic, values) -> for each value, sent as one batch: None or what the client says of it
  relay(topic) -> a function that sends values with one producer (README.md), and returns None or the error for each
  member(topic, group, on_record) -> an object with partitions(), close(); calls on_record(partition,
                    offset, value) from a thread of its own and commits as it goes
                    With new_protocol=True it speaks KIP-848.
  transactor(id, group=None, source=None) -> a producer that has taken the transactional id, with begin(),
                    send(topic, values) (waits for them), commit(), abort(), close(), and take(): as a member
                    of the group it reads one record of source, and adds its offset to the transaction
  committed(topic, count) -> the first values of partition 0, as read_committed shows them
  groups() -> ids   group(id) -> (state, members)   offsets(id, topic) -> {partition: offset}
  delete_group(id)
"""
import base64
import logging
import os
import sys
import threading
import time

import steps
from steps import PREFIX, RECORDS, Skip, check, order, record, say, step, until

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
PARTITIONS = 6


def with_time(records):
    return [(*r, None) for r in records]


def admin_topics(client):
    topic = PREFIX + "admin"
    client.create(topic, 3, {"retention.ms": "3600000"})
    until(lambda: topic in client.topics(), "the new topic is listed")
    check(client.describe(topic) == 3, "it has three partitions")
    check(client.configs(topic)["retention.ms"] == "3600000", "it was created with its retention")
    client.alter(topic, {"retention.ms": "7200000"})
    until(lambda: client.configs(topic)["retention.ms"] == "7200000", "the retention is altered")
    client.delete(topic)
    until(lambda: topic not in client.topics(), "the topic is deleted")
    return "created, listed, described, retention altered, deleted"


def codec_step(client, codec):
    topic = f"{PREFIX}codec-{codec}"

    @step("codec-" + codec, topic=topic, codec=codec)
    def _():
        if "codec-" + codec in client.LACKS:
            raise Skip(client.LACKS["codec-" + codec])
        client.create(topic, 1, {})
        sent = [record(i) for i in range(RECORDS)]
        client.produce(topic, with_time(sent), codec=codec, partition=0)
        got = client.read(topic, 0, RECORDS)
        check([(k, v, h) for _, _, k, v, h in got] == sent, "what was read is what was sent")
        return f"{RECORDS} records"


def idempotent(client):
    topic = PREFIX + "idempotent"
    if "idempotent" in client.LACKS:
        raise Skip(client.LACKS["idempotent"])
    client.create(topic, 1, {})
    sent = [b"%d" % i for i in range(RECORDS * 5)]
    client.produce(topic, [(None, v, [], None) for v in sent], partition=0, idempotent=True)
    check([r[3] for r in client.read(topic, 0, len(sent))] == sent, "each once and in order")
    return f"{len(sent)} records, each once and in order"


def seek_time(client):
    topic, start = PREFIX + "time", int(time.time() * 1000) - 600000
    client.create(topic, 1, {})
    client.produce(topic, [(None, b"%d" % i, [], start + i * 1000) for i in range(100)], partition=0)
    offset = client.by_time(topic, 0, start + 41500)
    check(offset == 42, f"offset 42 is the first after the time, not {offset}")
    first = client.read(topic, 0, 1, offset)[0]
    check(first[1] == start + 42000 and first[3] == b"42", "the record there has that time")
    return "offset 42 of 100 found and read"


def signed(client):
    if not steps.SIGNED_TOPIC:
        raise Skip("no contracts here")
    from writ_sign import SIGNATURE_HEADER, Signer, verify
    signer, topic, key = Signer.from_file(steps.KEY_FILE), steps.SIGNED_TOPIC, PREFIX.encode()
    public = base64.urlsafe_b64decode(steps.PUBLIC_KEY + "=")
    sent = [order(i) for i in range(20)]
    before = len(client.read(topic, 0, None))
    client.produce(topic, [(key, v, [(SIGNATURE_HEADER, as_bytes(signer.sign(topic, key, v)))], None)
                           for v in sent], partition=0)
    got = client.read(topic, 0, before + len(sent))[before:]
    check([r[3] for r in got] == sent, "what was read is what was sent")
    for _, _, k, v, headers in got:
        verify(dict(headers)[SIGNATURE_HEADER], topic, k, v, headers, lambda kid, iat: public)
    said = client.outcomes(topic, [sent[0]])
    check(said[0] is not None, "an unsigned record is refused")
    return f"{len(sent)} accepted and verified; unsigned: {said[0]}"


def as_bytes(signature):
    return signature.encode() if isinstance(signature, str) else signature


def refusal(client):
    if not steps.PLAIN_TOPIC:
        raise Skip("no contracts here")
    said = client.outcomes(steps.PLAIN_TOPIC, [order(1), order(2, -5), order(3)])
    check(said[1] is not None, "the order with a negative total is refused")
    again = client.outcomes(steps.PLAIN_TOPIC, [order(1), order(3)])
    check(again == [None, None], f"the good ones are accepted alone: {again}")
    return f"bad record: {said[1]}; others of its batch: {said[0]}"


def quarantine(client):
    """Where refused records stood there is none, at the end of a batch and in place of a whole one too."""
    topic = steps.SPLIT_TOPIC
    if not topic:
        raise Skip("no contracts here")
    for values in ([order(1), order(2, -5), order(3)], [order(4, -1)], [order(5), order(6, -1)], [order(7)]):
        said = client.outcomes(topic, values)
        check(not any(said), f"the producer hears of no error: {said}")
    got = [client.read(topic, 0, 1, at)[0] for at in (0, 1, 3, 5)]
    check([(r[0], r[3]) for r in got] == [(i, order(i + 1)) for i in (0, 2, 4, 6)], f"the good ones are read: {got}")
    return "no error for the producer; consumers read the good records, also from an empty offset on"


def gaps(read, committed):
    if not os.environ.get("CLIENTS_GAPS"):
        raise Skip("no contracts here")
    got = []
    for topic, offset, count in (item.split(":") for item in os.environ["CLIENTS_GAPS"].split()):
        got.append(committed(topic, int(count)) if offset == "0" else read(topic, int(offset), int(count)))
    return ",".join(b"".join(values).decode() for values in got)


def transactions(client):
    source, topic, group, name = (PREFIX + "txn-" + n for n in ("in", "out", "readers", "writer"))
    client.create(source, 1, {})
    client.create(topic, 1, {})
    client.produce(source, [(None, v, [], None) for v in (b"1", b"2")], partition=0)
    first = client.transactor(name, group, source)
    for values, end in (([b"a", b"b"], first.commit), ([b"aborted"], first.abort)):
        first.begin()
        first.send(topic, values)
        first.take()
        end()
    first.begin()
    first.send(topic, [b"fenced"])
    second, said = client.transactor(name), None
    try:
        first.commit()
    except Exception as e:
        said = f"{type(e).__name__}: {e}"
    check(said, "the first producer is fenced")
    second.begin()
    second.send(topic, [b"c"])
    second.commit()
    got = client.committed(topic, 3)
    check(got == [b"a", b"b", b"c"], f"what was committed is read, and nothing else: {got}")
    until(lambda: client.offsets(group, source) == {0: 1}, "the group's offset is the committed one", 20)
    if steps.PLAIN_TOPIC and hasattr(second, "go_on_after_rejections"):
        second.go_on_after_rejections(steps.PLAIN_TOPIC)
    first.close()
    second.close()
    return said


def new_protocol(client):
    if "new-protocol" in client.LACKS:
        raise Skip(client.LACKS["new-protocol"])
    group = Group(client, "new-", new_protocol=True)
    faults = [] if os.environ.get("CLIENTS_SHORT") else [group.node_killed]
    try:
        return "; ".join(act() for act in (group.join, group.rebalance, group.consume, *faults, group.leave, group.commits))
    finally:
        for member in group.members:
            member.close()


class Group:
    """Two members of one group over six partitions, and what they have read."""

    def __init__(self, client, name="", **how):
        self.client, self.topic, self.id, self.how = client, f"{PREFIX}{name}group", f"{PREFIX}{name}readers", how
        self.lock, self.seen, self.sent, self.members = threading.Lock(), {}, [], []

    def on_record(self, partition, offset, value):
        with self.lock:
            self.seen.setdefault(value, set()).add((partition, offset))

    def add(self):
        self.members.append(self.client.member(self.topic, self.id, self.on_record, **self.how))

    def shares(self):
        return [sorted(m.partitions()) for m in self.members]

    def shared_out(self):
        shares = self.shares()
        return all(shares) and sorted(p for s in shares for p in s) == list(range(PARTITIONS))

    def send(self, n):
        new = [b"%d" % i for i in range(len(self.sent), len(self.sent) + n)]
        for p in range(PARTITIONS):  # each by a new producer; all have some, whatever the partitioner does
            self.client.produce(self.topic, [(None, v, [], None) for v in new[p::PARTITIONS]], partition=p,
                                idempotent="idempotent" not in self.client.LACKS)
        self.sent += new

    def all_read(self):
        with self.lock:
            return len(self.seen) >= len(self.sent)

    def join(self):
        self.client.create(self.topic, PARTITIONS, {"min.insync.replicas": "2"})
        began = time.monotonic()
        self.add()
        until(self.shared_out, "the first member has all partitions")
        return f"all {PARTITIONS} partitions after {time.monotonic() - began:.1f} s"

    def rebalance(self):
        check(self.members, "no member joined")
        began = time.monotonic()
        self.add()
        until(self.shared_out, "two members share the partitions")
        return f"{' and '.join(str(len(s)) for s in self.shares())} partitions after " \
               f"{time.monotonic() - began:.1f} s"

    def consume(self):
        check(len(self.members) == 2, "no two members joined")
        self.send(RECORDS)
        until(self.all_read, f"all {len(self.sent)} records are read")
        return f"{RECORDS} records read by two members"

    def node_killed(self):
        check(len(self.members) == 2, "no two members joined")
        node = steps.hurt("kill", self.id)
        began = time.monotonic()
        try:
            self.send(RECORDS)
            sent_s = time.monotonic() - began
            until(self.all_read, f"all {len(self.sent)} records are read")
            until(self.shared_out, "two members share the partitions again")
            whole_s = time.monotonic() - began
        finally:
            steps.hurt("start")
        places = sum(len(p) for p in self.seen.values())
        return f"node {node}, the coordinator, killed: {RECORDS} more sent within {sent_s:.1f} s, all read " \
               f"within {whole_s:.1f} s, {places - len(self.sent)} stored twice"

    def leave(self):
        check(len(self.members) == 2, "no two members joined")
        began = time.monotonic()
        self.members.pop().close()
        until(self.shared_out, "the other has all partitions")
        return f"all {PARTITIONS} partitions again after {time.monotonic() - began:.1f} s"

    def commits(self):
        check(self.members, "no member joined")
        ends = {p: len(self.client.read(self.topic, p, None)) for p in range(PARTITIONS)}
        until(lambda: self.client.offsets(self.id, self.topic) == ends,
              f"the committed offsets are the ends {ends}", 20)
        return "every partition is committed up to its end"

    def admin(self):
        check(self.members, "no member joined")
        until(lambda: self.id in self.client.groups(), "the group is listed", 20)
        state, members = self.client.group(self.id)
        check(members == 1, f"one member is described, not {members}")
        self.members.pop().close()
        until(lambda: self.client.group(self.id)[1] == 0, "no member is left", 20)
        if "delete_group" in self.client.LACKS:
            return f"listed, described ({state}); {self.client.LACKS['delete_group']}"
        self.client.delete_group(self.id)
        until(lambda: self.id not in self.client.groups(), "the group is deleted", 20)
        return f"listed, described ({state}), deleted"


def enter(client):
    """One record; or all that an application is told of why it is not let in."""
    logging.basicConfig()  # what these clients tell only their logs
    try:
        said = client.outcomes(os.environ["CLIENTS_ENTER_TOPIC"], [order(1)])
    except Exception as e:
        said = [f"{type(e).__name__}: {e}"]
    told = [*getattr(client, "told", []), *filter(None, said)]
    say("enter", ok=not said[0], detail=" | ".join(dict.fromkeys(told)))


def relay(client):
    send = client.relay(os.environ["CLIENTS_RELAY_TOPIC"])
    for line in sys.stdin.buffer:
        errors = send(line.split())
        print(line, errors, file=sys.stderr)
        print("relayed", *("failed" if error else "stored" for error in errors), flush=True)


def play(client):
    if steps.WANTED == ["relay"]:
        return relay(client)
    if steps.WANTED == ["enter"]:
        return enter(client)
    step("gaps")(lambda: gaps(lambda topic, offset, count: [r[3] for r in client.read(topic, 0, count, offset)],
                              client.committed))
    step("admin-topics")(lambda: admin_topics(client))
    for codec in CODECS:
        codec_step(client, codec)
    step("idempotent", topic=PREFIX + "idempotent")(lambda: idempotent(client))
    step("seek-time")(lambda: seek_time(client))
    step("signed")(lambda: signed(client))
    step("refusal")(lambda: refusal(client))
    step("quarantine")(lambda: quarantine(client))
    step("transactions")(lambda: transactions(client))
    group = Group(client)
    for name, act in (("group-join", group.join), ("group-rebalance", group.rebalance),
                      ("group-consume", group.consume), ("group-node-killed", group.node_killed),
                      ("group-leave", group.leave), ("group-commits", group.commits),
                      ("admin-groups", group.admin)):
        if name in client.LACKS:
            say(name, skip=client.LACKS[name])
        else:
            step(name)(act)
    for member in group.members:
        member.close()
    step("new-protocol")(lambda: new_protocol(client))
