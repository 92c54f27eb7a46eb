"""Small applications of a generated package. They use only what release 0.4.0 had, and return what a user would observe.

    programs.py SERVERS RUN    prints the results as JSON; the package `contracts` must be in PYTHONPATH

RUN distinguishes the consumer groups and the written keys of one execution. The programs for AsyncAPI channels use what
release 0.5.0 had, and run if the package has those channels."""
import concurrent.futures
import contextlib
import dataclasses
import datetime
import decimal
import importlib.util
import itertools
import json
import socket
import sys

import confluent_kafka
import pydantic
import pydantic_core
from contracts import (
    Consumer,
    Invalid,
    NotSent,
    Producer,
    clicks,
    numbers,
    orders,
    rows,
)

SERVERS, RUN = sys.argv[1:]
SETTINGS = {"bootstrap.servers": SERVERS, "fetch.wait.max.ms": 10, "log_level": 0}
ORDER = b'{"orderId":"o-1","totalCents":990,"placedAt":"2026-01-02T03:04:05Z","lines":[{"unitPrice":1.50}],"giftWrap":true}'


def consumer(group, topic=numbers.TOPIC):
    return Consumer(SETTINGS, f"{RUN}-{group}", topic)


def take(source):
    return next(record for record in (source.poll() for _ in range(100)) if record)


def committed(group):
    with contextlib.closing(confluent_kafka.Consumer({**SETTINGS, "group.id": f"{RUN}-{group}"})) as client:
        return client.committed([confluent_kafka.TopicPartition("numbers", 0)], 100)[0].offset


def own_records(group, topic, count):
    """Those that this execution has written, by partition and offset."""
    with consumer(group, topic) as source:
        own = (record for record in source if dict(record.headers).get("run") == RUN.encode())
        return sorted(itertools.islice(own, count), key=lambda record: (record.partition, record.offset))


def reads_in_chunks():
    with consumer("chunks") as source:
        return [[record.value.id for record in itertools.islice(source, 3)] for _ in range(3)]


def polls_once_in_each_run():
    found = []
    for _ in range(2):
        source = consumer("runs")
        found.append(take(source).value.id)
        source.close()
    return found


def polls_in_a_block():
    with consumer("block") as source:
        found = [take(source).value.id for _ in range(3)]
    return found, committed("block")


def leaves_its_loop():
    with consumer("break") as source:
        for record in source:
            if record.value.id == 4:
                break
    return committed("break")


def closes_in_its_loop():
    source, found = consumer("close"), []
    for record in source:
        found.append(record.value.id)
        if len(found) == 2:
            source.close()
    return found, committed("close")


def returns_its_own_json():
    order = orders.TOPIC.decode(b'{"orderId":"o-1","totalCents":990}')
    adapter = pydantic.TypeAdapter(orders.Order)
    return [adapter.dump_json(order, by_alias=True, exclude_none=True).decode(), sorted(adapter.dump_python(order)),
            sorted(pydantic_core.to_jsonable_python([order])[0]), pydantic.TypeAdapter(rows.Row).dump_python(rows.Row(row_id=1), by_alias=True)]


def accepts_its_own_json():
    order = pydantic.TypeAdapter(orders.Order).validate_python({"order_id": "o-1", "lines": [{"unit_price": "2.50"}]})
    return orders.TOPIC.encode(order).decode()


def converts_values():
    order = orders.TOPIC.decode(ORDER)
    row = rows.TOPIC.encode(rows.Row(row_id=-300))
    return [order.order_id, order.placed_at == datetime.datetime(2026, 1, 2, 3, 4, 5, tzinfo=datetime.UTC),
            order.lines[0].unit_price == decimal.Decimal("1.5"), list(dataclasses.asdict(order)), row.hex(), rows.TOPIC.decode(row).row_id]


def sends_invalid_values():
    found = []
    with Producer(SERVERS) as producer:
        for value in orders.Order(order_id="o-1", total_cents=-1), orders.Order(order_id=7), None:
            try:
                producer.send(orders.TOPIC, value)
            except Invalid as error:
                found.append([error.code, error.path])
    return found


def sends_by_key():
    with Producer(SERVERS) as producer:
        for number in range(24):
            producer.send(clicks.TOPIC, b"%d" % number, key=f"visitor-{number % 8}", headers={"run": RUN})
    return [[record.partition, record.key.decode(), record.value.decode()] for record in own_records("keys", clicks.TOPIC, 24)]


def learns_of_a_rejection():
    producer, found = Producer(SERVERS), []
    for cents in 5, 5000, 6:
        producer.send(orders.TOPIC, orders.Order(order_id="o-1", total_cents=cents), headers={"run": RUN})
        try:
            producer.flush()
        except NotSent as error:
            found += [refusal.action for refusal in error.refusals]
    return found, [record.value.total_cents for record in own_records("rejection", orders.TOPIC, 2)]


def sends_while_no_node_responds():
    found = []
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        producer = Producer({"bootstrap.servers": f"127.0.0.1:{closed.getsockname()[1]}", "message.timeout.ms": 1000, "log_level": 0})
        producer.send(clicks.TOPIC, b"1")
        for timeout in 0, 100:
            try:
                producer.flush(timeout)
            except TimeoutError:
                pass
            except NotSent as error:
                found += [refusal.action for refusal in error.refusals]
    return found


def finds_handlers_by_class():
    events, found = importlib.import_module("contracts.events"), []
    handlers = {events.Order: "ordered", events.Payment: "paid"}
    with consumer("classes", events.TOPIC) as source:
        for record in itertools.islice(source, 4):
            try:
                found.append(f"{type(record.value).__name__} {handlers.get(type(record.value))}")
            except Invalid:
                found.append("invalid")
    return found


def reads_envelopes():
    topic = importlib.import_module("contracts.envelopes").TOPIC
    return [type(topic.decode(b'{"type":"%s","itemId":"a"}' % name)).__name__ for name in (b"added", b"removed")]


def sends_a_message():
    notices = importlib.import_module("contracts.notices")
    with Producer(SERVERS) as producer:
        producer.send(notices.TOPIC, notices.TOPIC.decode(b'{"id":"n"}'), headers={"run": RUN})
    return [name for name, _ in own_records("notices", notices.TOPIC, 1)[0].headers]


PROGRAMS = (reads_in_chunks, polls_once_in_each_run, polls_in_a_block, leaves_its_loop, closes_in_its_loop, returns_its_own_json,
            accepts_its_own_json, converts_values, sends_invalid_values, sends_by_key, learns_of_a_rejection, sends_while_no_node_responds)
if importlib.util.find_spec("contracts.events"):
    PROGRAMS += (finds_handlers_by_class, reads_envelopes, sends_a_message)

if __name__ == "__main__":
    with concurrent.futures.ThreadPoolExecutor(len(PROGRAMS)) as pool:
        print(json.dumps({program.__name__: result for program, result in zip(PROGRAMS, pool.map(lambda program: program(), PROGRAMS))}))
