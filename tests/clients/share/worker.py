"""worker.py SERVERS GROUP TOPIC: a share consumer with librdkafka, as the file `run` describes it."""
import sys

from confluent_kafka import AcknowledgeType, ShareConsumer

with ShareConsumer({"bootstrap.servers": sys.argv[1], "group.id": sys.argv[2], "log_level": 0,
                    "share.acknowledgement.mode": "explicit"}) as consumer:
    consumer.subscribe([sys.argv[3]])
    while True:
        accepted = []
        for job in consumer.poll(1):
            number = int(job.value())
            if number % 10 == 0 and job.delivery_count() == 1:
                consumer.acknowledge(job, AcknowledgeType.RELEASE)
            else:
                print("did", number, flush=True)
                consumer.acknowledge(job, AcknowledgeType.ACCEPT)
                accepted.append(number)
        results = consumer.commit_sync()
        if results and not any(results.values()):
            for number in accepted:
                print("confirmed", number, flush=True)
