writ_room(NAME asyncapi PURE SOURCES avro.c bundle.c channel.c embed.c headers.c message.c read.c settings.c
                  deprecation.c distinct.c framing.c identity.c import.c listed.c named_types.c payloads.c
                  protobuf.c reply_export.c reply_import.c servers.c write.c
          USES base schema policy catalogue clientconfig LIBS libcrypto)
