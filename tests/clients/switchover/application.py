"""application.py BOOTSTRAP: two producers and two consumers on librdkafka. `run` describes the output."""
import itertools
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer

COMMON = {"bootstrap.servers": sys.argv[1]}
PARTITIONS, PAUSE_S = 6, 0.2


def say(*words):
    sys.stdout.write(" ".join(map(str, words)) + "\n")
    sys.stdout.flush()


def send(producer, topic, name, number):
    for partition in range(PARTITIONS):
        producer.produce(topic, f"{name} {number}", partition=partition, on_delivery=lambda error, _: error and say("failed", name, error))


def produce():
    producer = Producer({**COMMON, "enable.idempotence": True})
    for number in itertools.count():
        send(producer, "plain", "python-idempotent", number)
        say("sent python-idempotent", number)
        producer.poll(0)
        time.sleep(PAUSE_S)


def transact():
    producer = Producer({**COMMON, "transactional.id": "python"})
    producer.init_transactions()
    for number in itertools.count():
        producer.begin_transaction()
        send(producer, "paid", "python-transactional", number)
        say("sent python-transactional", number)
        time.sleep(PAUSE_S)
        producer.commit_transaction()


def consume(protocol):
    group = f"python-{protocol}"
    consumer = Consumer({**COMMON, "group.id": group, "group.protocol": protocol, "auto.offset.reset": "earliest"})
    consumer.subscribe(["plain", "paid"], on_lost=lambda *_: say("failed", group, "has lost its partitions"))
    while True:
        message = consumer.poll(1)
        if message is not None and not message.error():
            say("got", group, message.topic(), message.partition(), message.offset(), message.value().decode())


def guarded(work, *arguments):
    try:
        work(*arguments)
    except KafkaException as error:
        say("failed", "python", work.__name__, error)


for task in (produce,), (transact,), (consume, "classic"), (consume, "consumer"):
    threading.Thread(target=guarded, args=task).start()
