"""The generated Python package: its files, the defaults that it assumes, and its Producer during an outage."""
import concurrent.futures
import contextlib
import dataclasses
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
import zlib

import confluent_kafka
from confluent_kafka.admin import AdminClient, NewTopic
from suites import needs

import node

CASE_DEFAULTS = needs("generated")
ORDER = {"type": "object", "properties": {"id": {"type": "integer"}, "totalCents": {"type": "integer"}, "nextOrder": {"$ref": "#"}}}
TOPICS = [{"kind": "Topic", "name": name, "team": "t", "type": "com.example.Order", "partitions": partitions,
           "value": {"format": "json", "schema": ORDER}, "rules": [{"name": "limit", "expression": "value.totalCents <= 1000"}]}
          for name, partitions in (("read", 1), ("spread", 7), ("late", 1), ("jobs", 1))]
OWNERS = [{"kind": "Team", "name": "t"}, {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]}]
GOOD, BAD = 5, 5000
_packages = itertools.count()


def generate(directory, *flags, topics=TOPICS):
    file = pathlib.Path(directory).with_suffix(".json")
    file.write_text(json.dumps(topics))
    done = subprocess.run([node.BINARY, "generate", "python", directory, "-f", file, *flags], capture_output=True, text=True, check=False)
    assert done.returncode == 0 and len(done.stdout.splitlines()) == 1, done


def install(n):
    n.directory = os.path.join(n.base, f"package{next(_packages)}")
    generate(n.directory)
    sys.path.insert(0, n.directory)
    n.package = importlib.import_module(os.path.basename(n.directory))
    n.module = lambda name: importlib.import_module(f"{n.package.__name__}.{name}")


@contextlib.contextmanager
def shared():
    with node.Node("--set", "group-initial-rebalance-delay=0s", "--set", "groups-partitions=1") as n:
        n.change("POST", "/v1/apply", {"documents": OWNERS + TOPICS})
        install(n)
        yield n


def script(n, text):
    name = n.package.__name__
    head = f"import os, sys, time\nfrom {name} import *\nfrom {name} import _buffer\nfrom {name}.late import *\nSERVERS = {n.kafka!r}\n"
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


def test_the_output_does_not_depend_on_the_directory():
    def files(directory, *flags, topics=TOPICS):
        generate(directory, "--package", "p", *flags, topics=topics)
        return {path.relative_to(directory): path.is_file() and path.read_bytes() for path in directory.rglob("*")}

    framed = {"kind": "Topic", "name": "rows", "team": "t", "value": {"format": "avro", "framing": "confluent", "schema": {"type": "long"}}}
    with tempfile.TemporaryDirectory() as base:
        for number, (old, new) in enumerate(itertools.product(((), ("--asyncio",)), repeat=2)):
            used, fresh = pathlib.Path(base, f"used{number}"), pathlib.Path(base, f"fresh{number}")
            files(used, *old, topics=[*TOPICS, framed])
            (used / "p/_mine.py").write_bytes(b"mine")
            assert files(used, *new) == files(fresh, *new) | {pathlib.Path("p/_mine.py"): b"mine"}, (old, new)


def test_a_package_has_the_defaults_of_its_contracts():
    kept = {"key.partitioner": "any", "value.formats": "annotate"}
    topics = [TOPICS[0], TOPICS[1] | {"policy_defaults": kept}, TOPICS[2] | {"policy_defaults": kept, "key": {"partitioner": "crc32"}}]
    with tempfile.TemporaryDirectory() as base:
        generate(os.path.join(base, "p"), topics=topics)
        plain, keeping, stating = (pathlib.Path(base, "p/p", topic["name"] + ".py").read_text() for topic in topics)
    assert "partitioner" not in plain and "formats_count=True" in plain
    assert "partitioner" not in keeping and "formats_count" not in keeping
    assert 'partitioner="crc32"' in stating


def test_keys_go_where_the_contract_in_the_cluster_puts_them(n):
    """The package's file names no partitioner. Half of the topics are created while their records wait."""
    hashes = {"any": zlib.crc32, "crc32": zlib.crc32, "murmur2": n.module("_murmur").murmur2}
    m, keys = n.module("spread"), [f"key-{i}" for i in range(20)]
    topics = [(f"by-{name}{suffix}", name) for suffix in ("", "-new") for name in hashes]
    documents = [TOPICS[1] | {"name": topic, "key": {"partitioner": name}} for topic, name in topics]
    n.change("POST", "/v1/apply", {"documents": documents[:3]})
    with n.package.Producer({"bootstrap.servers": n.kafka, "log_level": 0}) as producer:
        for (topic, _), (i, key) in itertools.product(topics, enumerate(keys * 2)):
            producer.send(dataclasses.replace(m.TOPIC, name=topic), m.Order(id=i, total_cents=GOOD), key=key)
        with contextlib.suppress(TimeoutError):
            producer.flush(1)
        n.change("POST", "/v1/apply", {"documents": documents[3:]})
    for topic, name in topics:
        sent = [(hashes[name](key.encode()) % 7, key, i) for i, key in enumerate(keys * 2)]
        assert stored(n, topic, range(7)) == sorted(sent, key=lambda record: record[0]), topic


