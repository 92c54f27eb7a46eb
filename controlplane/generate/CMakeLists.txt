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
embed(sign ${CMAKE_SOURCE_DIR}/governance/clients/python/writ_sign.py)

writ_room(NAME generate PURE SOURCES module.c names.c python.c python_avro.c python_json.c USES base)
target_include_directories(writ_generate PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
