"""The generated package against real nodes."""
import asyncio
import dataclasses
import datetime
import importlib
import json
import os
import subprocess
import sys
import zlib
from decimal import Decimal

import own_models
import pytest
from support.client_config_cluster import WAYS, secured, topic_of

ORDER = {"title": "Order", "type": "object", "required": ["total"], "properties": {
    "total": {"type": "integer", "minimum": 0}, "mailTo": {"type": "string"}, "currency": {"type": "string", "default": "EUR"}}}
AVRO = {"type": "record", "name": "Order", "fields": [
    {"name": "total", "type": "int"}, {"name": "atTime", "type": {"type": "long", "logicalType": "timestamp-millis"}, "default": 0},
    {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 4, "scale": 2}, "default": "d"},
    {"name": "parent", "type": ["null", "Order"], "default": None}]}
PROTO = """syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "common/money.proto"; message Other {}
message Order { int32 total = 1; google.protobuf.Timestamp at = 2; Money price = 3; }
//// file common/money.proto
syntax = "proto3"; message Money { int64 cents = 1; }"""
SCHEMAS = {"json": ORDER, "msgpack": ORDER, "avro": AVRO, "protobuf": PROTO}
FRAMINGS = ("none", "confluent", "header")
RETRY = {"retry": ["100ms", "100ms"], "derived_topics": "unlisted"}
MASK = {"personal": {"mode": "mask", "fields": ["/mailTo"]}}
TOPICS = {
    **{f"{form}.{framing}": {"type": "Order", "value": {"format": form, "framing": framing, "schema": schema}}
       for form, schema in SCHEMAS.items() for framing in FRAMINGS},
    "clash": {"value": {"format": "protobuf", "schema": 'syntax = "proto3"; message Order { Order next = 1; string id = 2; }'}},
    "types": {"value": {"format": "protobuf", "framing": "confluent", "subjects": "record", "schema": PROTO}},
    "listed": {"value": {"format": "protobuf", "framing": "confluent", "subjects": "record", "schema": PROTO.replace(
        "Other {}", "Other { oneof type { Order order = 1; Money money = 2; } }")}},
    "union": {"value": {"format": "avro", "framing": "confluent", "subjects": "record", "schema": [AVRO, AVRO | {
        "name": "Refund", "fields": AVRO["fields"][:1]}]}},
    "enforced": {"partitions": 3, "key": {"partitioner": "crc32"}}, "quarantined": {"mode": "quarantine"},
    "crc": {"partitions": 3, "key": {"partitioner": "crc32"}},
    "masked": MASK | RETRY, "masked.trace": MASK, "masked.once": MASK | {"once": {"header": "id"}}, "retried": RETRY, "stream": RETRY, "plain": {},
    **{f"own.{form}": RETRY | {"value": {"format": form, "framing": framing, "formats": "assert", "schema": own_models.Order.model_json_schema()}}
       for form, framing in (("json", "none"), ("msgpack", "confluent"))},
    "own.avro": {"value": {"format": "avro", "schema": AVRO}},
    "unretried": {}, "unretried.retry-1.g": {},
    "changing": RETRY, "shared": {"partitions": 2}, "table": {"retention": {"cleanup": "compact"}, "key": {"format": "string", "required": True}}}


@pytest.fixture(scope="module")
def package(writ, tmp_path_factory):
    directory = tmp_path_factory.mktemp("features")
    documents = [{"kind": "Team", "name": "t"},
                 {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]},
                 {"kind": "Grant", "name": "g", "principals": ["anonymous"], "role": "consumer", "topics": ["*"], "groups": ["*"]},
                 *({"kind": "Topic", "name": name, "team": "t", "value": {"format": "json", "schema": ORDER}} | fields
                   for name, fields in TOPICS.items())]
    (directory / "all.yaml").write_text("\n---\n".join(map(json.dumps, documents)))
    earlier = [d for d in documents if d["name"] in ("t", "unretried.retry-1.g")]  # before its name is reserved
    (directory / "earlier.yaml").write_text("\n---\n".join(map(json.dumps, earlier)))
    env = os.environ | {"WRIT_SERVER": writ["admin"], "WRIT_TOKEN": writ["token"]}
    for words in ("access on --accept no-administrator", "apply -f earlier.yaml", "apply -f all.yaml", "generate python shop --asyncio"):
        subprocess.run(["writ", *words.split()], cwd=directory, env=env, check=True, timeout=120)
    sys.path.insert(0, str(directory / "shop"))
    return directory / "shop"


