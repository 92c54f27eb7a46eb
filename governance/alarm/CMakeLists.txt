writ_room(NAME alarm PURE SOURCES alarms.c USES base)
