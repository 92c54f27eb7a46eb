"""The runtime's modules without a cluster: a scripted transport stands for the leader."""
import asyncio
import functools
import importlib
import json
import pathlib
import subprocess
import sys
import threading
import time
import types
from decimal import Decimal
from unittest import mock

import pytest
from aiokafka import TopicPartition, errors
from aiokafka.record.default_records import DefaultRecordBatch

SCHEMA = {"type": "object", "required": ["id"], "properties": {
    "id": {"type": "string"}, "json": {"type": "string"}, "note": {"type": ["string", "null"]},
    "unitPrice": {"type": "number", "multipleOf": 1e-18}, "tags": {"type": "array", "items": {"type": "string"}, "default": ["a"]},
    "remark": {"type": "string", "minLength": 1, "default": ""}, "weight": {"type": "number"},
    "day": {"type": "string", "format": "date", "default": "not a date"}}}


@pytest.fixture(scope="module")
def m(tmp_path_factory):
    directory = tmp_path_factory.mktemp("runtime")
    (directory / "t.json").write_text(json.dumps({"kind": "Topic", "name": "t", "team": "t", "type": "Order", "retry": ["1s"],
                                                  "value": {"format": "json", "schema": SCHEMA}}))
    subprocess.run(["writ", "generate", "python", "unit", "--asyncio", "-f", "t.json"], cwd=directory, check=True, timeout=60)
    sys.path.insert(0, str(directory / "unit"))
    return types.SimpleNamespace(**{name.strip("_"): importlib.import_module("unit." + name)
                                    for name in ("t", "_partition", "_wire", "_errors", "_member", "_consumer", "_handlers", "_producer")})


def deliver(m, values, script, timeout=60):
    """Returns each record's offset or exception class, and the (epoch, values) of each attempt."""
    attempts = []

    class Transport:
        async def producer_id(self, used_up):
            return used_up + 1

        def refresh(self):
            pass

        async def produce(self, _partition, data, *, lists_outcomes):
            batch = DefaultRecordBatch(data)
            attempts.append((batch.producer_epoch, b"".join(record.value for record in batch)))
            return script[min(len(attempts), len(script)) - 1]

    async def main():
        loop = asyncio.get_running_loop()
        writer = m.partition.PartitionWriter(Transport(), ("t", 0), lists_outcomes=True)
        results = [loop.create_future() for _ in values]
        for value, result in zip(values, results, strict=True):
            writer.add(m.partition.Pending(None, value.encode(), [], loop.time() + timeout, result))
        return [r if isinstance(r, int) else type(r).__name__ for r in await asyncio.gather(*results, return_exceptions=True)]
    return asyncio.run(main()), attempts


def test_neighbours_are_sent_again_in_a_new_epoch(m):
    script = [m.wire.Result(87, outcomes=[m.wire.Outcome(1, m.wire.Kind.REJECTED)]), m.wire.Result(0, 10)]
    assert deliver(m, "abc", script) == ([10, "Rejected", 11], [(0, b"abc"), (1, b"ac")])


def test_a_batch_in_doubt_is_repeated_unchanged(m):
    assert deliver(m, "ab", [m.wire.Result(-101), m.wire.Result(0, 4)]) == ([4, 5], [(0, b"ab")] * 2)


@pytest.mark.parametrize("error", [29, 44, 45])
def test_a_batch_in_doubt_is_not_reported_as_rejected(m, error):
    assert deliver(m, "a", [m.wire.Result(7), m.wire.Result(error)])[0] == ["Unconfirmed"]


@pytest.mark.parametrize("kind", ["SHADOW", "QUARANTINED"])
def test_a_batch_that_fails_after_its_append_is_not_sent_in_a_new_epoch(m, kind):
    script = [m.wire.Result(-1, outcomes=[m.wire.Outcome(0, m.wire.Kind[kind])]), m.wire.Result(0, 10)]
    assert deliver(m, "ab", script) == (["Unconfirmed"] * 2, [(0, b"ab")])


def test_the_time_limit_tells_whether_a_record_can_be_stored(m):
    assert deliver(m, "a", [m.wire.Result(-100)], timeout=0.1)[0] == ["NotSent"]
    results, attempts = deliver(m, "a", [m.wire.Result(-101)], timeout=0.1)
    assert results == ["Unconfirmed" if attempts else "NotSent"]