@pytest.fixture
def shop(package):
    return importlib.import_module("shop")


def module(topic):
    return importlib.import_module("shop." + topic.replace(".", "_"))


def run(coroutine):
    return asyncio.run(asyncio.wait_for(coroutine, 90))


async def send(shop, config, *values, **options):
    async with shop.Producer(config) as producer:
        return await asyncio.gather(*(producer.send(value, **options) for value in values), return_exceptions=True)


async def read(shop, config, count, *topics, group="g", fails=lambda *_: False):
    consumer, seen = shop.Consumer(config, group=group), []

    @consumer.on(*topics)
    async def handle(event, record):
        seen.append((event, record))
        if len(seen) == count:
            consumer.stop()
        if fails(event, record):
            raise ValueError("no")
    await consumer.run()
    return seen


def test_each_send_gets_its_own_outcome(shop, writ):
    for name, kind in (("enforced", shop.Rejected), ("quarantined", shop.Quarantined), ("masked", shop.Rejected)):
        totals = [-1 if n % 10 == 3 else n for n in range(1200)]
        results = run(send(shop, writ, *(module(name).Order(total=total) for total in totals), topic=module(name).TOPIC, key="k"))
        verdicts = [(type(r), r.path, r.rule) for r, total in zip(results, totals, strict=True) if total < 0]
        assert verdicts == [(kind, "/total", "value.schema#minimum")] * 120
        stored = run(read(shop, writ, 1080, module(name).TOPIC))
        assert [(r.offset, e.total) for e, r in stored] == [(r, t) for r, t in zip(results, totals, strict=True) if t >= 0]
        assert {r.partition for _, r in stored} == {zlib.crc32(b"k") % 3 if name == "enforced" else 0}
        assert stored[0][1].masked == (name == "masked")


def test_keys_go_where_the_contract_in_the_cluster_puts_them(shop, writ):
    """The package has the default partitioner, as from a file that leaves it to a Policy."""
    topic, keys = dataclasses.replace(module("crc").TOPIC, partitioner="murmur2"), [f"key-{n}" for n in range(20)]

    async def main():
        async with shop.Producer(writ) as producer:
            for total, key in enumerate(keys):
                await producer.send(module("crc").Order(total=total), topic=topic, key=key)
        return await read(shop, writ, len(keys), topic)

    assert {e.total: r.partition for e, r in run(main())} == {total: zlib.crc32(key.encode()) % 3 for total, key in enumerate(keys)}


def test_the_partitioner_of_a_topic_that_is_gone(shop, writ):
    async def main():
        transport = module("_transport").Transport({"bootstrap_servers": writ["bootstrap"]})
        await transport.start()
        try:
            await transport.find_partitioner("gone", 60)
        finally:
            await transport.close()

    with pytest.raises(shop.Rejected, match="has no topic gone"):
        run(main())


def test_a_masked_topic_with_once(shop, writ):
    order = module("masked.once").Order
    first, again, invalid = run(send(shop, writ, order(total=1), order(total=1), order(total=-1), topic=module("masked.once").TOPIC, once_id="a"))
    assert (first, again, invalid.path) == (0, 0, "/total")
    quarantining = {"kind": "Topic", "name": "masked.once", "team": "t", "value": {"format": "json", "schema": ORDER}, "mode": "quarantine"}
    subprocess.run(["writ", "apply", "-f", "-"], input=json.dumps(quarantining | TOPICS["masked.once"]), text=True, check=True, timeout=120,
                   env=os.environ | {"WRIT_SERVER": writ["admin"], "WRIT_TOKEN": writ["token"]})
    invalid, valid = run(send(shop, writ, order(total=-1), order(total=2), topic=module("masked.once").TOPIC, once_id="b"))
    assert (type(invalid), valid) == (shop.Quarantined, 3)
    assert (invalid.code, invalid.path, invalid.detail) == ("payload.invalid", "/total", "must be >= 0")


