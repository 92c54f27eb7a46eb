"""The generated Python package: which behaviour it gets, what behaviour 0.4 confirms, and its Producer during an outage."""
import concurrent.futures
import contextlib
import importlib
import itertools
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import tempfile
import threading

import confluent_kafka
import pydantic
from confluent_kafka.admin import AdminClient, NewTopic
from pydantic.alias_generators import to_pascal
from suites import needs

import node

CASE_DEFAULTS = needs("generated")
ORDER = {"type": "object", "properties": {"id": {"type": "integer"}, "totalCents": {"type": "integer"}, "nextOrder": {"$ref": "#"}}}
TOPICS = [{"kind": "Topic", "name": name, "team": "t", "type": "com.example.Order", "partitions": partitions,
           "value": {"format": "json", "schema": ORDER}, "rules": [{"name": "limit", "expression": "value.totalCents <= 1000"}]}
          for name, partitions in (("read", 1), ("spread", 7), ("late", 1))]
OWNERS = [{"kind": "Team", "name": "t"}, {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]}]
GOOD, BAD = 5, 5000
_packages = itertools.count()


def generate(directory, *flags, status=0):
    """Returns the standard error."""
    file = pathlib.Path(directory).with_suffix(".json")
    file.write_text(json.dumps(TOPICS))
    done = subprocess.run([node.BINARY, "generate", "python", directory, "-f", file, *flags], capture_output=True, text=True, check=False)
    assert done.returncode == status and len(done.stdout.splitlines()) == (status == 0), done
    return done.stderr


def install(n):
    n.directory = os.path.join(n.base, f"package{next(_packages)}")
    generate(n.directory, "--behaviour", "0.4")
    sys.path.insert(0, n.directory)
    n.package = importlib.import_module(os.path.basename(n.directory))
    n.module = lambda name: importlib.import_module(f"{n.package.__name__}.{name}")


@contextlib.contextmanager
def shared():
    with node.Node("--set", "group-initial-rebalance-delay=0s", "--set", "groups-partitions=1") as n:
        n.change("POST", "/v1/apply", {"documents": OWNERS + TOPICS})
        n.produce("read", [json.dumps({"id": i, "totalCents": GOOD}) for i in range(8)])
        install(n)
        yield n


def script(n, text):
    name = n.package.__name__
    head = f"import os, sys, time\nfrom {name} import *\nfrom {name} import _outbox\nfrom {name}.late import *\nSERVERS = {n.kafka!r}\n"
    return subprocess.run([sys.executable, "-c", head + text], cwd=n.directory, capture_output=True, text=True, timeout=200, check=False)


def stored(n, topic, partitions):
    """(partition, key, id) of each record, in the order of each partition."""
    lines = [line.split(" ", 2) for p in partitions for line in
             n.kcat("-C", "-t", topic, "-p", str(p), "-e", "-q", "-X", "fetch.wait.max.ms=10", "-f", "%p %k %s\n").stdout.splitlines()]
    return [(int(p), key, json.loads(value)["id"]) for p, key, value in lines]


@contextlib.contextmanager
def no_cluster():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        yield {"bootstrap.servers": f"127.0.0.1:{closed.getsockname()[1]}", "log_level": 0}


def test_a_directory_keeps_its_behaviour():
    with tempfile.TemporaryDirectory() as base:
        directory = pathlib.Path(base, "My-Contracts")
        package = directory / "my_contracts"

        def outcome(*flags):
            has_note = "keeps the behaviour" in generate(directory, *flags)
            scope = {}
            exec((package / "_behaviour.py").read_text(), scope)  # noqa: S102
            return scope["BEHAVIOUR"] + ".0" * scope["IS_EXACT"], has_note

        def write_runtime_of(commit):
            (package / "_writ.py").write_bytes(subprocess.check_output(
                ["git", "-C", node.ROOT, "show", f"{commit}:controlplane/generate/python/runtime.py"]))

        assert outcome() == outcome() == ("0.6", False), "the default behaviour must never change"
        for commit in "a6785ca", "64f4ee2d", "e132e98f":
            write_runtime_of(commit)
            assert outcome() == outcome() == ("0.4.0", True)
            assert outcome("--behaviour", "0.5") == outcome() == ("0.5", False)
        assert (outcome("--behaviour", "0.4"), outcome()) == (("0.4", False), ("0.4", True))
        write_runtime_of("8f56890a")
        assert (outcome("--behaviour", "0.5"), outcome()) == (("0.5.0", False), ("0.5.0", True))
        assert "--behaviour 0.4.0 or 0.5.0" in generate(directory, "--behaviour", "0.4")
        assert not generate(directory, "--package", "other")
        assert "--behaviour" in generate(directory, "--behaviour", "0.3", status=2)
        assert all("asyncio" in generate(directory, "--behaviour", name, "--asyncio", status=2) for name in ("0.4", "0.4.0"))
        assert "cannot keep" in generate(directory, "--asyncio") and not generate(directory, "--asyncio")
        assert outcome() == ("0.5", False)
        assert outcome("--asyncio", "--behaviour", "0.6") == outcome("--asyncio") == outcome() == ("0.6", False)
        assert outcome("--behaviour", "0.7") == outcome("--asyncio") == outcome() == ("0.7", False)
        outcome("--asyncio")
        (package / "_behaviour.py").unlink()  # as in a package of 0.5.0
        assert outcome("--asyncio") == outcome("--asyncio") == ("0.5.0", True)
        stated = package / "_behaviour.py"
        stated.write_text(stated.read_text().partition("IS_EXACT")[0])  # as after release 0.6.0 has generated it again
        (package / "_behaviour.txt").unlink()
        assert outcome("--asyncio") == outcome("--asyncio") == ("0.5", False)
        assert outcome("--asyncio", "--behaviour", "0.5.0") == ("0.5.0", False)
        stated.unlink()
        (package / "__init__.py").unlink()
        (package / "_writ.py").unlink(missing_ok=True)
        assert outcome("--asyncio") == ("0.6", False), "the default behaviour must never change"


