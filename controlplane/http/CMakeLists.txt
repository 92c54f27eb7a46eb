writ_room(NAME http SOURCES parse.c rules.c path.c conn.c filter.c response.c server.c stream.c USES address base LIBS libuv)
