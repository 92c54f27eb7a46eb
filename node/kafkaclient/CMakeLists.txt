writ_room(NAME kafkaclient SOURCES kafka.c reader.c records.c USES wire cli httpclient base LIBS libcjson)
