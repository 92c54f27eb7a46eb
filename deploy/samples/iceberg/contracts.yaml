# Topics of the team shop for Iceberg's Kafka Connect sink. See docs/how-to/frameworks.md.
kind: Topic
name: shop.orders
team: shop
mode: quarantine
partitions: 3
value:
  format: json
  compatibility: BACKWARD  # so that fields can be added
  formats: assert          # so placed_at is certain to be a time
  schema:
    type: object
    required: [id, total, placed_at]
    additionalProperties: false
    properties:
      id: { type: string }
      total: { type: number, multipleOf: 0.01 }
      placed_at: { type: string, format: date-time }
      lines:
        type: array
        items:
          type: object
          additionalProperties: false
          properties:
            article: { type: string }
            count: { type: integer }
---
kind: Topic
name: shop.payments
team: shop
mode: quarantine
partitions: 3
value:
  format: avro
  framing: confluent       # the converter finds each record's schema by its ID
  compatibility: BACKWARD
  accept: compatible
  schema:
    type: record
    name: Payment
    fields:
      - { name: id, type: string }
      - { name: amount, type: { type: bytes, logicalType: decimal, precision: 12, scale: 2 } }
      - { name: paid_at, type: { type: long, logicalType: timestamp-millis } }
---
# The sink's tasks coordinate their commits through this topic.
kind: Topic
name: shop.iceberg-control
team: shop
partitions: 1
value: { format: bytes }
