writ_room(NAME quota PURE SOURCES quota.c USES base)
