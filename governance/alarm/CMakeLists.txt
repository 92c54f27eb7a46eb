writ_room(NAME alarm PURE SOURCES alarms.c older.c USES base)
