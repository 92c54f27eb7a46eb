writ_room(NAME log PURE
          SOURCES disk.c format.c batch.c path.c index.c segment.c epoch.c work.c plog.c roll.c scan.c
                  index_file.c times.c read.c truncate.c store.c journal.c supplement.c checkpoint.c
                  flush.c large.c done.c retain.c replay.c sweep.c recover.c check.c
          USES base wire)
