"""The generated Producer and Consumer lose no record, and the generated classes keep their fields under pydantic."""
import asyncio
import concurrent.futures
import contextlib
import importlib
import itertools
import json
import os
import random
import signal
import subprocess
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "system"))
import confluent_kafka
import pydantic
import pydantic_core

import node

ORDER = {"type": "object", "required": ["id", "total"], "properties": {
    "id": {"type": "integer"}, "total": {"type": "integer", "minimum": 0}, "noteText": {"type": "string"},
    "line": {"type": "object", "properties": {"unitPrice": {"type": "integer"}}}}}
RULED = {"value": {"format": "json", "schema": ORDER}, "rules": [{"name": "limit", "expression": "value.total <= 1000"}]}
TOPICS = {
    **dict.fromkeys(("callers", "tasks", "exits", "threads", "slow", "green", "read"), RULED),
    "signed": {**RULED, "partitions": 3, "signing": {"required": True}},
    **{name: {**RULED, "partitions": 5, "key": {"partitioner": name}} for name in ("murmur2", "crc32", "any")},
    "unstated": {**RULED, "partitions": 5},
    "twins": {"value": {"format": "json", "schema": {"type": "object", "properties": {
        "aB": {"type": "integer"}, "a_b": {"type": "integer"}}}}},
    "avro": {"value": {"format": "avro", "schema": {"type": "record", "name": "Order", "fields": [
        {"name": "noteText", "type": ["null", "string"], "default": None}]}}}}
GOOD, BAD = 5, 5000
_packages = itertools.count()


@contextlib.contextmanager
def shared():
    with node.Node("--set", "group-initial-rebalance-delay=0s") as n:
        n.key, n.package = os.path.join(n.base, "shop.key"), f"delivery{next(_packages)}"
        made = subprocess.check_output([node.BINARY, "key", "new", "--kid", "shop/k1", "--out", n.key, "-o", "json"])
        n.change("POST", "/v1/apply", {"documents": [
            {"kind": "Team", "name": "t"},
            {"kind": "Producer", "name": "shop", "team": "t", "topics": ["*"], "principals": ["anonymous"],
             "keys": [{"id": "k1", "public_key": json.loads(made)["public_key"]}]},
            *({"kind": "Topic", "name": name, "team": "t", "type": "com.example.Order", **rest} for name, rest in TOPICS.items())]})
        n.folder = os.path.join(n.base, n.package)
        subprocess.run([node.BINARY, "generate", "python", n.folder, "--data", n.data], check=True, stdout=subprocess.DEVNULL)
        sys.path.insert(0, n.folder)
        n.produce("read", [json.dumps({"id": i, "total": GOOD}) for i in range(5)])
        yield n


def modules(n, topic):
    return importlib.import_module(n.package), importlib.import_module(f"{n.package}.{topic}")


def stored(n, topic):
    """(partition, key, id) of each record, in the order of each partition."""
    lines = n.kcat("-C", "-t", topic, "-e", "-q", "-X", "fetch.wait.max.ms=10", "-f", "%p %k %s\n").stdout.splitlines()
    return [(int(p), key, json.loads(value)["id"]) for p, key, value in (line.split(" ", 2) for line in lines)]


def rejected(package, call):
    try:
        call()
    except package.NotSent as error:
        assert [record.refusal for record in error.records] == error.refusals
        return [record.value.id for record in error.records]
    return []


def script(n, topic, text, prelude=""):
    head = f"import os, sys\nfrom {n.package} import *\nfrom {n.package}.{topic} import *\nSERVERS = {n.kafka!r}\n"
    return subprocess.run([sys.executable, "-c", prelude + head + text], cwd=n.folder, capture_output=True, text=True,
                          timeout=200, check=False)


