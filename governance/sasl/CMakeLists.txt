writ_room(NAME sasl PURE SOURCES sasl.c client.c exchange.c salted.c scram.c USES base LIBS libcrypto)
