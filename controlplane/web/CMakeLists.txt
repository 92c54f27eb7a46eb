writ_room(NAME web SOURCES https.c keyfile.c stream.c url.c USES base LIBS libssl libcrypto)
