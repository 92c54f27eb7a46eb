writ_room(NAME os SOURCES clock.c files.c USES base)
