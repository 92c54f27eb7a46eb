kind: Topic
name: marketing.emails
team: marketing
derived_topics: unlisted
description: Send this message to a customer.
event: command
type: com.example.marketing.SendEmail
value:
  format: json
  schema:
    type: object
    required: [order, template]
    properties:
      order: { type: string, description: The order that the message is about. }
      template: { enum: [on-its-way, rate-us] }
index: [/order]
replicas: 3
min_insync_replicas: 2
---
kind: Topic
name: marketing.reviews
team: marketing
description: A customer rated an article. Invalid reviews are kept in the quarantine.
type: com.example.marketing.ArticleRated
mode: quarantine
derived_topics: unlisted
value:
  format: json
  schema:
    type: object
    required: [sku, stars]
    properties:
      sku: { type: string, description: The article. }
      stars: { type: integer, minimum: 1, maximum: 5 }
      text: { type: string, maxLength: 2000 }
  examples: [{ sku: TEA-014, stars: 5, text: Just right. }]
replicas: 3
min_insync_replicas: 2
