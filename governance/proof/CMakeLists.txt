writ_room(NAME proof PURE SOURCES evidence.c explain.c explain_contract.c explain_rules.c explain_writer.c reading.c statement.c
  USES audit policy schema sign base LIBS libsodium)
