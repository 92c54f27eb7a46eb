include(runtime_files.cmake)

writ_room(NAME generate PURE SOURCES async_topic.c json_shape.c messages.c models.c module.c names.c proto_files.c python.c python_async.c python_avro.c python_json.c runtime_files.c sharing.c
          type_graph.c schemas/avro.c schemas/export.c schemas/files.c schemas/json.c schemas/protobuf.c
          USES base protobuf schema)
target_include_directories(writ_generate PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
