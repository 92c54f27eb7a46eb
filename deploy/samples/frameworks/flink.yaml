# Flink jobs of the team shop that write to topics named shop.reports.*. See docs/how-to/frameworks.md.
kind: Producer
name: shop.flink
team: shop
principals: [team/shop/flink]
topics: [shop.reports.*]
---
# Each sink's topic gets its contract from the schema that Flink derives from the table.
kind: Policy
name: shop.reports
prefix: shop.reports.
adopt: { team: shop, compatibility: BACKWARD, mode: quarantine }
proposals: compatible
