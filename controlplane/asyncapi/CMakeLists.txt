writ_room(NAME asyncapi PURE SOURCES bundle.c channel.c embed.c message.c read.c settings.c write.c
          USES base schema policy catalogue LIBS libcrypto)
