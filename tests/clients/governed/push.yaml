kind: Topic
name: github.push
team: github
description: Somebody pushed commits to a repository.
type: com.github.push
value: { format: json, schema: ./push.schema.json }
key: { format: string, required: true }
headers: { required: [correlation-id] }
signing: { required: true, window: 5m, headers: [correlation-id] }
limits: { record: 64KiB }
---
kind: Topic
name: github.push.refused
team: github
description: Push events that were rejected, kept for inspection.
type: com.github.push.refused
value: { format: bytes }
signing: { required: true, window: 5m }
