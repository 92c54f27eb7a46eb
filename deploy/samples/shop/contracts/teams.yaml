kind: Team
name: sales
description: Runs the storefront and takes orders.
contact: sales@example.com
members: [sales-ci]
---
kind: Team
name: payments
description: Charges customers and keeps the books.
contact: payments@example.com
---
kind: Team
name: warehouse
description: Picks, packs and ships.
contact: warehouse@example.com
---
kind: Team
name: marketing
description: Writes to customers and measures what they do.
contact: marketing@example.com
---
kind: Policy
name: sales
prefix: sales.
deletion: { approval: true }
rules:
  - name: anonymous-visitors
    expression: "!has(value.visitor) || !value.visitor.contains('@')"
    message: a visitor must not be identified by an email address
