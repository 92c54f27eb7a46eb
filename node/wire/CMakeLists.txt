# Each message declaration is taken by its place in def/: a new one needs no edit here.
file(GLOB declarations CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/.. def/*.def)
list(REMOVE_ITEM declarations wire/def/all.def)
list(TRANSFORM declarations REPLACE "(.+)" "#include \"\\1\"\n")
list(JOIN declarations "" includes)
file(CONFIGURE OUTPUT generated/wire/def_files.h CONTENT "${includes}" @ONLY)

writ_room(NAME wire PURE
  SOURCES aborted.c api.c batch.c batch_build.c batch_filter.c compress.c decode.c describe.c
          encode.c error.c header.c record.c removed_ids.c
  USES base
  LIBS zlib snappy liblz4 libzstd)

target_include_directories(writ_wire PUBLIC ${CMAKE_CURRENT_BINARY_DIR}/generated)

add_executable(wire_protocol_page tools/protocol_page.c)
writ_link(wire_protocol_page USES wire base)
writ_document(docs/reference/kafka-protocol.md wire_protocol_page)
