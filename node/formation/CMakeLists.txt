writ_room(NAME formation PURE SOURCES formation.c message.c USES base LIBS libsodium)
