writ_room(NAME http SOURCES admission.c parse.c rules.c path.c conn.c filter.c response.c server.c stream.c USES usage address base LIBS libuv)
