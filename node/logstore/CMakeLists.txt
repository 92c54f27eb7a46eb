writ_room(NAME logstore SOURCES files.c find.c logstore.c stream.c USES threads policy base)
