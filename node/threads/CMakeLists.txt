writ_room(NAME threads
  SOURCES histogram.c inbox.c log_output.c logger.c thread.c usage.c worker.c
  USES base LIBS libuv)
target_link_libraries(writ_threads PUBLIC Threads::Threads)
