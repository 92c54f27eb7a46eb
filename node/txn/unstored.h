/* The batches of one producer that a leader has responded to without storing them. They show
 * whether a gap in the producer's sequence numbers consists of rejected batches that the client has
 * given up (docs/internals/broker.md#after-a-rejection). Only the leader has this state,
 * and only in memory. */
#ifndef TXN_UNSTORED_H
#define TXN_UNSTORED_H

#include "txn/limits.h"
#include "txn/splitting.h"

#include <stdbool.h>
#include <stdint.h>

enum txn_fate {
    TXN_FATE_FAILED,   /* any error after which the client may send the records again */
    TXN_FATE_REJECTED, /* finally; the client may use its sequence numbers again, or skip them */
    TXN_FATE_SKIPPED,  /* finally, and the client is known to skip the numbers */
};

/* One transmission of a batch. */
struct txn_attempt {
    uint64_t conn;
    int16_t epoch;
    int32_t first, next; /* its sequence numbers; `next` follows the last one */
    uint32_t crc;
};

/* All zero is empty. */
struct txn_unstored {
    uint64_t conn; /* all batches came on this connection, */
    int16_t epoch; /* and had this epoch */
    uint8_t n;
    struct txn_unstored_batch {
        int32_t first, next;
        uint32_t crc;
        enum txn_fate fate;
    } batch[TXN_UNSTORED_MAX]; /* in the order of their numbers and of their responses */
    struct {
        uint64_t hash;
        int64_t until_ms;
    } reason[TXN_REASONS_MAX];
    struct txn_splitting splitting;
};

/* Numbers wrap, so half of all others lie behind a number. */
static inline bool txn_sequence_is_behind(int32_t sequence, int32_t other)
{
    int32_t distance = (int32_t)(((int64_t)other - sequence) & INT32_MAX);
    return distance > 0 && distance < INT32_MAX / 2;
}

void txn_unstored_add(struct txn_unstored *u, const struct txn_attempt *a, enum txn_fate fate);
/* The batch with these numbers was stored. */
void txn_unstored_advance(struct txn_unstored *u, int32_t first, int32_t next);
/* Were all numbers from `expected` up to this batch rejected, and has the client kept the batch's
 * numbers although it knows that? */
bool txn_unstored_explains(const struct txn_unstored *u, const struct txn_attempt *a,
                           int32_t expected);
/* True once in TXN_REASON_MS for each reason, and for at most TXN_REASONS_MAX reasons. */
bool txn_unstored_reason_is_new(struct txn_unstored *u, uint64_t hash, int64_t now_ms);

#endif
