file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)
writ_room(NAME catalogue PURE SOURCES ${sources}
  USES access policy schema sign sasl audit base LIBS sqlite3 libzstd libsodium)