def test_pydantic_writes_python_names_and_reads_both(n):
    m = n.module("read")
    adapter, order = pydantic.TypeAdapter(m.Order), m.Order(total_cents=1, next_order=m.Order(total_cents=2))
    written = {"total_cents": 1, "next_order": {"total_cents": 2}}
    assert adapter.dump_python(order, by_alias=True, exclude_none=True) == written
    assert adapter.validate_python(written) == adapter.validate_json(m.TOPIC.encode(order)) == order
    assert all("totalCents" not in json.dumps(adapter.json_schema(mode=mode)) for mode in ("validation", "serialization"))
    body = pydantic.create_model("Body", order=(m.Order, ...), __config__={"alias_generator": to_pascal})
    assert body(Order={"TotalCents": 3}).model_dump(by_alias=True, exclude_none=True) == {"Order": {"TotalCents": 3}}


def committed(n, group):
    with contextlib.closing(confluent_kafka.Consumer({"bootstrap.servers": n.kafka, "group.id": group})) as client:
        return max(client.committed([confluent_kafka.TopicPartition("read", 0)], 60)[0].offset, 0)


def handle(record):
    if record.offset == 2:
        raise LookupError


def loop(records):
    for record in records:
        handle(record)


def leave(records):
    for record in records:
        if record.offset == 2:
            break


def poll(consumer):
    return list(itertools.islice(filter(None, (consumer.poll() for _ in range(100))), 3))[-1]


def passed_on(records):
    for record in records:  # noqa: UP028 (this is what is tested)
        yield record


def caught(call, *arguments):
    with contextlib.suppress(LookupError):
        call(*arguments)


def fail_in_a_handler(consumer):
    for record in consumer:
        try:
            handle(record)
        except LookupError as error:
            raise KeyError from error


def fail_in_a_chunk(consumer):
    for record in itertools.islice(consumer, 3):
        with contextlib.nullcontext():
            handle(record)


def fail_behind_a_generator(consumer):
    for record in passed_on(consumer):
        handle(record)


def caught_by_name(call):
    try:
        call()
    except LookupError as error:
        assert not error.args


def leave_and_fail(consumer):
    leave(consumer)
    raise LookupError


def close_from_a_thread(consumer, then):
    for record in consumer:
        if record.offset == 2:
            closer = threading.Thread(target=consumer.close)
            closer.start()
            closer.join()
        then(record)


def test_a_last_record_is_confirmed_unless_it_has_failed(n):
    """Each way reads up to offset 2, in a with block and before a close in a finally clause."""
    confirming = [leave, leave_and_fail, poll, lambda c: leave(iter(c)), lambda c: leave(passed_on(c)),
                  lambda c: [next(iter(c)) for _ in range(3)], lambda c: [record for record in itertools.islice(c, 3)],
                  lambda c: next(record for record in c if record.offset == 2), lambda c: (caught(loop, c), leave(c)),
                  lambda c: close_from_a_thread(c, id)]
    failing = [loop, lambda c: loop(iter(c)), lambda c: handle(poll(c)), lambda c: list(map(handle, c)),
               lambda c: handle(list(itertools.islice(c, 3))[-1]), lambda c: [caught(loop, c) for _ in range(2)],
               lambda c: caught(fail_in_a_handler, c), lambda c: caught(fail_in_a_chunk, c),
               lambda c: caught(fail_behind_a_generator, c), lambda c: close_from_a_thread(c, handle),
               lambda c: caught(lambda: loop(itertools.islice(c, 5))), lambda c: caught_by_name(lambda: loop(r for r in c)),
               lambda c: caught(lambda: list(map(handle, c)))]

    def play(number, way, block):
        group = f"way-{number}-{block.__name__}"
        with contextlib.suppress(LookupError), block(n.package.Consumer(
                {"bootstrap.servers": n.kafka, "fetch.wait.max.ms": 50}, group, n.module("read").TOPIC)) as consumer:
            way(consumer)
        return committed(n, group)

    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        for block in lambda consumer: consumer, contextlib.closing:
            found = list(pool.map(play, itertools.count(), confirming + failing, itertools.repeat(block)))
            assert found == [3] * len(confirming) + [2] * len(failing), found


