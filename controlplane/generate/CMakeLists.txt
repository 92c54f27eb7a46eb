# Files that go into a generated package as they are.
function(embed name file)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} hex HEX)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," array "${hex}")
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${name}.inc CONTENT "${array}")
endfunction()
embed(runtime ${CMAKE_CURRENT_SOURCE_DIR}/python/runtime.py)
embed(registry ${CMAKE_CURRENT_SOURCE_DIR}/python/registry.py)
embed(avro ${CMAKE_CURRENT_SOURCE_DIR}/python/avro.py)
foreach(name exit_status fields messages outbox progress routing sending validation values)
  embed(${name} ${CMAKE_CURRENT_SOURCE_DIR}/python/${name}.py)
endforeach()
embed(sign ${CMAKE_SOURCE_DIR}/governance/clients/python/writ_sign.py)

include(async_runtime.cmake)

writ_room(NAME generate PURE SOURCES async_topic.c json_shape.c messages.c models.c module.c names.c proto_files.c python.c python_async.c python_avro.c python_json.c sharing.c
          schemas/avro.c schemas/export.c schemas/files.c schemas/json.c schemas/protobuf.c
          USES base protobuf schema)
target_include_directories(writ_generate PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
