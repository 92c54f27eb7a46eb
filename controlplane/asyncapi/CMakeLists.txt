writ_room(NAME asyncapi PURE SOURCES avro.c bundle.c channel.c embed.c headers.c message.c read.c settings.c
                  import.c write.c
          USES base schema policy catalogue LIBS libcrypto)
