# A Kafka Connect worker of the team shop, with group.id=shop.connect. See docs/how-to/frameworks.md.
kind: Producer
name: shop.connect
team: shop
principals: [team/shop/connect]
groups: [shop.connect]
internal: [shop.connect-*]   # configurations, offsets, status and Debezium's heartbeats
topics: [shop.cdc.*]
---
# For Debezium: each table's topic gets its contract from the schemas that the converter registers.
kind: Policy
name: shop.cdc
prefix: shop.cdc.
adopt: { team: shop, compatibility: BACKWARD, mode: quarantine, event: change }
proposals: compatible
