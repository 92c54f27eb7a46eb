"""aiokafka: each step as an application does it with this client (../README.md). The scenes are not
asynchronous, so every act runs to its end in a loop that has a thread of its own."""
import asyncio
import functools
import threading

import scenes
import steps
from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from aiokafka.abc import AbstractTokenProvider
from aiokafka.admin import AIOKafkaAdminClient, NewTopic
from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType
from aiokafka.errors import KafkaError, for_code
from aiokafka.helpers import create_ssl_context
from steps import BOOTSTRAP, check

SERVERS = {"bootstrap_servers": BOOTSTRAP}
if steps.CA:
    SERVERS.update(security_protocol="SASL_SSL" if steps.MECHANISM else "SSL", ssl_context=create_ssl_context(
        cafile=steps.CA, certfile=steps.CERTIFICATE or None, keyfile=steps.CERTIFICATE_KEY or None))


class Tokens(AbstractTokenProvider):
    async def token(self):
        return steps.TOKEN


if steps.MECHANISM:
    SERVERS.update(sasl_mechanism=steps.MECHANISM, sasl_plain_username=steps.USER or None,
                   sasl_plain_password=steps.PASSWORD or None, sasl_oauth_token_provider=Tokens() if steps.TOKEN else None)
LOOP = asyncio.new_event_loop()
threading.Thread(target=LOOP.run_forever, daemon=True).start()


def run(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, LOOP).result()


def checked(response, errors):
    """This admin client gives answers as they come; each part of one has its error code."""
    for name, code, *more in errors:
        if code:
            raise for_code(code)(f"{name} {more}")
    return response


class Member:
    """A consumer of a group as a task; commits after each batch."""

    def __init__(self, topic, group, on_record):
        self.on_record, self.ended, self.mine = on_record, False, set()
        self.task = asyncio.run_coroutine_threadsafe(self.consume(topic, group), LOOP)

    async def consume(self, topic, group):
        consumer = AIOKafkaConsumer(topic, **SERVERS, group_id=group,
                                    auto_offset_reset="earliest", enable_auto_commit=False,
                                    session_timeout_ms=6000, heartbeat_interval_ms=1000)
        await consumer.start()
        try:
            while not self.ended:
                for tp, records in (await consumer.getmany(timeout_ms=200)).items():
                    for r in records:
                        self.on_record(tp.partition, r.offset, r.value)
                self.mine = {tp.partition for tp in consumer.assignment()}
                try:
                    await consumer.commit()
                except KafkaError as e:  # a rebalance or a dead coordinator: the next commit tells it again
                    print("commit:", repr(e), flush=True)
        finally:
            await consumer.stop()

    def partitions(self):
        if self.task.done():
            self.task.result()  # raises what ended it
        return self.mine

    def close(self):
        self.ended = True
        self.task.result(30)


async def started(kind, *topics, **settings):
    client = kind(*topics, **SERVERS, **settings)
    await client.start()
    return client


def reader(topic, group=None):
    return run(started(AIOKafkaConsumer, topic, group_id=group, auto_offset_reset="earliest",
                       enable_auto_commit=False, isolation_level="read_committed"))


def next_of(consumer):
    return run(asyncio.wait_for(consumer.getone(), 30))


class Transactor:
    def __init__(self, name, group=None, source=None):
        self.producer = run(started(AIOKafkaProducer, transactional_id=name))
        self.group, self.consumer = group, group and reader(source, group)

    def begin(self):
        run(self.producer.begin_transaction())

    def send(self, topic, values):
        for value in values:
            run(self.producer.send_and_wait(topic, value))

    def take(self):
        r = next_of(self.consumer)
        run(self.producer.send_offsets_to_transaction({TopicPartition(r.topic, 0): r.offset + 1}, self.group))

    def commit(self):
        run(self.producer.commit_transaction())

    def abort(self):
        run(self.producer.abort_transaction())

    def close(self):
        run(self.producer.stop())
        if self.consumer:
            run(self.consumer.stop())


