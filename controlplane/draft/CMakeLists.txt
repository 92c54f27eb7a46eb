writ_room(NAME draft PURE SOURCES check.c editor_schema.c fields.c foreign.c infer.c print.c source.c USES base csv policy protobuf schema)
