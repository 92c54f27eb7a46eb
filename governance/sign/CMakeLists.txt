writ_room(NAME sign PURE SOURCES cache.c decode.c scan.c sign.c tree.c USES base LIBS libsodium libcrypto)
