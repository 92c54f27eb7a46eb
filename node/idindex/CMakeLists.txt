writ_room(NAME idindex PURE SOURCES bloom.c run.c run_writer.c job.c index.c lookup.c USES base log)
