writ_room(NAME sasl PURE SOURCES sasl.c exchange.c salted.c scram.c USES base LIBS libcrypto)
