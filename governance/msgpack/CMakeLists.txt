writ_room(NAME msgpack PURE SOURCES cursor.c encode.c mask.c quick.c quick_parts.c read.c real.cc record_format.c USES json cel base)
set_source_files_properties(real.cc PROPERTIES COMPILE_OPTIONS "-std=c++17;-fno-exceptions;-fno-rtti")
