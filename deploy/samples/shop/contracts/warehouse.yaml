kind: Topic
name: warehouse.shipments
team: warehouse
derived_topics: unlisted
description: A parcel has left the warehouse.
type: com.example.warehouse.ParcelShipped
value:
  format: json
  schema:
    type: object
    required: [order, carrier, grams]
    properties:
      order: { type: string, description: The order number. }
      carrier: { enum: [DHL, UPS, PostNL], description: Who delivers the parcel. }
      grams: { type: integer, minimum: 1, maximum: 31500, description: The weight with packaging. }
  examples: [{ order: ord-10482, carrier: DHL, grams: 640 }]
key: { format: string, required: true }
signing: { required: true, window: 5m }
index: [key]
partitions: 2
replicas: 3
min_insync_replicas: 2
tags: { domain: logistics }
---
kind: Topic
name: warehouse.stock
team: warehouse
derived_topics: unlisted
description: How many units of an article are on the shelves.
event: change
type: com.example.warehouse.StockLevel
value:
  format: protobuf
  schema: ./stock.proto
  examples: [{ sku: TEA-014, onHand: 118, shelf: B-12 }]
key: { format: string, required: true }
rules:
  - { name: not-oversold, expression: value.on_hand >= 0, message: cannot be negative }
  - { name: keyed-by-article, expression: key == value.sku, message: the key must be the article }
  - name: on-a-shelf
    expression: value.on_hand == 0 || value.shelf.matches('^[A-Z]-[0-9]+$')
    message: articles in stock need a shelf such as B-12
retention: { cleanup: "compact,delete", time: 90d }
compaction: { min_lag: 1h }
replicas: 3
min_insync_replicas: 2
tags: { domain: logistics }
