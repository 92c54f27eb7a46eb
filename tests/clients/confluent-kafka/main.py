"""confluent-kafka: each step as an application does it with this client (../README.md)."""
import threading
import time

import scenes
import steps
from confluent_kafka import (Consumer, ConsumerGroupTopicPartitions, KafkaException, Producer,
                             TopicPartition)
from confluent_kafka.admin import (AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource,
                                   NewTopic, ResourceType)
from steps import BOOTSTRAP, check

SERVERS = {"bootstrap.servers": BOOTSTRAP, **steps.words_of("KCAT_CONFIG")}
if steps.TOKEN:
    SERVERS["oauth_cb"] = lambda _: (steps.TOKEN, time.time() + 3000)


class Member(threading.Thread):
    """A consumer of a group, in a thread of its own; stores offsets as it goes, commits in the background."""

    def __init__(self, topic, group, on_record, new_protocol):
        super().__init__(daemon=True)
        protocol = {"group.protocol": "consumer"} if new_protocol else {
            "session.timeout.ms": 6000, "heartbeat.interval.ms": 1000}
        self.consumer = Consumer({**SERVERS, "group.id": group, "auto.offset.reset": "earliest",
                                  "auto.commit.interval.ms": 500, **protocol})
        self.consumer.subscribe([topic])
        self.on_record, self.ended, self.mine = on_record, False, set()
        self.start()

    def run(self):
        while not self.ended:
            message = self.consumer.poll(0.2)
            if message is not None and not message.error():
                self.on_record(message.partition(), message.offset(), message.value())
            self.mine = {tp.partition for tp in self.consumer.assignment()}
        self.consumer.close()

    def partitions(self):
        return self.mine

    def close(self):
        self.ended = True
        self.join(30)


class Transactor:
    def __init__(self, name, group=None, source=None):
        self.producer, self.consumer = Producer({**SERVERS, "transactional.id": name}), None
        self.producer.init_transactions(30)
        self.begin = self.producer.begin_transaction
        self.commit, self.abort = self.producer.commit_transaction, self.producer.abort_transaction
        if group:
            self.consumer = Consumer({**SERVERS, "group.id": group, "auto.offset.reset": "earliest",
                                      "enable.auto.commit": False})
            self.consumer.subscribe([source])

    def send(self, topic, values):
        for value in values:
            self.producer.produce(topic, value)
        check(self.producer.flush(30) == 0, "the records are sent within 30 s")

    def take(self):
        m = self.consumer.poll(30)
        check(m is not None and not m.error(), "a record is read within 30 s")
        self.producer.send_offsets_to_transaction([TopicPartition(m.topic(), 0, m.offset() + 1)],
                                                  self.consumer.consumer_group_metadata(), 30)

    def go_on_after_rejections(self, topic):
        """Each transaction with an invalid record is aborted, and each of the others commits at the first attempt."""
        for total in -1, 1, -1, -1, 1, 1:
            self.begin()
            self.producer.produce(topic, steps.order(1, total))
            try:
                self.commit(30)
                check(total > 0, "a transaction with an invalid record does not commit")
            except KafkaException as e:
                check(total < 0 and e.args[0].txn_requires_abort(), f"a valid transaction commits: {e}")
                self.abort(30)

    def close(self):
        if self.consumer:
            self.consumer.close()


class Client:
    LACKS = {}
    told = []  # what its error callback says

    def __init__(self):
        self.admin = AdminClient(SERVERS)

    def create(self, topic, partitions, config):
        new = NewTopic(topic, partitions, 3, config=config)
        self.admin.create_topics([new])[topic].result()

    def topics(self):
        return list(self.admin.list_topics(timeout=10).topics)

    def describe(self, topic):
        return len(self.admin.list_topics(topic, timeout=10).topics[topic].partitions)

    def configs(self, topic):
        resource = ConfigResource(ResourceType.TOPIC, topic)
        got = self.admin.describe_configs([resource])[resource].result()
        return {name: entry.value for name, entry in got.items()}

    def alter(self, topic, config):
        entries = [ConfigEntry(k, v, incremental_operation=AlterConfigOpType.SET) for k, v in config.items()]
        resource = ConfigResource(ResourceType.TOPIC, topic, incremental_configs=entries)
        self.admin.incremental_alter_configs([resource])[resource].result()

    def delete(self, topic):
        self.admin.delete_topics([topic])[topic].result()

    def send(self, topic, records, partition, settings):
        """For each record None or what its delivery report says."""
        settings = {**SERVERS, **settings, "error_cb": lambda e: self.told.append(f"{e.name()}: {e.str()}")}
        producer, said = Producer(settings), [None] * len(records)

        def report(i):
            return lambda error, message: error and said.__setitem__(i, f"{error.name()}: {error.str()}")

        for i, (k, v, h, t) in enumerate(records):
            producer.produce(topic, value=v, key=k, headers=h, timestamp=t or 0, on_delivery=report(i),
                             partition=partition)
        left = producer.flush(60)
        check(left == 0, f"{left} records have no report after 60 s")
        return said

    def produce(self, topic, records, codec="none", partition=None, idempotent=False):
        said = self.send(topic, records, partition,
                         {"compression.type": codec, "linger.ms": 20, "enable.idempotence": idempotent})
        check(not any(said), [s for s in said if s][:1])

    def read(self, topic, partition, count, offset=0):
        consumer, got = Consumer({**SERVERS, "group.id": "none", "enable.auto.commit": False}), []
        tp = TopicPartition(topic, partition, offset)
        if count is None:
            count = consumer.get_watermark_offsets(tp, timeout=10)[1] - offset
        consumer.assign([tp])
        while len(got) < count:
            m = consumer.poll(15)
            check(m is not None, "nothing came in 15 s")
            if m.error():
                raise KafkaException(m.error())
            got.append((m.offset(), m.timestamp()[1], m.key(), m.value(), m.headers() or []))
        consumer.close()
        return got

    def by_time(self, topic, partition, timestamp_ms):
        consumer = Consumer({**SERVERS, "group.id": "none"})
        found = consumer.offsets_for_times([TopicPartition(topic, partition, timestamp_ms)], timeout=10)
        consumer.close()
        return found[0].offset

    def relay(self, topic):
        settings = {} if steps.DEFAULTS else {"enable.idempotence": True, "batch.num.messages": 1}
        producer = Producer({**SERVERS, **settings})

        def send(values):
            said = {}
            for value in values:
                producer.produce(topic, value, on_delivery=lambda error, message: said.update({message.value(): error}))
            producer.flush(60)
            return [said[value] for value in values]

        return send

    def outcomes(self, topic, values):
        return self.send(topic, [(b"k", v, [], None) for v in values], 0, {"linger.ms": 500})

    def member(self, topic, group, on_record, new_protocol=False):
        return Member(topic, group, on_record, new_protocol)

    transactor = Transactor

    def committed(self, topic, count):
        return [r[3] for r in self.read(topic, 0, count)]  # read_committed is its default

    def groups(self):
        return [g.group_id for g in self.admin.list_consumer_groups().result().valid]

    def group(self, group):
        got = self.admin.describe_consumer_groups([group])[group].result()
        return got.state.name, len(got.members)

    def offsets(self, group, topic):
        asked = ConsumerGroupTopicPartitions(group)
        got = self.admin.list_consumer_group_offsets([asked])[group].result()
        return {tp.partition: tp.offset for tp in got.topic_partitions if tp.topic == topic}

    def delete_group(self, group):
        self.admin.delete_consumer_groups([group])[group].result()


scenes.play(Client())
