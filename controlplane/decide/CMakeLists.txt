file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)
writ_room(NAME decide PURE SOURCES ${sources}
  USES catalogue proof access policy protovalidate schema sign sasl audit usage base LIBS sqlite3 libzstd libsodium)