def test_a_record_that_is_given_up_does_not_get_the_verdict_of_another(m):
    async def main():
        async def produce(*_, **__):
            if invalid.done():
                writer._give_up(float("inf"))
            return m.wire.Result(87, message="payload.invalid", outcomes=[m.wire.Outcome(0, m.wire.Kind.REJECTED)])
        loop, transport = asyncio.get_running_loop(), mock.Mock(produce=produce, producer_id=mock.AsyncMock(return_value=1))
        writer = m.partition.PartitionWriter(transport, ("t", 0), lists_outcomes=True)
        invalid, valid = loop.create_future(), loop.create_future()
        for result in invalid, valid:
            writer.add(m.partition.Pending(None, b"", [], loop.time() + 600, result))
        return await asyncio.gather(invalid, valid, return_exceptions=True)
    assert str(asyncio.run(main())[1]) == "partition 0 of t: the time limit has passed"


def test_a_duplicate_within_a_batch_follows_its_first_copy(m):
    result, outcome, kind = m.wire.Result, m.wire.Outcome, m.wire.Kind
    script = [result(87, outcomes=[outcome(1, kind.LATER)]), result(0, 3), result(87, outcomes=[outcome(0, kind.DUPLICATE, 3)])]
    assert deliver(m, "aa", script) == ([3, 3], [(0, b"aa"), (1, b"a"), (1, b"a")])


def test_without_outcomes_records_go_alone(m):
    script = [m.wire.Result(29), m.wire.Result(87, message="payload.invalid at /a: wrong"), m.wire.Result(0, 0)]
    assert deliver(m, "ab", script) == (["Rejected", 0], [(0, b"ab"), (1, b"a"), (2, b"b")])
    script[1] = m.wire.Result(0, 0, "quarantined: payload.invalid at /a: wrong")
    assert deliver(m, "ab", script) == (["Quarantined", 0], [(0, b"ab"), (1, b"a"), (1, b"b")])


@pytest.mark.parametrize("error", [errors.CorruptRecordException, errors.RecordTooLargeError])
def test_records_that_a_failed_fetch_has_dropped_are_not_committed(m, error):
    partition, kafka = TopicPartition("t", 0), mock.AsyncMock(subscribe=mock.Mock(), pause=mock.Mock(), resume=mock.Mock())
    first, third = ({partition: [types.SimpleNamespace(offset=offset)]} for offset in (0, 2))
    kafka.getmany.side_effect = [first, error(), third, errors.GroupAuthorizationFailedError()]

    async def handle(position, records):
        position.next = records[-1].offset + 1

    with mock.patch.object(m.member, "GroupConsumer", return_value=kafka), pytest.raises(error):
        asyncio.run(m.member.Member({}, ["t"], 60, handle).run())
    kafka.commit.assert_awaited_with({partition: 1})


@pytest.mark.parametrize("step", ["start", "getmany"])
def test_a_denied_group_has_its_remedy(m, step):
    kafka = mock.AsyncMock(subscribe=mock.Mock(), pause=mock.Mock(), resume=mock.Mock())
    getattr(kafka, step).side_effect = errors.GroupAuthorizationFailedError("billing")

    async def main():
        member = m.member.Member({}, ["t"], 60, None)
        await member.join()
        await member.run()
    with mock.patch.object(m.member, "GroupConsumer", return_value=kafka), pytest.raises(errors.GroupAuthorizationFailedError, match="after its team"):
        asyncio.run(main())


def handle_records(m, handler, count, partitions=1):
    """Returns the positions that the partitions have reached, or their exceptions."""
    async def hand_back(_topic, _group, _raw, error):
        raise error

    async def one(consumer, turns, partition):
        position = m.member.Position()
        await consumer._handle(types.SimpleNamespace(hand_back=hand_back), turns, position, [
            types.SimpleNamespace(topic="t", partition=partition, offset=n, headers=(), value=b'{"id":"%d"}' % partition) for n in range(count)])
        return position.next

    async def main():
        consumer, turns = m.consumer.Consumer({}, group="g"), m.handlers.Turns()
        consumer.on(m.t.TOPIC)(handler)
        return await asyncio.gather(*(one(consumer, turns, partition) for partition in range(partitions)), return_exceptions=True)
    return asyncio.run(main())


def test_blocking_handlers_take_turns_with_other_tasks(m):
    events = []

    def request(steps):
        if steps:
            asyncio.get_running_loop().call_soon(request, steps - 1)
        else:
            events.append("r")

    async def handler(order):
        events.append(order.id)
        request(5)
        time.sleep(m.handlers.TURN_SECONDS)  # noqa: ASYNC251
    assert handle_records(m, handler, 3, partitions=3) == [3] * 3
    assert set(events[1::2]) == {"r"} and "2" in events[:8]


