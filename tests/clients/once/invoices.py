"""invoices.py SERVERS: an invoice for each order, exactly once (docs/how-to/exactly-once.md)."""
import sys

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

servers = sys.argv[1]
# guide: loop
producer = Producer({"bootstrap.servers": servers, "transactional.id": "billing-1"})
producer.init_transactions()  # aborts the previous instance's open transaction
consumer = Consumer({"bootstrap.servers": servers,
                     "group.id": "billing", "group.instance.id": "billing-1", "isolation.level": "read_committed",
                     "enable.auto.commit": False, "auto.offset.reset": "earliest"})
consumer.subscribe(["orders"])
while True:
    orders = consumer.consume(500, timeout=0.1)
    if not orders:
        continue
    producer.begin_transaction()
    offsets = {}
    for order in orders:
        if order.error():
            raise KafkaException(order.error())
        producer.produce("invoices", key=order.key(), value=b"invoice for " + order.value())
        offsets[order.partition()] = TopicPartition("orders", order.partition(), order.offset() + 1)
    producer.send_offsets_to_transaction(list(offsets.values()), consumer.consumer_group_metadata())
    producer.commit_transaction()
# end
