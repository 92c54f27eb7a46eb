writ_room(NAME avro PURE
          SOURCES compare_json.c encode.c encode_readable.c inline.c validate.c likeness.c logical.c names.c parse.c place.c print.c readable.c
                  cursor.c cursor_types.c edit.c field_change.c field_path.c generate.c record_format.c record_types.c resolve.c sender_schema.c mask.c meaning.c
          USES base cel)
