writ_room(NAME trace PURE
  SOURCES batch_reader.c batch_search.c commits.c index.c record_item.c run.c tiered.c timeline.c
  USES events queue tier log catalogue wire policy sign base)
