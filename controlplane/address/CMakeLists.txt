writ_room(NAME address SOURCES find.c listen.c recall.c search.c sockets.c split.c USES base)
target_link_libraries(writ_address PUBLIC Threads::Threads)
