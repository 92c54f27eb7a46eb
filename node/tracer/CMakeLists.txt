writ_room(NAME tracer
  SOURCES plain_disk.c search.c tracer.c
  USES trace runtime threads disk broker policy base)
