writ_room(NAME disk
  SOURCES background.c compaction_thread.c descriptors.c direct.c fdcache.c files.c folder.c linked_directory.c
          read_throttle.c reader.c remover.c sync_order.c syncs.c uncached_write.c volume.c writer.c
  USES threads broker log address base LIBS libuv)