class Client:
    LACKS = {"delete_group": "its admin client cannot delete groups",
             "new-protocol": "it has only the classic protocol of groups"}

    @functools.cached_property
    def admin(self):
        return run(self.start())

    async def start(self):
        admin = AIOKafkaAdminClient(**SERVERS)
        await admin.start()
        return admin

    def create(self, topic, partitions, config):
        said = run(self.admin.create_topics([NewTopic(topic, partitions, 3, topic_configs=config)]))
        checked(said, said.topic_errors)

    def topics(self):
        return run(self.admin.list_topics())

    def describe(self, topic):
        return len(run(self.admin.describe_topics([topic]))[0]["partitions"])

    def configs(self, topic):
        said = run(self.admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)]))[0]
        code, text, _, _, entries = said.resources[0]
        checked(said, [(text, code)])
        return {e[0]: e[1] for e in entries}

    def alter(self, topic, config):
        said = run(self.admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, config)]))
        for answer in said:
            checked(answer, [(r[1], r[0]) for r in answer.resources])

    def delete(self, topic):
        said = run(self.admin.delete_topics([topic]))
        checked(said, said.topic_error_codes)

    async def send(self, topic, records, partition, **settings):
        """For each record None or the exception that its future ended with."""
        producer = AIOKafkaProducer(**SERVERS, **settings)
        await producer.start()
        try:
            sent = [await producer.send(topic, key=k, value=v, headers=h, timestamp_ms=t, partition=partition)
                    for k, v, h, t in records]
            said = await asyncio.gather(*sent, return_exceptions=True)
        finally:
            await producer.stop()
        return [s if isinstance(s, Exception) else None for s in said]

    def produce(self, topic, records, codec="none", partition=None, idempotent=False):
        settings = {"compression_type": None if codec == "none" else codec, "linger_ms": 20,
                    "enable_idempotence": idempotent, "acks": "all"}
        for error in run(self.send(topic, records, partition, **settings)):
            if error:
                raise error

    async def fetch(self, topic, partition, count, offset):
        consumer, tp, got = AIOKafkaConsumer(**SERVERS), TopicPartition(topic, partition), []
        await consumer.start()
        try:
            consumer.assign([tp])
            end = (await consumer.end_offsets([tp]))[tp] if count is None else None
            consumer.seek(tp, offset)
            while await consumer.position(tp) < end if count is None else len(got) < count:
                records = (await consumer.getmany(tp, timeout_ms=15000)).get(tp)
                check(records, "nothing came in 15 s")
                got += [(r.offset, r.timestamp, r.key, r.value, list(r.headers)) for r in records]
        finally:
            await consumer.stop()
        return got[:count]

    def read(self, topic, partition, count, offset=0):
        return run(self.fetch(topic, partition, count, offset))

    async def find_time(self, tp, timestamp_ms):
        consumer = AIOKafkaConsumer(**SERVERS)
        await consumer.start()
        try:
            return (await consumer.offsets_for_times({tp: timestamp_ms}))[tp].offset
        finally:
            await consumer.stop()

    def by_time(self, topic, partition, timestamp_ms):
        return run(self.find_time(TopicPartition(topic, partition), timestamp_ms))

    def relay(self, topic):
        async def start():
            settings = {} if steps.DEFAULTS else {"enable_idempotence": True, "max_batch_size": 1}
            producer = AIOKafkaProducer(**SERVERS, **settings)
            await producer.start()
            return producer

        async def send(values):
            said = await asyncio.gather(*[await producer.send(topic, value) for value in values], return_exceptions=True)
            return [s if isinstance(s, Exception) else None for s in said]

        producer = run(start())
        return lambda values: run(send(values))

    def outcomes(self, topic, values):
        said = run(self.send(topic, [(b"k", v, [], None) for v in values], 0, linger_ms=500, acks="all"))
        return [e and f"{type(e).__name__}: {e}" for e in said]

    def member(self, topic, group, on_record):
        return Member(topic, group, on_record)

    transactor = Transactor

    def committed(self, topic, count):
        consumer = reader(topic)
        got = [next_of(consumer).value for _ in range(count)]
        run(consumer.stop())
        return got

    def groups(self):
        return [g[0] for g in run(self.admin.list_consumer_groups())]

    def group(self, group):
        code, name, state, _, _, members, *_ = run(self.admin.describe_consumer_groups([group]))[0].groups[0]
        checked(None, [(name, code)])
        return state, len(members)

    def offsets(self, group, topic):
        got = run(self.admin.list_consumer_group_offsets(group))
        return {tp.partition: o.offset for tp, o in got.items() if tp.topic == topic}


scenes.play(Client())
