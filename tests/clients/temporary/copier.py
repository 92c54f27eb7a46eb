"""copier.py librdkafka|aiokafka SERVERS NAME TOPICS PROTOCOL: the program that ./run describes."""
import asyncio
import sys

LIBRARY, SERVERS, NAME, TOPICS, PROTOCOL = sys.argv[1:]
INPUTS, OUTPUTS = [f"{TOPICS}-old", f"{TOPICS}-new"], [f"{TOPICS}-out", f"{TOPICS}-copy"]
PATIENCE_S = 120


def run_librdkafka() -> None:
    from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

    common = {"bootstrap.servers": SERVERS, "client.id": NAME}
    plain, errors = Producer({**common, "enable.idempotence": True}), []
    plain.produce(OUTPUTS[0], f"{NAME} plain", on_delivery=lambda error, _: errors.append(error))
    assert plain.flush(PATIENCE_S) == 0 and errors == [None], errors
    producer = Producer({**common, "transactional.id": f"{NAME}-transactions"})
    producer.init_transactions()
    for topic in OUTPUTS:  # so that both partitions are added to the transaction in one request
        producer.list_topics(topic, PATIENCE_S)
    consumer = Consumer({**common, "group.id": NAME, "group.protocol": PROTOCOL, "auto.offset.reset": "earliest",
                         "enable.auto.commit": False, **({"heartbeat.interval.ms": 500} if PROTOCOL == "classic" else {})})
    consumer.subscribe(INPUTS)
    value = None
    while value != "last":
        record = consumer.poll(PATIENCE_S)
        if record.error():
            raise KafkaException(record.error())
        value = record.value().decode()
        producer.begin_transaction()
        for topic in OUTPUTS:
            producer.produce(topic, f"{NAME} {value}")
        producer.send_offsets_to_transaction([TopicPartition(record.topic(), 0, record.offset() + 1)], consumer.consumer_group_metadata())
        producer.commit_transaction()
        print(value, flush=True)
    assert not any(partition.error for partition in consumer.commit(record, asynchronous=False))
    consumer.close()


async def run_aiokafka() -> None:
    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition

    common = {"bootstrap_servers": SERVERS, "client_id": NAME}
    async with AIOKafkaProducer(enable_idempotence=True, **common) as plain:
        await plain.send_and_wait(OUTPUTS[0], f"{NAME} plain".encode())
    async with (AIOKafkaProducer(transactional_id=f"{NAME}-transactions", **common) as producer,
                AIOKafkaConsumer(*INPUTS, group_id=NAME, auto_offset_reset="earliest", enable_auto_commit=False,
                                 heartbeat_interval_ms=500, **common) as consumer):
        async for record in consumer:
            value = record.value.decode()
            async with producer.transaction():
                for topic in OUTPUTS:
                    await producer.send(topic, f"{NAME} {value}".encode())
                await producer.send_offsets_to_transaction({TopicPartition(record.topic, 0): record.offset + 1}, NAME)
            print(value, flush=True)
            if value == "last":
                await consumer.commit()
                return


if LIBRARY == "librdkafka":
    run_librdkafka()
else:
    asyncio.run(run_aiokafka())
