"""kafka-python: each step as an application does it with this client (../README.md)."""
import contextlib
import functools
import threading

import rights
import scenes
import steps
from kafka import KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType, KafkaAdminClient, NewTopic
from kafka.errors import KafkaError
from kafka.net.sasl.oauth import AbstractTokenProvider
from steps import BOOTSTRAP, check

SERVERS = {"bootstrap_servers": BOOTSTRAP.split(",")}
if steps.CA:
    SERVERS.update(security_protocol="SASL_SSL" if steps.MECHANISM else "SSL", ssl_cafile=steps.CA,
                   ssl_certfile=steps.CERTIFICATE or None, ssl_keyfile=steps.CERTIFICATE_KEY or None)


class Tokens(AbstractTokenProvider):
    def token(self):
        return steps.TOKEN


if steps.MECHANISM:
    SERVERS.update(sasl_mechanism=steps.MECHANISM, sasl_plain_username=steps.USER or None,
                   sasl_plain_password=steps.PASSWORD or None, sasl_oauth_token_provider=Tokens() if steps.TOKEN else None)


class Member(threading.Thread):
    """A consumer of a group, in a thread of its own; commits after each poll."""

    def __init__(self, topic, group, on_record):
        super().__init__(daemon=True)
        self.consumer = KafkaConsumer(topic, **SERVERS, group_id=group,
                                      auto_offset_reset="earliest", enable_auto_commit=False,
                                      session_timeout_ms=6000, heartbeat_interval_ms=1000)
        self.on_record, self.ended, self.mine = on_record, False, set()
        self.start()

    def run(self):
        while not self.ended:
            for tp, records in self.consumer.poll(timeout_ms=200).items():
                for r in records:
                    self.on_record(tp.partition, r.offset, r.value)
            self.mine = {tp.partition for tp in self.consumer.assignment()}
            try:
                self.consumer.commit()
            except (KafkaError, OSError) as e:  # a rebalance, or a dead coordinator (by TLS an OSError): the next one tells it again
                print("commit:", e, flush=True)
        self.consumer.close()

    def partitions(self):
        return self.mine

    def close(self):
        self.ended = True
        self.join(30)


class Transactor:
    def __init__(self, name, group=None, source=None):
        self.producer = KafkaProducer(**SERVERS, transactional_id=name)
        self.producer.init_transactions()
        self.begin = self.producer.begin_transaction
        self.commit, self.abort = self.producer.commit_transaction, self.producer.abort_transaction
        self.consumer = group and KafkaConsumer(source, **SERVERS, group_id=group, auto_offset_reset="earliest",
                                                enable_auto_commit=False, isolation_level="read_committed")

    def send(self, topic, values):
        for future in [self.producer.send(topic, value) for value in values]:
            future.get(30)

    def take(self):
        (tp, (r,)), = self.consumer.poll(timeout_ms=30000, max_records=1).items()
        self.producer.send_offsets_to_transaction({tp: OffsetAndMetadata(r.offset + 1, "", -1)},
                                                  self.consumer.group_metadata())

    def close(self):
        self.producer.close(timeout=5)
        if self.consumer:
            self.consumer.close()


class Client:
    LACKS = {"new-protocol": "it has only the classic protocol of groups"}

    @functools.cached_property
    def admin(self):
        return KafkaAdminClient(**SERVERS)

    def create(self, topic, partitions, config):
        self.admin.create_topics([NewTopic(topic, partitions, 3, topic_configs=config)])

    def topics(self):
        return self.admin.list_topics()

    def describe(self, topic):
        return len(self.admin.describe_topics([topic])[0]["partitions"])

    def configs(self, topic):
        got = self.admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)],
                                          config_filter="all")
        return {name: c["value"] for name, c in got["topic"][topic].items()}

    def alter(self, topic, config):
        self.admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, config)])

    def delete(self, topic):
        self.admin.delete_topics([topic])

    def produce(self, topic, records, codec="none", partition=None, idempotent=False):
        producer = KafkaProducer(**SERVERS, acks="all", linger_ms=20,
                                 compression_type=None if codec == "none" else codec,
                                 enable_idempotence=idempotent)
        sent = [producer.send(topic, key=k, value=v, headers=h, timestamp_ms=t, partition=partition)
                for k, v, h, t in records]
        producer.flush()
        for future in sent:
            future.get(30)
        producer.close()

    def read(self, topic, partition, count, offset=0):
        tp, got = TopicPartition(topic, partition), []
        consumer = KafkaConsumer(**SERVERS, enable_auto_commit=False)
        consumer.assign([tp])
        end = consumer.end_offsets([tp])[tp] if count is None else None
        consumer.seek(tp, offset)
        while consumer.position(tp) < end if count is None else len(got) < count:
            for r in consumer.poll(timeout_ms=15000).get(tp) or check(False, "nothing came in 15 s"):
                got.append((r.offset, r.timestamp, r.key, r.value, list(r.headers)))
        consumer.close()
        return got[:count]

    def by_time(self, topic, partition, timestamp_ms):
        tp = TopicPartition(topic, partition)
        consumer = KafkaConsumer(**SERVERS)
        found = consumer.offsets_for_times({tp: timestamp_ms})[tp].offset
        consumer.close()
        return found

    def relay(self, topic):
        settings = {} if steps.DEFAULTS else {"enable_idempotence": True, "batch_size": 0}
        producer = KafkaProducer(**SERVERS, **settings)

        def send(values):
            sent = [producer.send(topic, value) for value in values]
            for future in sent:
                with contextlib.suppress(KafkaError):
                    future.get(60)
            return [None if future.succeeded() else future.exception or "no outcome" for future in sent]

        return send

    def outcomes(self, topic, values):
        producer = KafkaProducer(**SERVERS, acks="all", linger_ms=500)
        sent = [producer.send(topic, key=b"k", value=v, partition=0) for v in values]
        producer.flush()
        said = [f.exception and f"{type(f.exception).__name__}: {f.exception}" for f in sent]
        producer.close()
        return said

    def member(self, topic, group, on_record):
        return Member(topic, group, on_record)

    transactor = Transactor

    def committed(self, topic, count):
        consumer = KafkaConsumer(topic, **SERVERS, isolation_level="read_committed", auto_offset_reset="earliest",
                                 consumer_timeout_ms=15000)
        got = [r.value for _, r in zip(range(count), consumer)]
        consumer.close()
        return got

    def groups(self):
        return [g["group_id"] for g in self.admin.list_groups()]

    def group(self, group):
        got = self.admin.describe_groups([group])[group]
        return got["group_state"], len(got["members"])

    def offsets(self, group, topic):
        got = self.admin.list_group_offsets(group)[group]
        return {tp.partition: o.offset for tp, o in got.items() if tp.topic == topic}

    def delete_group(self, group):
        def is_deleted():
            # A client remembers the coordinator for ever, but that moves back to a node that has restarted.
            with contextlib.closing(KafkaAdminClient(**SERVERS)) as admin:
                said = admin.delete_groups([group])[group]
            check(said in ("OK", "NotCoordinatorError", "CoordinatorLoadInProgressError"), said)
            return said == "OK"

        steps.until(is_deleted, "the coordinator deletes the group", 20)


if steps.WANTED == ["rights"]:
    steps.step("rights")(rights.rights)
else:
    scenes.play(Client())
