writ_room(NAME runtime
  SOURCES aside.c background.c linked_directory.c budget.c uncached_write.c conn.c conn_read.c conn_write.c descriptors.c direct.c fair.c fdcache.c files.c folder.c handover.c histogram.c inbox.c lane.c listen.c
          logger.c metrics.c net.c read_throttle.c peer.c pool.c proof.c reader.c remover.c runtime.c compaction_thread.c syncs.c thread.c tls.c turn.c writer.c
  USES kafka broker admit log catalogue policy address base LIBS libuv libssl libcrypto)
target_link_libraries(writ_runtime PUBLIC Threads::Threads)
