file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)
writ_room(NAME kafka PURE SOURCES ${sources}
          USES base flows policy catalogue wire log txn group broker)
