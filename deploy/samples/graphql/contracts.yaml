kind: Team
name: cafe
---
kind: Producer
name: cafe-api
team: cafe
topics: [cafe.orders]
principals: [cafe-api]
---
kind: Producer
name: cafe-pricing
team: cafe
topics: [cafe.bills]
principals: [cafe-pricing]
---
kind: Topic
name: cafe.orders
team: cafe
description: An order that a customer has placed.
partitions: 3
replicas: 3
min_insync_replicas: 2
retry: [1s, 10s]
derived_topics: unlisted
index: [key]
value:
  format: json
  schema:
    title: Order
    type: object
    additionalProperties: false
    required: [id, item, quantity]
    properties:
      id: {type: string}
      item: {type: string, minLength: 1}
      quantity: {type: integer, minimum: 1, maximum: 20}
---
kind: Topic
name: cafe.bills
team: cafe
derived_topics: unlisted
description: The price of an order.
partitions: 3
replicas: 3
min_insync_replicas: 2
index: [key]
once: {header: order-id, window: 1d}
value:
  format: json
  schema:
    title: Bill
    type: object
    additionalProperties: false
    required: [order, cents]
    properties:
      order: {type: string}
      cents: {type: integer, minimum: 0}