def test_formats(shop, writ):
    async def main():
        sent = {name: module(name).Order(total=7) for name in TOPICS if name.split(".")[0] in SCHEMAS}
        sent["avro.none"].parent = module("avro.none").Order(total=1)
        sent |= {"clash": module("clash").Order(next={"id": "x"}), "types": module("types").Order(total=2)}
        sent |= {"listed": module("listed").Money(cents=3), "union": module("union").Refund(total=4)}
        async with shop.Producer(writ) as producer:
            for name, value in sent.items():
                assert await producer.send(value, module(name).TOPIC) == 0
            with pytest.raises(shop.Rejected, match="at /price"):
                await producer.send(module("avro.none").Order(total=1, price=Decimal("0.001")), module("avro.none").TOPIC)
        assert {r.topic: e for e, r in await read(shop, writ, len(sent), *(module(name).TOPIC for name in sent))} == sent
        assert (sent["avro.none"].price, sent["avro.none"].at_time) == (1, datetime.datetime.fromtimestamp(0, datetime.UTC))
    run(main())


def test_avro_of_an_older_version(shop):
    avro = module("avro.confluent")
    older = json.dumps({"type": "record", "name": AVRO["name"], "fields": [{"name": "gone", "type": "int"}, AVRO["fields"][0]]})
    assert avro.TOPIC.value.decode_framed(b"\2\4", older, b"") == avro.Order(total=2)


def test_a_request_passes_on_its_trace_and_a_masked_record_cannot_return(shop, writ):
    topic, trace, verdicts = module("masked.trace"), b"00-" + b"3" * 32 + b"-" + b"4" * 16 + b"-01", []

    async def main():
        consumer = shop.Consumer(writ, group="m")
        async with shop.Producer(writ) as producer:
            app = shop.TraceMiddleware(lambda *_: producer.send(topic.Order(total=1, mail_to="a@example.com"), topic.TOPIC))
            await app({"headers": [(b"traceparent", trace)]}, None, None)

            @consumer.on(topic.TOPIC)
            async def handle(order, record):
                (verdict,) = await asyncio.gather(producer.send(order, topic.TOPIC), return_exceptions=True)
                verdicts.append((order.mail_to, record.header("traceparent"), verdict))
                consumer.stop()
            await consumer.run()
    run(main())
    assert [(mail, header, verdict.code) for mail, header, verdict in verdicts] == [(None, trace, "record.masked")]


def test_retries_dead_letters_tombstones_and_traces(shop, writ):
    retried, table, trace = module("retried"), module("table"), "00-" + "1" * 32 + "-" + "2" * 16 + "-01"
    run(send(shop, writ, retried.Order(total=1), topic=retried.TOPIC, headers={"traceparent": trace}))
    seen = run(read(shop, writ, 3, retried.TOPIC, group="my group", fails=lambda *_: True))
    assert [r.attempts for _, r in seen] == [0, 1, 2]

    async def main():
        consumer = shop.Consumer(writ, group="my group")
        async with shop.Producer(writ) as producer:
            @consumer.on(shop.Topic(retried.TOPIC.dead_letter_topic("my group"), module("plain").TOPIC.key))
            async def delete(_):
                await producer.send(None, table.TOPIC, key="k")
                consumer.stop()
            await consumer.run()
        return await read(shop, writ, 1, table.TOPIC)
    ((event, record),) = run(main())
    assert (event, record.deleted, record.key, record.header("traceparent")) == (None, True, "k", trace.encode())


async def until(condition):
    while not condition():  # `run` has a time limit
        await asyncio.sleep(0.05)


