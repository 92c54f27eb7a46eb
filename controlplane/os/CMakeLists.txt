writ_room(NAME os SOURCES clock.c command.c files.c mapped_file.c mounts.c owner.c resources.c USES base)
