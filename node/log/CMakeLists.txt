writ_room(NAME log PURE
          SOURCES disk.c format.c batch.c path.c index.c segment.c verified.c epoch.c arrivals.c work.c arrival.c tail.c place.c plog.c roll.c
                  damage.c scan.c index_file.c times.c read.c range_check.c gaps.c truncate.c swap.c store.c journal.c supplement.c
                  pace.c commit.c checkpoint.c flush.c large.c done.c hole.c overdue.c retain.c replay.c sweep.c recover.c check.c
                  clean_keys.c clean_batch.c clean_step.c clean.c
                  survey_step.c survey.c scrub.c salvage.c segment_list.c repair_step.c repair.c
                  erase_batch.c erase.c wipe.c leftovers.c discarded.c
                  reconstruct.c reconstruct_journal.c reconstruct_segments.c
          USES base wire)
