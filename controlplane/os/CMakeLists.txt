writ_room(NAME os SOURCES clock.c command.c files.c resources.c USES base)
