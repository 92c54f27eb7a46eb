writ_room(NAME kafkaclient SOURCES kafka.c reader.c records.c USES wire apiclient os httpclient base LIBS libcjson)
