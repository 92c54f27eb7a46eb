/* A table of the newest IDs that one partition has stored (docs/how-to/exactly-once.md), in offset
 * order. The oldest expire or move to a file, and the newest are removed when the log is truncated.
 * An ID has at least 96 bits of a hash, because a collision would lose a record.
 *
 * All tables on a node share one memory budget (usage/share.h). Nothing is evicted to make space;
 * txn_once_reserve fails instead. An ID may be added again if its first copy was aborted,
 * and lookups then find the newest entry. */
#ifndef TXN_ONCE_H
#define TXN_ONCE_H

#include "usage/share.h"

enum { TXN_ONCE_ID_BYTES = 16 };

struct txn_once_budget {
    struct share *share, *total; /* of bytes; the first is nested in the second */
    struct share *refusing;      /* the one that made txn_once_reserve fail */
    uint64_t entries;
};

/* What the tables of a topic have in common. */
struct txn_once_topic {
    struct holder *holder;
    int64_t bytes;
};

struct txn_once;

/* `budget` and `topic` are borrowed for the table's lifetime. */
struct txn_once *txn_once_new(struct txn_once_budget *budget, struct txn_once_topic *topic,
                              uint64_t seed);
/* For an empty table: only the first n bytes identify an ID, and the rest is the caller's data. */
void txn_once_match_prefix(struct txn_once *m, size_t n);
void txn_once_free(struct txn_once *m); /* NULL is allowed */

/* Reserves space for n more IDs. Returns false if the topic must give way. */
bool txn_once_reserve(struct txn_once *m, size_t n);
/* The same for IDs that are already in the log; they may use both reserves, whoever holds them. */
bool txn_once_reserve_stored(struct txn_once *m, size_t n);
/* Space must have been reserved, and the offset must be above all others. */
void txn_once_add(struct txn_once *m, const uint8_t *id, int64_t offset, int64_t stored_ms);
/* The same with four more bytes of the caller's data. */
void txn_once_add_extra(struct txn_once *m, const uint8_t *id, uint32_t extra, int64_t offset,
                        int64_t stored_ms);
/* Returns the ID's offset, or -1 if it was not stored at or after since_ms. Times are rounded up
 * to seconds. */
int64_t txn_once_find(const struct txn_once *m, const uint8_t *id, int64_t since_ms);
/* The same, and copies all bytes of the stored ID to `stored` if it is found. */
int64_t txn_once_get(const struct txn_once *m, const uint8_t *id, int64_t since_ms,
                     uint8_t *stored);
/* Forgets the IDs at or after end_offset. */
void txn_once_truncate(struct txn_once *m, int64_t end_offset);
/* Forgets the IDs stored before since_ms, and releases unneeded memory. */
void txn_once_expire(struct txn_once *m, int64_t since_ms);
void txn_once_drop_oldest(struct txn_once *m, size_t n); /* likewise */
size_t txn_once_count(const struct txn_once *m);
size_t txn_once_count_below(const struct txn_once *m, int64_t offset);

struct txn_once_entry {
    const uint8_t *id; /* borrowed until the table changes */
    uint32_t extra;
    int64_t offset;
    uint32_t stored_s;
    bool is_discarded;
};
struct txn_once_entry txn_once_at(const struct txn_once *m, size_t i); /* the i-th oldest */
bool txn_once_find_entry(const struct txn_once *m, const uint8_t *id, int64_t since_ms,
                         struct txn_once_entry *out);
/* Hides the i-th oldest entry from lookups. It keeps its place. */
void txn_once_discard(struct txn_once *m, size_t i);

/* Returns the highest offset in the table, or -1 if it is empty. */
int64_t txn_once_last_offset(const struct txn_once *m);

#endif
