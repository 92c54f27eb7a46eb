writ_room(NAME mirror PURE
  SOURCES
    problem.c
    source.c
    source_handshake.c
    source_server.c
    task.c
  USES events catalogue wire policy sasl base)