def test_a_generator_that_owns_its_consumer(n):
    def records(group):
        with n.package.Consumer(n.kafka, group, n.module("read").TOPIC) as consumer:
            yield from consumer

    for record in records("owned-left"):
        if record.offset == 2:
            break
    with contextlib.suppress(LookupError):
        for record in records("owned-failed"):
            handle(record)
    caught(loop, records("owned-kept"))
    assert [committed(n, f"owned-{end}") for end in ("left", "failed", "kept")] == [3, 2, 2]


def test_a_signal_handler_closes_the_consumer(n):
    for group, then, expected in ("signal-stays", "None", 3), ("signal-exits", "sys.exit()", 2):
        done = script(n, f"""
import signal
from {n.package.__name__}.read import TOPIC
consumer = Consumer(SERVERS, {group!r}, TOPIC)
signal.signal(signal.SIGTERM, lambda *_: (consumer.close(), {then}))
for record in consumer:
    if record.offset == 2:
        signal.raise_signal(signal.SIGTERM)
""")
        assert done.returncode == 0 and committed(n, group) == expected, done.stderr


def test_keys_go_where_librdkafka_puts_them(n):
    rng, routing = random.Random(1), n.module("_routing")
    keys = [None, b"", *(rng.randbytes(size) for size in range(1, 40))]
    for name in "consistent", "consistent_random", "murmur2", "murmur2_random", "fnv1a", "fnv1a_random":
        client, found = confluent_kafka.Producer({"bootstrap.servers": n.kafka, "partitioner": name}), {}
        for key in keys:
            client.produce("spread", b'{"totalCents":1}', key, on_delivery=lambda _, sent, found=found: found.update({sent.key(): sent.partition()}))
        assert client.flush(100) == 0
        hashes = {key: routing.key_hash(name, key) for key in keys}
        assert [key for key in keys if hashes[key] is None] == {"consistent_random": [None, b""]}.get(name, [None] * name.endswith("random"))
        assert all(value % 7 == found[key] for key, value in hashes.items() if value is not None), name


def test_an_expired_timeout_is_not_waited_for_again(n):
    """Each implicit wait is made longer than the script may take."""
    endings = (
        "with Producer(away) as p:\n    p.send(TOPIC, order)\n    p.flush(0.1)",
        "p = Producer(away)\np.send(TOPIC, order)\np.flush(0.1)",
        ("with Producer(away) as p, p:\n    p.send(TOPIC, order)\n    try:\n        p.flush(0.1)\n"
         "    except TimeoutError:\n        p.send(TOPIC, order)\n        raise KeyError"),
        ("import signal\nsignal.signal(signal.SIGALRM, signal.default_int_handler)\n"
         "with Producer(away) as p:\n    p.send(TOPIC, order)\n    signal.alarm(1)\n    p.flush(1000)"),
        "try:\n    with Producer(away) as p:\n        p.send(TOPIC, order)\n        raise TimeoutError\nfinally:\n    os._exit(1)",
        ("import threading\ndef refuse(_): raise RuntimeError\nthreading.Thread.start = refuse\n"
         "with Producer(away) as p:\n    p.send(TOPIC, order)\n    p.flush(0.1)"))
    with no_cluster() as away, concurrent.futures.ThreadPoolExecutor(len(endings)) as pool:
        head = f"_outbox.FLUSH_S = _outbox._process._exit_wait_s = 1000\naway, order = {away!r}, Order(total_cents=1)\n"
        for done in pool.map(lambda ending: script(n, head + ending), endings):
            assert done.returncode and "not confirmed in time: record 1 " in done.stderr, done.stderr


