writ_room(NAME operator SOURCES kafka.c reader.c records.c USES wire cli web base LIBS libcjson)