def test_retry_topics_are_those_of_the_cluster(shop, writ, monkeypatch):
    changing, env = module("changing"), os.environ | {"WRIT_SERVER": writ["admin"], "WRIT_TOKEN": writ["token"]}
    monkeypatch.setattr(module("_consumer"), "LOOKUP_INTERVAL_SECONDS", 0.1)

    def command(words, text=None):
        return subprocess.check_output(["writ", *words.split()], input=text, text=True, env=env, timeout=60)

    def set_delays(count):
        command("apply -f -", json.dumps({"kind": "Topic", "name": "changing", "team": "t", **RETRY, "retry": ["100ms"] * count,
                                          "value": {"format": "json", "schema": ORDER}}))

    async def main():
        set_delays(1)  # the package was generated with two
        consumer, sources = shop.Consumer(writ, group="g"), []

        @consumer.on(changing.TOPIC)
        async def handle(_, record):
            sources.append(record.source)
        async with consumer:
            set_delays(3)
            await until(lambda: len(consumer._member.topics) == 4)
            await hand_back()
            await until(lambda: sources)
        await hand_back()
        set_delays(1)
        command("delete topic changing.retry-2.g --now --accept deletes-data")
        async with consumer:
            await until(lambda: len(sources) == 2)
        assert sources == ["changing.retry-3.g"] * 2

    async def hand_back():
        third = shop.Topic("changing.retry-3.g", changing.TOPIC.key)
        assert isinstance((await send(shop, writ, b'{"total":1}', topic=third, headers={"writ-retry-reason": "no"}))[0], int)
    run(main())
    assert ".retry-" not in command("access preview") + command("rejections")


def test_an_ordinary_topic_is_no_retry_topic(shop, writ):
    async def main():
        consumer = shop.Consumer(writ, group="g")
        consumer.on(module("unretried").TOPIC)(lambda _: asyncio.sleep(0))
        async with consumer:
            assert consumer._member.topics == ["unretried"]
    run(main())


def test_failure_and_cancellation_acknowledge_nothing(shop, writ):
    plain = module("plain")

    async def main():
        await send(shop, writ, *(plain.Order(total=n) for n in range(3)), topic=plain.TOPIC)
        consumer, seen = shop.Consumer(writ, group="c"), []

        @consumer.on(plain.TOPIC)
        async def handle(order):
            seen.append(order.total)
            if seen == [0, 1]:
                raise asyncio.CancelledError  # as from a task that it awaits
            if order.total == 2:
                running.cancel()
                await asyncio.Event().wait()
        running = asyncio.create_task(consumer.run())
        await asyncio.wait([running])
        assert running.cancelled() and seen == [0, 1, 1, 2]
        assert (await read(shop, writ, 1, plain.TOPIC, group="c"))[0][0].total == 2
    run(main())


def test_a_rebalance_repeats_and_skips_nothing(shop, writ):
    shared, seen = module("shared"), []

    async def handle(order):
        await asyncio.sleep(0.3)
        seen.append(order.total)

    async def main():
        first, second = (shop.Consumer(writ, group="r", heartbeat_interval_ms=100) for _ in range(2))
        for consumer in (first, second):
            consumer.on(shared.TOPIC)(handle)
        async with shop.Producer(writ) as producer:
            await asyncio.gather(*(producer.send(shared.Order(total=n), shared.TOPIC, key=str(n)) for n in range(12)))
        async with first, second:
            while len(seen) < 12:
                await asyncio.sleep(0.05)
    run(main())
    assert sorted(seen) == list(range(12))


def test_faststream_and_opentelemetry(shop, writ):
    from faststream import Context, FastStream
    from opentelemetry import trace
    from opentelemetry.sdk.trace import TracerProvider
    stream, seen = module("stream"), []

    async def main():
        broker, producer = importlib.import_module("shop.faststream").Broker(writ), shop.Producer(writ)
        app, context = FastStream(broker, lifespan=producer.lifespan), Context()

        @broker.on(stream.TOPIC, group="f")
        async def handle(order: stream.Order, record: shop.Record = context):
            seen.append((order.currency, record.attempts, trace.get_current_span().get_span_context().trace_id))
            if not record.attempts:
                raise ValueError("no")
            app.exit()

        @app.after_startup
        async def place():
            with TracerProvider().get_tracer("t").start_as_current_span("s") as span:
                seen.append(span.get_span_context().trace_id)
                await producer.send(stream.Order(total=1), stream.TOPIC)
        await app.run()
    run(main())
    assert seen[1:] == [("EUR", 0, seen[0]), ("EUR", 1, seen[0])]


