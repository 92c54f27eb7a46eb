writ_room(NAME diagnostics SOURCES files.c find.c logstore.c stream.c USES threads policy base)
