kind: Topic
name: sales.orders
team: sales
description: A customer placed an order. It is not paid yet.
type: com.example.sales.OrderPlaced
value:
  format: json
  schema: ./order.schema.json
  compatibility: BACKWARD
  examples:
    - id: ord-10482
      customer: { id: c-217, country: DE }
      lines: [{ sku: TEA-014, name: Darjeeling, quantity: 2, price: 8.5 }]
      total: 17.0
      currency: EUR
key: { format: string, required: true }
rules:
  - { name: keyed-by-order, expression: key == value.id, message: the key must be the order number }
  - name: local-currency
    expression: value.currency != 'CHF' || value.customer.country in ['CH', 'LI']
    message: francs are accepted only in Switzerland and Liechtenstein
  - name: retail-quantities
    expression: value.lines.all(line, line.quantity * line.price <= 999.99)
    message: a line of 1,000 or more belongs in a wholesale order
    mode: shadow
headers: { required: [traceparent] }
signing: { required: true, window: 5m }
index: [key]
retry: [2s]
derived_topics: unlisted
retention: { time: 30d }
partitions: 3
replicas: 3
min_insync_replicas: 2
tags: { domain: sales, personal-data: "yes" }
---
kind: Topic
name: sales.page-views
team: sales
derived_topics: unlisted
description: A visitor opened a page of the shop.
type: com.example.sales.PageViewed
value:
  format: json
  schema:
    type: object
    required: [path, visitor]
    properties:
      path: { type: string, description: The path of the page. }
      visitor: { type: string, description: A random ID that lasts for one visit. }
      load_ms: { type: integer, minimum: 0, description: The time until the page was usable. }
retention: { time: 1d }
partitions: 2
replicas: 3
min_insync_replicas: 2
tags: { domain: sales }
---
kind: Topic
name: logs.shop
team: sales
derived_topics: unlisted
description: Log lines of the shop's services.
type: com.example.LogLine
value: { format: json, schema: { type: object } }
index: [/trace_id, /order]
retention: { time: 1d }
replicas: 3
min_insync_replicas: 2
