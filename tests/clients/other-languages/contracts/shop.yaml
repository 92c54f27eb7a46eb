# In each format, the topics share a type, and two of them have the same schema.
{kind: Team, name: shop}
---
{kind: Topic, name: shop.orders, team: shop, type: shop.Order, value: {format: json, schema: ./order.schema.json}}
---
{kind: Topic, name: shop.orders.archive, team: shop, type: shop.Order, value: {format: json, schema: ./order.schema.json}}
---
kind: Topic
name: shop.refunds
team: shop
key: {format: json, schema: {type: object, properties: {order: {type: string}}}}
value: {format: json, schema: ./refund.schema.json}
---
{kind: Topic, name: shop.payments, team: shop, value: {format: avro, schema: ./payment.avsc}}
---
{kind: Topic, name: shop.fees, team: shop, value: {format: avro, schema: ./fee.avsc}}
---
{kind: Topic, name: shop.fees.archive, team: shop, value: {format: avro, schema: ./fee.avsc}}
---
{kind: Topic, name: shop.shipments, team: shop, value: {format: protobuf, schema: ./shipment.proto}}
---
{kind: Topic, name: shop.shipments.old, team: shop, value: {format: protobuf, schema: ./shipment.proto}}
---
{kind: Topic, name: shop.returns, team: shop, value: {format: protobuf, schema: ./return.proto}}
