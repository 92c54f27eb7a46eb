writ_room(NAME queue PURE SOURCES format.c keys.c lend.c pages.c save.c store.c USES base timer)
