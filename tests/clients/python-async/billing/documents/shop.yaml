kind: Team
name: shop
---
kind: Producer
name: billing
team: shop
principals: [billing]
topics: [shop.orders, shop.invoices]
---
kind: Grant
name: billing
principals: [billing]
role: consumer
topics: [shop.orders]
groups: [billing]
---
kind: Topic
name: shop.orders
team: shop
type: Order
once: {header: order-id}
retry: [10m]
value:
  format: avro
  schema:
    type: record
    name: Order
    namespace: shop
    fields:
      - {name: id, type: string}
      - name: total
        type: {type: record, name: Money, fields: [{name: cents, type: long}, {name: currency, type: string}]}
rules: [{name: positive, expression: value.total.cents > 0}]
---
kind: Topic
name: shop.invoices
team: shop
type: Invoice
value:
  format: avro
  framing: confluent
  schema:
    type: record
    name: Invoice
    namespace: shop
    fields:
      - {name: order, type: string}
      - name: total
        type: {type: record, name: Money, fields: [{name: cents, type: long}, {name: currency, type: string}]}
