writ_room(NAME audit PURE SOURCES actions.c audit.c effects.c lines.c terms.c USES base LIBS libcrypto)
