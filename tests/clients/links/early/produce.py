"""produce.py LIBRARY SERVERS MODE TOPIC COUNT: sends the numbers below COUNT with the library's defaults, and fails if a send does.

MODE is plain, idempotent or transactional. A transaction also commits the offset 1 of its topic for the group TOPIC."""
import asyncio
import sys


def with_librdkafka(servers: str, mode: str, topic: str, values: list[bytes]) -> None:
    import confluent_kafka as k
    settings = {"bootstrap.servers": servers, "enable.idempotence": mode != "plain", "batch.num.messages": 10}
    producer = k.Producer(settings | ({"transactional.id": topic} if mode == "transactional" else {}))
    errors = []
    if mode == "transactional":
        producer.init_transactions()
        producer.begin_transaction()
    for value in values:
        producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
    if mode == "transactional":
        group = k.Consumer({"bootstrap.servers": servers, "group.id": topic}).consumer_group_metadata()
        producer.send_offsets_to_transaction([k.TopicPartition(topic, 0, 1)], group)
        producer.commit_transaction()
    producer.flush()
    assert errors == [None] * len(values), errors


def with_kafka_python(servers: str, mode: str, topic: str, values: list[bytes]) -> None:
    import kafka as k
    producer = k.KafkaProducer(bootstrap_servers=servers, enable_idempotence=mode != "plain", batch_size=200,
                               transactional_id=topic if mode == "transactional" else None)
    if mode == "transactional":
        producer.init_transactions()
        producer.begin_transaction()
    sent = [producer.send(topic, value) for value in values]
    if mode == "transactional":
        producer.send_offsets_to_transaction({k.TopicPartition(topic, 0): k.OffsetAndMetadata(1, "", -1)}, topic)
        producer.commit_transaction()
    for future in sent:
        future.get()
    producer.close()


async def with_aiokafka(servers: str, mode: str, topic: str, values: list[bytes]) -> None:
    import aiokafka as k
    async with k.AIOKafkaProducer(bootstrap_servers=servers, enable_idempotence=mode != "plain",
                                  transactional_id=topic if mode == "transactional" else None) as producer:
        if mode == "transactional":
            await producer.begin_transaction()
        sent = [await producer.send(topic, value) for value in values]
        if mode == "transactional":
            await producer.send_offsets_to_transaction({k.TopicPartition(topic, 0): 1}, topic)
            await producer.commit_transaction()
        await asyncio.gather(*sent)


def main(library: str, servers: str, mode: str, topic: str, count: str) -> None:
    arguments = servers, mode, topic, [b"%d" % i for i in range(int(count))]
    if library == "aiokafka":
        asyncio.run(with_aiokafka(*arguments))
    else:
        {"librdkafka": with_librdkafka, "kafka-python": with_kafka_python}[library](*arguments)


if __name__ == "__main__":
    main(*sys.argv[1:])
