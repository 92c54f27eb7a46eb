writ_room(NAME runtime
  SOURCES batch_memory.c handover.c memory.c metrics.c pool.c publish.c runtime.c turn.c writers.c
  USES net disk tierstore threads kafka broker usage admit log catalogue policy usage address base LIBS libuv)
