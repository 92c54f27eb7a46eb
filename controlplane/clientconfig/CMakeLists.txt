writ_room(NAME clientconfig PURE SOURCES description.c formats.c merge.c settings.c USES policy base catalogue)
