writ_room(NAME mirror PURE
  SOURCES
    problem.c
    task.c
  USES events catalogue wire policy sasl base)
