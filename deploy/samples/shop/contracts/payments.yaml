kind: Topic
name: payments.captured
team: payments
derived_topics: unlisted
description: The money for an order has arrived.
type: com.example.payments.PaymentCaptured
value:
  format: avro
  schema: ./payment.avsc
  framing: confluent
  compatibility: BACKWARD
  examples: [{ order: ord-10482, reference: 7203685477580012345, cents: 1700, method: CARD }]
key: { format: string, required: true }
rules:
  - { name: positive-amount, expression: value.cents > 0, message: must be positive }
  - { name: keyed-by-order, expression: key == value.order, message: the key must be the order number }
  - name: wallet-limit
    expression: value.method != 'WALLET' || value.cents <= 100000
    message: a wallet pays at most 1,000
index: [key]
retention: { time: 90d }
partitions: 3
replicas: 3
min_insync_replicas: 2
tags: { domain: finance }