def test_def_handlers_of_partitions_run_in_threads_at_once(m):
    both = threading.Barrier(2, timeout=60)

    class Service:
        def handle(self, _order):
            both.wait()

    def function(_order):
        both.wait()
    for handler in (function, Service().handle, functools.partial(function), lambda _: both.wait()):
        assert handle_records(m, handler, 3, partitions=2) == [3, 3]
    assert [type(error) for error in handle_records(m, lambda _: next(iter(())), 1)] == [RuntimeError]


def test_handlers_that_return_an_awaitable_are_awaited(m):
    seen = []

    async def work(order):
        seen.append(order.id)

    @functools.wraps(work)
    def decorated(order):
        return asyncio.create_task(work(order))
    for handler in (decorated, lambda order: work(order), lambda order: asyncio.get_running_loop().create_task(work(order))):
        seen.clear()
        assert handle_records(m, handler, 3) == [3] and seen == ["0"] * 3


def test_a_cancelled_thread_ends_before_its_partition_goes_on(m):
    began, release, seen = threading.Event(), threading.Event(), []

    def handler(n):
        began.set()
        assert n or release.wait(60)
        seen.append(n)

    async def main():
        call = m.handlers.ThreadedHandler(handler)
        first = asyncio.create_task(call("p", 0))
        await asyncio.to_thread(began.wait, 60)
        first.cancel()
        second = asyncio.create_task(call("p", 1))
        await call("other", 2)
        release.set()
        await second
    asyncio.run(main())
    assert seen == [2, 0, 1]


def test_an_unusable_codec_is_reported_at_once(m):
    with pytest.raises(ValueError, match="gzip, snappy, lz4, zstd"):
        m.producer.Producer({}, compression_type="brotli")
    with mock.patch("aiokafka.codec.has_zstd", return_value=False), pytest.raises(ImportError, match=r"aiokafka\[zstd\]"):
        m.producer.Producer({}, compression_type="zstd")


def test_json_has_defaults_and_keeps_what_it_read(m):
    codec = m.t.TOPIC.value
    order = m.t.Order(id="1", json_=None, unit_price=Decimal("9.9"))
    assert json.loads(codec.encode(order)) == {"id": "1", "unitPrice": 9.9, "tags": ["a"]}
    text = b'{"id":"1","json":"j","note":null,"unitPrice":1.000000000000000001,"tags":[],"other":1}'
    assert codec.encode(codec.decode(text)) == text
    assert json.loads(codec.encode(m.t.Order(id="1", weight=2**53 + 1)))["weight"] == 2**53 + 1
    read = codec.decode(b'{"id":"1"}')
    assert codec.encode(read) == b'{"id":"1"}'
    read.tags.append("b")
    assert codec.encode(read) == b'{"id":"1","tags":["a","b"]}'
    with pytest.raises(m.errors.Undecodable):
        codec.decode(b"{}")


def test_names_of_retry_topics(m):
    assert m.t.TOPIC.retry_topics("my group--2F") == [f"t.retry-{n}.my--20group--2D-2F" for n in range(1, 10)]


JOB = """
import asyncio, contextlib
from unittest import mock
import unit
from unit import _errors, _producer, t

def write(key, *_):
    result = asyncio.get_running_loop().create_future()
    if key == b"bad":
        result.set_exception(_errors.NotSent("away"))
    elif key == b"good":
        result.set_result(0)
    return result

_producer.Sender = lambda *_: mock.AsyncMock(**{"open.return_value.write": write})
p, tasks = unit.Producer({"bootstrap.servers": "127.0.0.1:1"}), []

def send(key):
    return p.send(t.Order(id="a"), key=key)

async def main():
    await p.start()
    await send("good")
    %s
asyncio.run(main())
"""


@pytest.mark.parametrize(("ending", "status"), [
    ("pass", 0),
    ("with contextlib.suppress(_errors.NotSent): await send('bad')", 0),
    ("await asyncio.gather(send('bad'), return_exceptions=True)", 0),
    ("with contextlib.suppress(TimeoutError): await asyncio.wait_for(send('slow'), 0.01)", 0),
    ("await send('bad')", 1),
    ("await asyncio.wait([asyncio.create_task(send('bad'))])", 120),
    ("tasks.append(asyncio.create_task(send('bad'))); await asyncio.wait(tasks)", 120),
    ("tasks.append(asyncio.create_task(send('slow')))", 120),
    ("tasks.append(asyncio.create_task(send('good'))); await p.stop()", 120)])
def test_a_job_fails_if_nobody_has_seen_that_a_record_is_not_stored(m, ending, status):
    done = subprocess.run([sys.executable, "-c", JOB % ending], cwd=pathlib.Path(m.t.__file__).parents[1], capture_output=True,
                          text=True, timeout=100, check=False)
    assert done.returncode == status, done.stderr
