writ_room(NAME trace PURE
  SOURCES batch_reader.c batch_search.c commits.c copies.c finder.c index.c matcher.c record_item.c record_text.c run.c tiered.c timeline.c
  USES events queue tier log catalogue wire policy sign base)