def test_records_are_stored_after_a_timeout_and_without_a_thread(n):
    done = script(n, f"""
import threading
_outbox._SILENCE_S = 100
def refuse(_): raise RuntimeError
for first in 0, 3:
    p = Producer({{'bootstrap.servers': SERVERS, 'linger.ms': 100000}})
    for i in range(first, first + 3):
        p.send(TOPIC, Order(id=i, total_cents={BAD} if i % 3 == 1 else {GOOD}))
    threading.Thread.start = refuse
p.flush(0)
""")
    assert "StillSending" in done.stderr and done.stderr.count("not sent: ") == 2, done.stderr
    assert sorted(i for _, _, i in stored(n, "late", [0])) == [0, 2, 3, 5]


def test_dropped_producers_are_limited(n):
    with no_cluster() as away:
        done = script(n, f"""
_outbox._DROPPED_MAX = 2
for i in range(8):
    p = Producer({away!r})
    p.send(TOPIC, Order(id=i, total_cents=1))
    try:
        p.flush(0)
    except TimeoutError:
        pass
while len(_outbox._process.unfinished) > 3:
    time.sleep(0.01)
""")
    assert (done.stderr.count("not sent: "), done.stderr.count("not confirmed in time: ")) == (5, 3), done.stderr


def test_other_partitions_proceed_while_one_is_offline():
    with node.Node("--nodes", "2", "--governance", "optional", "--set", "rebalance-after=0") as n:
        admin = AdminClient({"bootstrap.servers": n.kafka, "log_level": 0})
        admin.create_topics([NewTopic("spread", 7, replica_assignment=[[1]] * 6 + [[2]])])["spread"].result(100)
        n.change("POST", "/v1/apply", {"documents": [*OWNERS, TOPICS[1]]})
        install(n)
        m, settings = n.module("spread"), {"bootstrap.servers": n.kafka, "log_level": 0, "batch.num.messages": 10}
        keys = {i: f"k{i % 23}" for i in range(300)}
        away = {i for i, key in keys.items() if n.module("_routing").key_hash("consistent", key.encode()) % 7 == 6}
        bad = {*sorted(away)[3::11], *range(7, 300, 41)}

        def send(producer, numbers):
            for i in numbers:
                producer.send(m.TOPIC, m.Order(id=i, total_cents=BAD if i in bad else GOOD), key=keys.get(i))

        def flush(producer, timeout):
            """The IDs of the records that have failed, and of those that are pending."""
            try:
                producer.flush(timeout)
            except (n.package.NotSent, TimeoutError) as error:
                return [{record.value.id for record in records} for records in (getattr(error, "records", ()), error.pending)]
            return set(), set()

        running, failed = n.package.Producer(settings), set()
        send(running, range(50))
        failed |= flush(running, 100)[0]
        n.call("term", 2)
        node.wait(lambda: admin.list_topics("spread", 60).topics["spread"].partitions[6].leader < 0)
        send(running, range(50, 300))

        def only_the_offline_ones_wait():
            more, pending = flush(running, 0.1)
            failed.update(more)
            return pending == away - set(range(50))
        node.wait(only_the_offline_ones_wait)

        keyless = n.package.Producer(settings | {"sticky.partitioning.linger.ms": 0})
        send(keyless, range(300, 400))
        keyless.flush(100)
        impatient = n.package.Producer(settings | {"message.timeout.ms": 500})
        impatient.send(m.TOPIC, m.Order(id=999, total_cents=GOOD), key=keys[min(away)])
        assert flush(impatient, 100) == [{999}, set()]

        n.call("start", 2, "--wait")
        more, pending = flush(running, 200)
        assert (failed | more, pending) == (bad, set())
        found = stored(n, "spread", range(7))
        assert sorted(i for _, _, i in found) == sorted(set(range(400)) - bad)
        assert found == sorted(found, key=lambda record: (record[0], record[2]))


def test_a_record_expires_from_its_send(n):
    """The client's own timeout would start only with the record's round."""
    m, sending = n.module("spread"), n.module("_sending")
    producer = n.package.Producer({"bootstrap.servers": n.kafka, "log_level": 0})
    producer.send(m.TOPIC, m.Order(total_cents=GOOD), key="k")
    producer.flush(100)
    os.kill(n.pid(), signal.SIGSTOP)
    try:
        for i in range(2):
            producer.send(m.TOPIC, m.Order(id=i, total_cents=GOOD), key="k")
            with contextlib.suppress(TimeoutError):
                producer.flush(10 * sending._STEP_S)
        for sender in producer._outbox._senders.values():
            sender._timeout_s = 0
        try:
            producer.flush(100)
            raise AssertionError("a stopped node has stored them")
        except n.package.NotSent as error:
            assert [refusal.action for refusal in error.refusals] == ["later"] * 2 and not error.pending
    finally:
        os.kill(n.pid(), signal.SIGCONT)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
