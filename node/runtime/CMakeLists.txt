writ_room(NAME runtime
  SOURCES handover.c metrics.c pool.c publish.c runtime.c turn.c writers.c
  USES net disk tierstore threads kafka broker usage admit log catalogue policy address base LIBS libuv)
