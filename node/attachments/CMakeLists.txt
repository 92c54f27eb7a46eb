writ_room(NAME attachments PURE SOURCES format.c index.c sweep.c USES base)
