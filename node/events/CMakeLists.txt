writ_room(NAME events PURE
  SOURCES
    chunk.c
    cursor.c
    feed.c
    filter.c
    item.c
    read_query.c
    scan.c
    signer.c
    ticket.c
    value.c
  USES catalogue wire timer policy sign schema base
  LIBS libsodium)
