# The components of the OpenAPI document that no table describes, embedded as one JSON array.
file(GLOB fragments CONFIGURE_DEPENDS components.json events/*.json ../registry/components.json)
set(array "'[',")
foreach(fragment ${fragments})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${fragment})
  file(READ ${fragment} hex HEX)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${hex}")
  string(APPEND array "${bytes}',',")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/components.inc CONTENT "${array}'{','}',']'")

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)
writ_room(NAME api PURE SOURCES ${sources}
  USES access alarm base doctor fields flows schema sign policy proof catalogue clientconfig asyncapi registry routes bodies LIBS libcrypto libsodium)
target_include_directories(writ_api PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
