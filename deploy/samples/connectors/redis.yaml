# The contracts for docs/how-to/connectors.md.
kind: Team
name: integration
---
# In. In quarantine mode, an invalid message is acknowledged and does not hold up the others.
kind: Topic
name: redis.orders
team: integration
mode: quarantine
derived_topics: unlisted
value: { format: json, schema: ./amount.schema.json }
key: { format: string }
once: { header: message-id, window: 24h }
partitions: 3
---
# Out. The connector reads only records that satisfy this contract.
kind: Topic
name: redis.invoices
team: integration
mode: quarantine
derived_topics: unlisted
value: { format: json, schema: ./amount.schema.json }
key: { format: string }
partitions: 3
---
kind: Producer
name: redis-connector
team: integration
topics: [redis.orders]
principals: [anonymous]   # or the user that the connector logs in as
---
kind: Producer
name: redis-billing
team: integration
topics: [redis.invoices]
principals: [anonymous]   # or the user of the application that writes invoices
