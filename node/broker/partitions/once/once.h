/* Deduplication (docs/how-to/exactly-once.md): decides what happens to a batch whose contract has
 * `once` when it reaches the head of the queue. A record whose ID is already stored is left out,
 * and the producer gets a success response. For one that differs from the stored record, see
 * reused.h. */
#ifndef BROKER_PARTITIONS_ONCE_H
#define BROKER_PARTITIONS_ONCE_H

#include "broker/partitions/produce.h"

enum once_result {
    ONCE_STORE,   /* store the job's batch; its IDs fit in memory */
    ONCE_REPEAT,  /* store nothing; base_offset and needed_offset are set */
    ONCE_LISTED,  /* store nothing; the part's outcomes list the repeats */
    ONCE_REUSED,  /* store nothing; the job's refusals list records with reused IDs */
    ONCE_JUDGE,   /* the pool must remove the records the job marks */
    ONCE_WAIT,    /* wait for the disk or other nodes; keeps its place */
    ONCE_PUT_OFF, /* retriable error; the reason is in *why */
    ONCE_TOO_MANY,
};
enum once_result once_check(struct broker *b, struct produce_part *part, const char **why);
/* Returns the header timestamp for an appended batch whose largest record timestamp is max_ms. */
int64_t once_stamp(const struct broker *b, const struct partition *p, int64_t max_ms);
/* Call after appending the batch, directly after ONCE_STORE. */
void once_stored(struct broker *b, struct produce_part *part);
/* Is this an idempotent producer's retry of a batch that was stored without its leading repeats? */
bool once_is_stored_rest(const struct broker *b, const struct produce_part *part,
                         struct txn_stored *stored);
/* Returns the offset to report for a retry of a stored batch. If the batch held only repeats,
 * this is the offset of the first record's first copy. */
int64_t once_offset_again(const struct broker *b, const struct produce_part *part, int64_t offset);

#endif
