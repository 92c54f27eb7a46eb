writ_room(NAME connect PURE SOURCES description.c formats.c merge.c settings.c USES policy base catalogue)
