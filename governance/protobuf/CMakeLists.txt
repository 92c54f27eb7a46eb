# libprotobuf is C++, and known to the .cc files only. Linked in whole: its shared library takes a
# millisecond of each start.
add_library(writ_protobuf_text STATIC edition.cc standard.c text.cc weight.cc)
target_link_libraries(writ_protobuf_text PUBLIC writ_base PRIVATE -l:libprotobuf.a z Threads::Threads)
target_include_directories(writ_protobuf_text PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
set_property(GLOBAL APPEND PROPERTY WRIT_ROOMS writ_protobuf_text)

writ_room(NAME protobuf PURE SOURCES compare.c compare_json.c compile.c counterexample.c cursor.c cursor_types.c edit.c encode.c fault.c field_change.c field_path.c generate.c validate.c known.c likeness.c mask.c mask_outline.c meaning.c names.c outline.c place.c print.c record_format.c record_types.c tables.c USES base cel)
target_link_libraries(writ_protobuf PUBLIC writ_protobuf_text)
