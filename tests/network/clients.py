"""clients.py librdkafka|aiokafka SETTINGS TOPIC:GROUP:PROTOCOL...: a producer for each topic, and a consumer for each group.

A line `TOPIC PARTITION NUMBER` on standard input sends a record. The lines on standard output are `stored NUMBER`,
`failed NUMBER REASON` and `read NUMBER GROUP`. Clients.java does the same.
"""
import asyncio
import json
import logging
import os
import pathlib
import sys
import threading


def report(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def run_librdkafka(text, subscriptions):
    import confluent_kafka

    settings = dict(line.split("=", 1) for line in text.splitlines() if not line.startswith("#"))

    def consume(topic, group, protocol):
        consumer = confluent_kafka.Consumer({**settings, "group.id": group, "group.protocol": protocol, "auto.offset.reset": "earliest"})
        consumer.subscribe([topic])
        while True:
            if (message := consumer.poll(1)) is not None and not message.error():
                report("read", int(message.value()), group)

    def poll(producer):
        while True:
            producer.poll(1)

    def delivered(error, message):
        report(*(("failed", int(message.value()), error.name()) if error else ("stored", int(message.value()))))

    producers = {topic: confluent_kafka.Producer(settings) for topic in {words[0] for words in subscriptions}}
    for target, arguments in [(consume, words) for words in subscriptions] + [(poll, [producer]) for producer in producers.values()]:
        threading.Thread(target=target, args=arguments, daemon=True).start()
    for topic, partition, number in map(str.split, sys.stdin):
        producers[topic].produce(topic, number, partition=int(partition), on_delivery=delivered)


async def run_aiokafka(text, subscriptions):
    import aiokafka

    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(name)s %(message)s")
    described = json.loads(text)
    settings = {kind: {"bootstrap_servers": described["bootstrap_servers"], **described.get("aiokafka", {}).get(kind, {})}
                for kind in ("producer", "consumer")}

    async def consume(topic, group):
        async with aiokafka.AIOKafkaConsumer(topic, group_id=group, auto_offset_reset="earliest", **settings["consumer"]) as consumer:
            async for message in consumer:
                report("read", int(message.value), group)

    async def send(topic, partition, number):
        try:
            await producers[topic].send_and_wait(topic, number.encode(), partition=int(partition))
            report("stored", number)
        except aiokafka.errors.KafkaError as error:
            report("failed", number, type(error).__name__)

    producers = {topic: aiokafka.AIOKafkaProducer(**settings["producer"]) for topic in {words[0] for words in subscriptions}}
    for producer in producers.values():
        await producer.start()
    commands = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
    async with asyncio.TaskGroup() as tasks:
        for topic, group, _ in subscriptions:
            tasks.create_task(consume(topic, group))
        async for line in commands:
            tasks.create_task(send(*line.decode().split()))


if __name__ == "__main__":
    given = pathlib.Path(sys.argv[2]).read_text(), [word.split(":") for word in sys.argv[3:]]
    if sys.argv[1] == "librdkafka":
        run_librdkafka(*given)
    else:
        asyncio.run(run_aiokafka(*given))
