writ_room(NAME txn PURE SOURCES producer.c ids.c replay.c once.c USES base)
