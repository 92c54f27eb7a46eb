kind: Team
name: spark
---
kind: Producer
name: spark
team: spark
topics: [spark.*]
principals: [anonymous]
---
kind: Topic
name: spark.enforced
team: spark
partitions: 1
value:
  format: json
  schema: {type: object, properties: {total: {type: integer, minimum: 0}}}
---
kind: Topic
name: spark.quarantined
team: spark
partitions: 1
mode: quarantine
value:
  format: json
  schema: {type: object, properties: {total: {type: integer, minimum: 0}}}
