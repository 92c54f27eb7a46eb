writ_room(NAME access PURE SOURCES acl.c compile.c decide.c seen.c USES base policy)
