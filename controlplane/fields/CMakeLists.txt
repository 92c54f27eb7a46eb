writ_room(NAME fields PURE SOURCES fields.c proto_source.c table_avro.c table_json.c table_protobuf.c tree.c tree_avro.c
          tree_json.c tree_protobuf.c walk.c USES base bodies protobuf schema)
