# A Kafka Streams application with application.id=totals. See docs/how-to/frameworks.md.
kind: Team
name: analytics
---
kind: Producer
name: totals
team: analytics
principals: [anonymous]   # the team's login that the application uses
groups: [totals]
internal: [totals-*]      # Streams creates, trims and deletes these topics itself
topics: [totals.*]
---
# Its output topics get their contracts from the schemas that the serializer registers.
kind: Policy
name: totals
prefix: totals.
adopt: { team: analytics, compatibility: BACKWARD, mode: quarantine }
proposals: compatible
