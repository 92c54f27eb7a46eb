writ_room(NAME msgpack PURE SOURCES cursor.c edit.c encode.c mask.c quick.c quick_parts.c read.c record_format.c USES json cel base)
