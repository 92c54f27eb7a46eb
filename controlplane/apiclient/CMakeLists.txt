writ_room(NAME apiclient SOURCES answer.c client.c client_pins.c USES httpclient os base LIBS libcjson)
