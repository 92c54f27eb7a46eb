/* Detection of replayed signed records (replays.c). */
#ifndef BROKER_PARTITIONS_REPLAYS_H
#define BROKER_PARTITIONS_REPLAYS_H

#include "broker/partitions/produce.h"

enum { REPLAY_INSERTED = -2, REPLAY_TOO_OLD_MARK = -3 };
enum replay_result {
    REPLAY_NONE,    /* no replay; all signatures are now remembered */
    REPLAY_RETRY,   /* exact copy of stored records; base_offset and needed_offset are set */
    REPLAY_LISTED,  /* the part's outcomes list the exact copies of stored records */
    REPLAY_REFUSED, /* the job's refusals list the replays */
    REPLAY_AWAY,    /* quarantine mode: the pool must split off job->seen */
    REPLAY_WAIT,    /* the original record is not on disk yet */
    REPLAY_FULL,    /* retriable */
    REPLAY_OPEN,    /* retriable: the original is in another producer's open transaction */
};
enum replay_result replays_check(struct broker *b, struct produce_part *part);
/* Undoes REPLAY_NONE for a batch that was not appended and will be checked again. */
void replays_forget(struct broker *b, const struct produce_part *part);

#endif
