writ_room(NAME tracer
  SOURCES broker_call.c erasing.c finders.c plain_disk.c search.c tier_thread.c tracer.c
  USES trace runtime threads disk broker policy base)
