writ_room(NAME os SOURCES clock.c command.c files.c mounts.c owner.c resources.c USES base)
