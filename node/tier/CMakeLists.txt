file(GLOB sources CONFIGURE_DEPENDS *.c)
writ_room(NAME tier PURE SOURCES ${sources} USES base catalogue wire log LIBS libcrypto)
