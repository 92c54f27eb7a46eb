writ_room(NAME queue PURE SOURCES format.c keys.c pages.c records.c save.c store.c USES base timer)
