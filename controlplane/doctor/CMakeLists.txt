writ_room(NAME doctor PURE
  SOURCES check_capacity.c check_contracts.c check_expiry.c check_nodes.c check_security.c check_topics.c check_traffic.c
          check_deprecation.c check_readers.c
          entry.c examine.c expiry.c finding.c node_report.c pseudonym_uses.c usage.c
  USES access alarm base catalogue flows policy schema)

add_executable(findings_page findings_page.c)
writ_link(findings_page USES doctor base)
writ_document(docs/reference/findings.md findings_page)
