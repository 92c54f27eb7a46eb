writ_room(NAME objects PURE SOURCES format.c index.c sweep.c USES base)