def test_a_topic_without_partitions_is_reported(n):
    m = n.module("spread")
    producer = n.package.Producer({"bootstrap.servers": n.kafka, "log_level": 0, "topic.metadata.propagation.max.ms": 0})
    for name in "absent", "absent", "in valid":
        producer.send(dataclasses.replace(m.TOPIC, name=name), m.Order(total_cents=GOOD), key="k")
        try:
            producer.flush(100)
            raise AssertionError(f"{name} has stored it")
        except n.package.NotSent as error:
            assert len(error.records) == 1 and not error.pending, error


def test_keys_go_where_librdkafka_puts_them(n):
    rng, routing = random.Random(1), n.module("_routing")
    keys = [None, b"", *(rng.randbytes(size) for size in range(1, 40))]
    for name in "consistent", "consistent_random", "murmur2", "murmur2_random", "fnv1a", "fnv1a_random":
        client, found = confluent_kafka.Producer({"bootstrap.servers": n.kafka, "partitioner": name}), {}
        for key in keys:
            client.produce("spread", b'{"totalCents":1}', key, on_delivery=lambda _, sent, found=found: found.update({sent.key(): sent.partition()}))
        assert client.flush(100) == 0
        hashes = {key: routing.key_hasher(name)(key) for key in keys}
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
        head = f"_buffer.FLUSH_S = _buffer._process._exit_wait_s = 1000\naway, order = {away!r}, Order(total_cents=1)\n"
        for done in pool.map(lambda ending: script(n, head + ending), endings):
            assert done.returncode and "not confirmed in time: record 1 " in done.stderr, done.stderr


def test_records_are_stored_after_a_timeout_and_without_a_thread(n):
    done = script(n, f"""
import threading
_buffer._SILENCE_S = 100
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


def test_a_job_fails_unless_its_records_are_stored_or_an_exception_has_named_them(n):
    good, bad = f"p.send(TOPIC, Order(id=1, total_cents={GOOD}))", f"p.send(TOPIC, Order(id=1, total_cents={BAD}))"
    child = ("import multiprocessing\ndef job():\n    {}\n"
             "c = multiprocessing.get_context('fork').Process(target=job)\nc.start()\nc.join()\nprint(c.exitcode)")
    endings = {good: (0, ""), bad: (120, ""), f"{bad}\ndel p": (120, ""), f"{bad}\nraise KeyError": (1, ""),
               f"with p:\n    {bad}\n    sys.exit(0)": (120, ""),
               f"try:\n    {bad}\n    p.flush()\nexcept NotSent:\n    pass": (0, ""),
               f"{bad}\nout = open(1, 'w', closefd=False)\nout.write('kept')": (120, "kept"),
               child.format(bad): (0, "120\n"), child.format(good): (0, "0\n")}
    head = f"from {n.package.__name__}.jobs import *\np = Producer(SERVERS)\n"
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        for expected, done in zip(endings.values(), pool.map(lambda ending: script(n, head + ending), endings), strict=True):
            assert (done.returncode, done.stdout) == expected, done


def test_dropped_producers_are_limited(n):
    with no_cluster() as away:
        done = script(n, f"""
_buffer._DROPPED_MAX = 2
for i in range(8):
    p = Producer({away!r})
    p.send(TOPIC, Order(id=i, total_cents=1))
    try:
        p.flush(0)
    except TimeoutError:
        pass
while len(_buffer._process.unfinished) > 3:
    time.sleep(0.01)
""")
    assert (done.stderr.count("not sent: "), done.stderr.count("not confirmed in time: ")) == (5, 3), done.stderr


def test_other_partitions_proceed_while_one_is_offline():
    with node.Node("--nodes", "2", "--governance", "optional", "--set", "rebalance-after=0") as n:
        admin = AdminClient({"bootstrap.servers": n.kafka, "log_level": 0})
        admin.create_topics([NewTopic("spread", 7, replica_assignment=[[1]] * 6 + [[2]])])["spread"].result(100)
        n.change("POST", "/v1/apply", {"documents": [*OWNERS, TOPICS[1] | {"replicas": 1}]})
        install(n)
        m, settings = n.module("spread"), {"bootstrap.servers": n.kafka, "log_level": 0, "batch.num.messages": 10}
        keys = {i: f"key{i % 23}" for i in range(300)}
        away = {i for i, key in keys.items() if n.module("_routing").key_hasher("murmur2")(key.encode()) % 7 == 6}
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
        for sender in producer._buffer._senders.values():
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
