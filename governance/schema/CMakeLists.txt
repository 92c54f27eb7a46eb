writ_room(NAME schema PURE SOURCES schema.c bundle.c bundle_avro.c canonical_key.c compatible.c converter.c cursor.c difference.c files.c frame.c USES base cel json msgpack avro protobuf)
