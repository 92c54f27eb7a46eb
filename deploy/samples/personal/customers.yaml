# A change stream of customers, of which analysts see only the operation, the plan and pseudonyms.
# Masks need access control (writ access on). See docs/how-to/personal-data.md.
kind: Team
name: crm
---
kind: Policy
name: crm
prefix: crm.
proposals: compatible # a new column is accepted at once, and stays hidden
personal: { closed: true }
---
kind: Topic
name: crm.customers
team: crm
derived_topics: unlisted
event: change
value:
  format: json
  schema:
    type: object
    required: [op]
    properties:
      op: { enum: [c, u, d, r] }
      before: { $ref: "#/$defs/row" }
      after: { $ref: "#/$defs/row" }
    $defs:
      row:
        type: [object, "null"]
        required: [id, email]
        properties:
          id: { type: integer }
          email: { type: string, format: email }
          plan: { type: string }
key: { format: string, required: true }
retention: { cleanup: compact }
personal:
  mode: mask
  show: [/op, /after/plan, "header:traceparent"]
  pseudonyms: { key: email, /before/id: customer, /after/id: customer }
  subjects: { key: email, /before/id: customer, /after/id: customer }
