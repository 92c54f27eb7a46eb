/* The ids that one partition has stored within its contract's window (docs/concepts/once.md), in
 * the order of their offsets: the oldest expire, the newest go when the log is truncated. An id is
 * 128 bits of a hash, because two that were taken for one would cost a record.
 *
 * All memories of a node share one budget. Those of one topic grow only while they leave an eighth
 * of their size free, so that no topic takes all of it. Nothing is forgotten to make room:
 * txn_once_reserve fails. An id may be added again (its first copy was aborted); the newest entry
 * is found. */
#ifndef TXN_ONCE_H
#define TXN_ONCE_H

#include "base/slice.h"

enum { TXN_ONCE_ID_BYTES = 16 };

struct txn_once_budget {
    uint64_t max_bytes, bytes, entries;
};

struct txn_once;

/* The budget and the sum of the topic's memories are borrowed while the memory lives. */
struct txn_once *txn_once_new(struct txn_once_budget *budget, uint64_t *topic_bytes, uint64_t seed);
void txn_once_free(struct txn_once *m); /* NULL is allowed */

/* Makes room for n more. False: the topic's share of the budget has none. */
bool txn_once_reserve(struct txn_once *m, size_t n);
/* The same beyond the topic's share, for ids that are stored already. */
bool txn_once_reserve_stored(struct txn_once *m, size_t n);
/* Into room that was reserved, with an offset above all others. */
void txn_once_add(struct txn_once *m, const uint8_t *id, int64_t offset, int64_t stored_ms);
/* Its offset; -1: it was not stored at since_ms or later. Times are rounded up to seconds. */
int64_t txn_once_find(const struct txn_once *m, const uint8_t *id, int64_t since_ms);
/* Forgets those at end_offset and beyond. */
void txn_once_truncate(struct txn_once *m, int64_t end_offset);
/* Forgets those that were stored before since_ms, and gives back room that is not needed. */
void txn_once_expire(struct txn_once *m, int64_t since_ms);
size_t txn_once_count(const struct txn_once *m);
/* The highest offset that it remembers; -1 if it is empty. */
int64_t txn_once_last_offset(const struct txn_once *m);

#endif
