file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)
writ_room(NAME mirror PURE SOURCES ${sources} USES alarm events catalogue wire access policy schema sasl base)
