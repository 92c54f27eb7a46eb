writ_room(NAME auditstore SOURCES audit_index.c audit_sites.c auditlog.c ledger.c ledger_crash.c ledger_erase.c ledger_gaps.c ledger_notes.c ledger_replies.c refusals.c USES runtime events wire policy audit catalogue base
  LIBS sqlite3)
