set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS pydantic_schema.py)
file(READ pydantic_schema.py hex HEX)
string(REGEX REPLACE "(..)" "0x\\1," array "${hex}")
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/pydantic_schema.inc CONTENT "${array}")

writ_room(NAME draft PURE SOURCES check.c editor_schema.c fields.c foreign.c infer.c print.c pydantic.c source.c
          USES base csv policy protobuf schema)
target_include_directories(writ_draft PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
