/* The aborted transactions of a partition, in the order of their markers: what readers of committed
 * records are told to leave out.
 *
 * All are in memory, 32 bytes each. On the disk the log is its own index: every TXN_INDEX_EVERY
 * aborts a marker lists those since the last one that did. So a note holds only the offsets of such
 * markers and what came behind the last, however many there are. */
#ifndef TXN_ABORTED_H
#define TXN_ABORTED_H

#include "base/bytes.h"

struct txn_abort {
    int64_t producer_id;
    int64_t first_offset, marker_offset;
    int64_t stable_offset; /* no transaction that is aborted later begins below it */
};

/* Zero-initialise. */
struct txn_aborted {
    struct txn_abort *item; /* owned */
    size_t n, cap;
    int64_t *index; /* owned: offsets of the markers that have a list */
    size_t index_n, index_cap;
    /* Owned: markers of those that a list has left out, because its leader had them compacted away
     * and this replica has not. They stay in the note. */
    int64_t *left_out;
    size_t left_out_n, left_out_cap;
};
void txn_aborted_free(struct txn_aborted *a);

/* What does not lie behind the last one is known already, and passed over. */
void txn_aborted_add(struct txn_aborted *a, const struct txn_abort *abort);
void txn_aborted_add_list(struct txn_aborted *a, struct slice list);
/* The list that the next marker is to carry; nothing while it is too short. */
void txn_aborted_due(const struct txn_aborted *a, struct bytes *list);
/* The same of any length, and those that were left out. */
void txn_aborted_unlisted(const struct txn_aborted *a, struct bytes *list);
void txn_aborted_listed(struct txn_aborted *a, int64_t marker_offset, struct slice list);

void txn_aborted_truncate(struct txn_aborted *a, int64_t end_offset);
/* Forgets those whose records are gone: below the log's start, or where this replica is compacted.
 */
void txn_aborted_trim(struct txn_aborted *a, int64_t start_offset, int64_t cleaned_offset);

/* Those that overlap [from, to), by rising first offset. */
void txn_aborted_each(const struct txn_aborted *a, int64_t from, int64_t to,
                      void (*visit)(void *arg, int64_t producer_id, int64_t first_offset,
                                    int64_t marker_offset),
                      void *arg);
bool txn_aborted_has(const struct txn_aborted *a, int64_t producer_id, int64_t offset);

#endif
