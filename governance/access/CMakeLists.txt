writ_room(NAME access PURE SOURCES acl.c client_quotas.c compile.c covering.c decide.c seen.c USES base policy)
