# CRC tables are computed by a program of ours rather than kept as numbers.
add_executable(base_crc32c_tables tools/crc32c_tables.c)
set(tables ${CMAKE_CURRENT_BINARY_DIR}/generated/base/crc32c_tables.h)
add_custom_command(
  OUTPUT ${tables}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_CURRENT_BINARY_DIR}/generated/base
  COMMAND base_crc32c_tables ${tables}
  DEPENDS base_crc32c_tables)

writ_room(NAME base PURE SOURCES check.c mem.c slice.c buf.c bytes.c err.c arena.c map.c base64.c codec.c
          utf8.c quantity.c crc32c.c log.c decimal.c json.c json_index.c json_names.c json_value.c json_equal.c json_canonical.c
          json_write.c field_path.c generation.c http_message.c ip.c mask_id.c metrics.c neutral.c number_text.cc omissions.c percent.c phrases.c
          problem.c renames.c rfc3339.c shell_word.c text_encoding.c uri.c uri_parts.c uri_secrets.c yaml_scalar.c yaml_write.c version.c ${tables}
          LIBS libsodium libcrypto)
set_source_files_properties(number_text.cc PROPERTIES COMPILE_OPTIONS "-std=c++17;-fno-exceptions;-fno-rtti")
set_source_files_properties(version.c PROPERTIES COMPILE_DEFINITIONS WRIT_VERSION="${PROJECT_VERSION}")
target_include_directories(writ_base PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
