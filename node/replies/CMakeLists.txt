writ_room(NAME replies PURE
  SOURCES
    checker.c bookmark.c join.c lane.c listing.c marks.c poll.c progress.c progress_save.c progress_start.c
    reader.c replies.c spool.c table.c
  USES events txn wire catalogue policy base)
