writ_room(NAME proof PURE SOURCES evidence.c explain.c statement.c USES audit policy schema sign base LIBS libsodium)