def test_neighbours_are_stored_once_and_in_order(n):
    """Four threads share a producer that signs, with batches so small that many would be in flight."""
    package, m = modules(n, "signed")
    bad = set(random.Random(1).sample(range(1200), 30)) | {0, 1, 2, 299}
    producer = package.Producer({"bootstrap.servers": n.kafka, "batch.num.messages": 25, "queue.buffering.max.messages": 200}, n.key)

    def work(thread):
        own = range(thread * 300, thread * 300 + 300)
        for i in own:
            producer.send(m.TOPIC, m.Order(id=i, total=BAD if i in bad else GOOD), key=f"k{i % 7}" if i % 5 else None)
        assert rejected(package, lambda: producer.flush(200)) == sorted(bad & set(own))
        finished.wait(200)

    finished = threading.Barrier(4)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(work, range(4)))
    found = stored(n, "signed")
    assert sorted(i for _, _, i in found) == sorted(set(range(1200)) - bad)
    for partition, thread in itertools.product(range(3), range(4)):
        ids = [i for p, _, i in found if p == partition and i // 300 == thread]
        assert ids == sorted(ids)
    assert len({(p, key) for p, key, _ in found if key}) == 7


def test_an_overtaken_record_is_reported(n):
    sending = importlib.import_module(n.package + "._sending")
    attempt = [sending.Outgoing("t", None, b"", [], number, error=code and confluent_kafka.KafkaError(code))
               for number, code in enumerate((87, 87, None, 87, 87))]
    final, again = sending.sort_out(attempt)
    assert [(record.number, why.action) for record, why in final] == [(0, "one by one"), (1, "one by one")]
    assert again == [attempt[3:]]


def test_who_gets_an_error(n):
    package, m = modules(n, "callers")
    producer = package.Producer(n.kafka)

    def send(i, total):
        producer.send(m.TOPIC, m.Order(id=i, total=total))

    with concurrent.futures.ThreadPoolExecutor(1) as other:
        other.submit(send, 1, BAD).result()
        send(2, GOOD)
        assert rejected(package, producer.flush) == [1]  # its thread is alive, and has never flushed
        assert rejected(package, producer.flush) == []
        assert other.submit(rejected, package, producer.flush).result() == [1]
        other.submit(send, 3, BAD).result()
        assert rejected(package, producer.flush) == []
    send(4, GOOD)
    assert rejected(package, producer.flush) == [3]  # its thread has ended

    async def task(i, total):
        send(i, total)
        await asyncio.sleep(0)
        return rejected(package, producer.flush)

    async def both():
        return await asyncio.gather(task(5, GOOD), task(6, BAD))

    assert asyncio.run(both()) == [[], [6]]
    assert [i for _, _, i in stored(n, "callers")] == [2, 4, 5]


def test_a_task_flushes_in_a_thread(n):
    package, m = modules(n, "tasks")

    async def main():
        producer, flushed = package.Producer(n.kafka), asyncio.Event()

        async def task(i, total):
            producer.send(m.TOPIC, m.Order(id=i, total=total))
            if total == BAD:
                await flushed.wait()
            found = await asyncio.to_thread(rejected, package, producer.flush)
            flushed.set()
            return found

        producer.send(m.TOPIC, m.Order(id=0, total=GOOD))  # the tasks inherit this context
        assert await asyncio.gather(task(1, BAD), task(2, GOOD)) == [[1], []]
        await asyncio.get_running_loop().run_in_executor(None, producer.send, m.TOPIC, m.Order(id=3, total=BAD))
        assert rejected(package, producer.flush) == [3]

    asyncio.run(main())


def test_exceptions_and_exit(n):
    sends = ("def send(p, first):\n    for i in range(first, first + 3):\n"
             f"        p.send(TOPIC, Order(id=i, total={BAD} if i % 3 == 1 else {GOOD}), key=f'o-{{i}}')\n"
             "settings = {'bootstrap.servers': SERVERS, 'linger.ms': 100000}\n")
    endings = ("with Producer(settings) as p:\n    send(p, 0)\n    p.send(TOPIC, Order(id=99, total=-1))",
               "send(Producer(settings), 3)",
               "import multiprocessing\nmultiprocessing.get_context('fork').Process(target=lambda: send(Producer(settings), 6)).start()",
               # A Producer from before a fork: the child sends its own records, and only the parent the earlier ones.
               ("import multiprocessing\np = Producer(settings)\n"
                "multiprocessing.get_context('fork').Process(target=lambda: send(p, 9)).start()"),
               (f"import os\np = Producer(settings)\np.send(TOPIC, Order(id=15, total={GOOD}))\n"
                "os.wait() if os.fork() else send(p, 12)"))
    for index, ending in enumerate(endings):
        said = script(n, "exits", sends + ending).stderr
        assert said.count("not sent: ") == 1 and f"with key 'o-{index * 3 + 1}'" in said, said
        assert ("Invalid: payload.invalid" in said) == (index == 0), said
    assert [i for _, _, i in stored(n, "exits")] == [0, 2, 3, 5, 6, 8, 9, 11, 12, 14, 15]


def test_the_producers_threads_import_nothing(n):
    """The child of a fork during an import would wait for that module's lock forever."""
    watch = ("import threading, types\nmain = threading.get_ident()\n"
             "def find_spec(name, *_):\n    if threading.get_ident() != main:\n        print(name)\n"
             "sys.meta_path.insert(0, types.SimpleNamespace(find_spec=find_spec))\n")
    done = script(n, "threads", f"{watch}with Producer(SERVERS) as p:\n    for total in {GOOD}, {BAD}:\n"
                                "        p.send(TOPIC, Order(id=1, total=total))")
    assert "NotSent: 1 not taken" in done.stderr and done.stdout == "", done


def test_a_timeout_names_the_records(n):
    package, m = modules(n, "slow")
    with package.Producer(n.kafka) as producer:
        os.kill(n.pid(), signal.SIGSTOP)
        try:
            producer.send(m.TOPIC, m.Order(id=1, total=GOOD))
            producer.flush(0.1)
            raise AssertionError("a stopped node has stored it")
        except TimeoutError as error:
            assert [record.value.id for record in error.pending] == [1]
        finally:
            os.kill(n.pid(), signal.SIGCONT)
    assert [i for _, _, i in stored(n, "slow")] == [1]


def test_greenlets_run_while_a_record_waits(n):
    text = f"""
import signal, time
with Producer(SERVERS) as p:
    os.kill({n.pid()}, signal.SIGSTOP)
    for i in range(3):
        p.send(TOPIC, Order(id=i, total={BAD} if i == 1 else {GOOD}))
    time.sleep(0.1)
    os.kill({n.pid()}, signal.SIGCONT)
"""
    try:
        said = script(n, "green", text, "import gevent.monkey\ngevent.monkey.patch_all()\n").stderr
    finally:
        os.kill(n.pid(), signal.SIGCONT)
    assert "NotSent" in said and [i for _, _, i in stored(n, "green")] == [0, 2], said


def test_the_partitioner_of_the_contract(n):
    package, _ = modules(n, "crc32")
    expected = {"murmur2": "murmur2_random", "crc32": "consistent_random", "any": "fnv1a", "unstated": "murmur2_random"}
    with package.Producer({"bootstrap.servers": n.kafka, "partitioner": "fnv1a"}) as producer:
        for topic, i in itertools.product(expected, range(20)):
            m = modules(n, topic)[1]
            producer.send(m.TOPIC, m.Order(id=i, total=GOOD), key=f"k{i}")
    for topic, name in expected.items():
        n.produce(topic, [f'k{i}|{{"id": {i}, "total": 1}}' for i in range(20)], "-K", "|", "-X", "partitioner=" + name)
        found = stored(n, topic)
        assert len(found) == 40 and len(set(found)) == 20, topic


def committed(n, group):
    client = confluent_kafka.Consumer({"bootstrap.servers": n.kafka, "group.id": group})
    with contextlib.closing(client):
        return max(client.committed([confluent_kafka.TopicPartition("read", 0)], 60)[0].offset, 0)


def take(consumer):
    return next(record for record in (consumer.poll() for _ in range(100)) if record)


def test_only_handled_records_are_committed(n):
    package, m = modules(n, "read")

    def fail(consumer):
        for record in consumer:
            assert record.offset != 2

    def catch(consumer):
        with contextlib.suppress(AssertionError):
            fail(consumer)

    def catch_and_commit(consumer):
        catch(consumer)
        consumer.commit()

    def leave(consumer):
        for record in consumer:
            if record.offset == 2:
                break

    def close(consumer):
        for record in consumer:
            if record.offset == 2:
                consumer.close()

    def commit(consumer):
        leave(consumer)
        consumer.commit()

    def poll(consumer):
        assert [take(consumer).offset for _ in range(3)] == [0, 1, 2]

    def poll_and_fail(consumer):
        poll(consumer)
        raise AssertionError

    ways = {fail: 2, catch: 2, catch_and_commit: 3, leave: 2, close: 2, commit: 3, poll: 3, poll_and_fail: 2}

    def play(way):
        with contextlib.suppress(AssertionError), package.Consumer(n.kafka, way.__name__, m.TOPIC) as consumer:
            way(consumer)
        return committed(n, way.__name__)

    with concurrent.futures.ThreadPoolExecutor(len(ways)) as pool:
        assert dict(zip(ways, pool.map(play, ways))) == ways


def is_stuck(call):
    try:
        call()
    except RuntimeError as error:
        assert "call commit()" in str(error)
        return True
    return False


def test_a_second_loop_gets_the_failed_record(n):
    package, m = modules(n, "read")

    def handle(record):
        assert record.offset != 2

    def loop(records):
        for record in records:
            handle(record)

    with package.Consumer(n.kafka, "again", m.TOPIC) as consumer:
        for way in (lambda: loop(itertools.islice(consumer, 5)), lambda: loop(record for record in consumer),
                    lambda: list(map(handle, consumer))):
            with contextlib.suppress(AssertionError):
                way()
        assert is_stuck(consumer.poll)
        assert consumer.poll().offset == 2
        assert next(iter(consumer)).offset == 3  # this confirms the record of poll
    assert committed(n, "again") == 3


def test_no_loop_repeats_a_record_without_end(n):
    package, m = modules(n, "read")
    with package.Consumer(n.kafka, "batches", m.TOPIC) as consumer:
        assert [[record.offset for record in itertools.islice(consumer, 2)] for _ in range(3)] == [[0, 1], [1, 2], [2, 3]]
        consumer.commit()
        assert [next(iter(consumer)).offset for _ in range(3)] == [4, 4, 4]
        assert is_stuck(lambda: list(itertools.islice(consumer, 1)))
    assert committed(n, "batches") == 4

    def job(commits=False):
        with package.Consumer(n.kafka, "job", m.TOPIC) as consumer:
            for record in consumer:
                assert record.offset == 0
                if commits:
                    consumer.commit()
                break

    assert [is_stuck(job) for _ in range(3)] == [False, False, True]
    job(commits=True)
    assert committed(n, "job") == 1


def test_a_killed_process_and_a_rebalance(n):
    """The handler outlasts many periodic commits, and in the second case the consumer's membership."""
    package, m = modules(n, "read")
    done = script(n, "read", "import confluent_kafka as k\n"
                  "watch = k.Consumer({'bootstrap.servers': SERVERS, 'group.id': 'killed'})\n"
                  "for r in Consumer({'bootstrap.servers': SERVERS, 'auto.commit.interval.ms': 10, 'session.timeout.ms': 6000},\n"
                  "                  'killed', TOPIC):\n"
                  "    while r.offset == 2:\n"
                  "        if watch.committed([k.TopicPartition('read', 0)], 60)[0].offset >= 2:\n"
                  "            os.kill(os.getpid(), 9)")
    assert done.returncode == -signal.SIGKILL and committed(n, "killed") == 2, done.stderr
    settings = {"bootstrap.servers": n.kafka, "session.timeout.ms": 6000, "max.poll.interval.ms": 6000}
    with package.Consumer(settings, "killed", m.TOPIC) as slow:
        assert take(slow).offset == 2
        with package.Consumer(settings, "killed", m.TOPIC) as successor:
            assert take(successor).offset == 2


def test_pydantic(n):
    m, twins, avro = (modules(n, name)[1] for name in ("read", "twins", "avro"))
    data = {"id": 1, "total": 2, "noteText": "x", "line": {"unitPrice": 3}}
    order = m.Order(id=1, total=2, note_text="x", line=m.Line(unit_price=3))
    adapter = pydantic.TypeAdapter(m.Order)
    assert adapter.validate_python(data) == adapter.validate_json(json.dumps(data)) == order
    assert adapter.validate_python({"id": 1, "total": 2, "note_text": "x"}).note_text == "x"
    assert adapter.dump_python(order) == pydantic_core.to_jsonable_python(order) == data
    assert "noteText" in adapter.json_schema()["properties"]
    assert pydantic.create_model("Body", orders=(list[m.Order], ...))(orders=[data]).orders == [order]
    assert json.loads(m.TOPIC.encode(adapter.validate_python(data))) == data
    assert pydantic.TypeAdapter(avro.Order).validate_python({"noteText": "x"}).note_text == "x"
    for extra in {"noteText": "x"}, 5:
        given = {"id": 1, "total": 2, "extra_": extra}
        for value in adapter.validate_python(given), adapter.validate_json(json.dumps(given)):
            assert json.loads(m.TOPIC.encode(value)) == {"id": 1, "total": 2}
    assert all("extra_" not in json.dumps(adapter.json_schema(mode=mode)) for mode in ("validation", "serialization"))
    for one in {"aB": 1}, {"a_b": 1}:
        assert json.loads(twins.TOPIC.encode(pydantic.TypeAdapter(twins.Order).validate_python(one))) == one


if __name__ == "__main__":
    node.main(sys.modules[__name__])
