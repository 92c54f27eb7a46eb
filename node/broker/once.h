/* Stored once (docs/concepts/once.md): what becomes of a batch whose contract has `once`, when it
 * is its turn. A record whose id is stored already is left out, and its producer hears of a
 * success. */
#ifndef BROKER_ONCE_H
#define BROKER_ONCE_H

#include "broker/produce.h"

enum once_result {
    ONCE_STORE,   /* the job has what is to be stored, and there is room for its ids */
    ONCE_REPEAT,  /* nothing is: base_offset and needed_offset are set */
    ONCE_JUDGE,   /* the pool is to leave out what the job names */
    ONCE_WAIT,    /* for the disk, or for other nodes; it keeps its turn */
    ONCE_PUT_OFF, /* *why; retriable */
    ONCE_TOO_MANY,
};
enum once_result once_check(struct broker *b, struct produce_part *part, const char **why);
/* The time for the header of a batch that is appended, whose records' largest is max_ms. */
int64_t once_stamp(const struct broker *b, const struct partition *p, int64_t max_ms);
/* It was appended, right after ONCE_STORE. */
void once_stored(struct broker *b, struct produce_part *part);
/* An idempotent producer sends a batch again that was stored without the repeats at its front. */
bool once_is_stored_rest(const struct broker *b, const struct produce_part *part,
                         struct txn_stored *stored);
/* What a batch that was stored before is told: of one that had only repeats, the first's offset. */
int64_t once_offset_again(const struct broker *b, const struct produce_part *part, int64_t offset);

#endif
