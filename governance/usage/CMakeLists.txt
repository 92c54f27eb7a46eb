file(GLOB sources CONFIGURE_DEPENDS *.c)
writ_room(NAME usage PURE SOURCES ${sources} USES base)
