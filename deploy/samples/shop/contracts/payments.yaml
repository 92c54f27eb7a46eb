kind: Topic
name: payments.captured
team: payments
description: The money for an order has arrived.
type: com.example.payments.PaymentCaptured
value:
  format: avro
  schema: ./payment.avsc
  framing: confluent
  compatibility: BACKWARD
  examples: [{ order: ord-10482, reference: 7203685477580012345, cents: 1700, method: CARD }]
key: { format: string, required: true }
index: [key]
retention: { time: 90d }
partitions: 3
replicas: 3
min_insync_replicas: 2
tags: { domain: finance }
