writ_room(NAME httpclient SOURCES https.c keyfile.c response.c stream.c url.c USES base LIBS libssl libcrypto)
