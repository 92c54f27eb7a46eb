writ_room(NAME trace PURE
  SOURCES batch_reader.c commits.c index.c record_item.c run.c timeline.c
  USES events queue log catalogue wire policy sign base)