def test_own_models(shop, writ):
    from pydantic import BaseModel

    class Priced(BaseModel):
        price: Decimal
        atTime: datetime.datetime

    sent, seen = own_models.order("12345678901234567890.10"), []
    topics = module("own.json").TOPIC, module("own.msgpack").TOPIC
    consumer, broker = shop.Consumer(writ, group="g"), importlib.import_module("shop.faststream").Broker(writ)

    @consumer.on(*topics)
    async def handle(event: own_models.Order):
        seen.append(event)

    @broker.on(topics[0], group="stream")
    async def handle_stream(event: own_models.Order):
        seen.append(event)

    @consumer.on(module("own.avro").TOPIC)
    async def handle_avro(event: Priced):
        seen.append(event)

    async def main():
        async with shop.Producer(writ) as producer:
            for topic in topics:
                await producer.send(sent, topic, key=sent.order_id)
            await producer.send(module("own.avro").Order(total=1, price=Decimal("0.10")), module("own.avro").TOPIC)
        async with consumer, broker:
            await broker.start()
            await until(lambda: len(seen) == 4)
    run(main())
    assert [event for event in seen if type(event) is own_models.Order] == [sent] * 3
    assert [(str(event.price), event.atTime.year) for event in seen if type(event) is Priced] == [("0.10", 1970)]


def test_every_login(shop):
    json_codec = importlib.import_module("shop._format_json").Json
    with secured(nodes=1) as s:
        for way, options in WAYS.items():
            config, topic = s.config("json", *options), shop.Topic(topic_of(way), json_codec(str))
            assert isinstance(run(send(shop, config, way, topic=topic))[0], int), way
            assert run(read(shop, config, 1, topic))[0][0] == way
        s.cluster.make_topic("shop.framed", writers=("alice",), value={"format": "json", "framing": "header", "schema": True})
        framed = shop.Topic("shop.framed", json_codec(str, framing="header", schema="true"))
        for offset, way in enumerate(("plain", "certificate", "oauth")):  # the registry gets the same login
            assert run(send(shop, s.config("json", *WAYS[way]), way, topic=framed)) == [offset], way


def test_a_failed_login_is_reported_as_such(shop, monkeypatch):
    monkeypatch.setattr(module("_consumer"), "LOOKUP_INTERVAL_SECONDS", 0.1)
    topic = shop.Topic(topic_of("plain"), module("_format_json").Json(str))

    async def main(s, config):
        consumer = shop.Consumer(config, group="g")
        consumer.on(topic)(lambda _: asyncio.sleep(0))
        async with consumer, shop.Producer(config, timeout=2) as producer:
            await asyncio.gather(producer.send("a", topic), return_exceptions=True)
            assert s.cluster.http("DELETE", "/v1/users/alice")[0] < 300
            await until(lambda: not consumer.running)
            while "the login at" not in str(await asyncio.gather(producer.send("b", topic), return_exceptions=True)):
                pass  # `run` has a time limit
        with pytest.raises(PermissionError):
            await shop.Producer(config).start()
    with secured(nodes=1) as s:
        run(main(s, s.config("json", *WAYS["plain"])))


def test_types_and_style(package):
    (package / "usage.py").write_text("""from uuid import UUID

from pydantic import BaseModel

from shop import Consumer, Producer, Record, own_json, plain, table

consumer = Consumer("client.json", group="g")


@consumer.on(plain.TOPIC, table.TOPIC)
async def both(event: plain.Order | None, record: Record) -> None:
    await Producer("client.json").send(plain.Order(total=1, mail_to="a"))


@consumer.on(table.TOPIC)  # type: ignore[arg-type]
async def forgets_tombstones(event: table.Order) -> None: ...


class Mine(BaseModel):
    total: int


@consumer.on(plain.TOPIC)
async def mine(event: Mine, record: Record) -> str:
    await Producer("client.json").send(event, plain.TOPIC)
    return own_json.Transfer(reference=UUID(int=1)).reference
""")
    assert [subprocess.run(words, cwd=package, check=False, timeout=600).returncode
            for words in (["ruff", "check", "--no-cache", "."], ["mypy", "--strict", "."])] == [0, 0]
