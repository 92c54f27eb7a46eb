writ_room(NAME os SOURCES clock.c files.c resources.c USES base)
