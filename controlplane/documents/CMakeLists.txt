writ_room(NAME documents
  SOURCES asyncapi_files.c bundle.c bundle_avro.c bundle_json.c bundle_protobuf.c documents.c
          nearby.c schema_update.c text.c yaml_edit.c yaml_pairs.c yaml_read.c
  USES asyncapi policy protobuf os base LIBS yaml-0.1)
