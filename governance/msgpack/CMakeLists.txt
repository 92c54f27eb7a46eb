writ_room(NAME msgpack PURE SOURCES encode.c quick.c read.c real.cc record_format.c USES json base)
set_source_files_properties(real.cc PROPERTIES COMPILE_OPTIONS "-std=c++17;-fno-exceptions;-fno-rtti")
