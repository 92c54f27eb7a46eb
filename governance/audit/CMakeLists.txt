writ_room(NAME audit PURE SOURCES audit.c effects.c lines.c terms.c USES base LIBS libcrypto)
