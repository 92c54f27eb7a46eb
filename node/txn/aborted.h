/* A partition's aborted transactions, in marker order. Read-committed consumers are told to skip
 * them.
 *
 * All are kept in memory, at 32 bytes each. On disk, the log is its own index: after every
 * TXN_INDEX_EVERY aborts, a marker lists the aborts since the previous list. However many aborts
 * there are, the note (plog_set_note) therefore holds only the offsets of these markers and the
 * aborts after the last one. */
#ifndef TXN_ABORTED_H
#define TXN_ABORTED_H

#include "base/bytes.h"

struct txn_abort {
    int64_t producer_id;
    int64_t first_offset, marker_offset;
    int64_t stable_offset; /* no later abort has a first offset below this */
};

/* A failover can *revoke* a commit: a later marker lists the transaction as aborted. */
struct txn_revocation {
    int64_t producer_id, first_offset; /* of the producer's first transaction in that list */
    int64_t listed_offset;             /* of the marker that has the list */
};

/* Zero-initialise. */
struct txn_aborted {
    struct txn_abort *item; /* owned */
    size_t n, cap;
    int64_t *index; /* owned: offsets of the markers that have a list */
    size_t index_n, index_cap;
    /* Owned: marker offsets of aborts that a list omitted, because the leader had compacted them
     * away while this replica has not. They stay in the note. */
    int64_t *left_out;
    size_t left_out_n, left_out_cap;
    struct txn_revocation *revocation; /* owned; in the order of the lists */
    size_t revocations_n, revocations_cap;
};
void txn_aborted_free(struct txn_aborted *a);

/* Ignores an abort that is not after the last one, since it is already known. */
void txn_aborted_add(struct txn_aborted *a, const struct txn_abort *abort);
void txn_aborted_add_list(struct txn_aborted *a, struct slice list);
/* Appends the list for the next marker to carry, or nothing if there are too few unlisted
 * aborts. */
void txn_aborted_due(const struct txn_aborted *a, struct bytes *list);
/* Appends all unlisted aborts, however few, including those in left_out. */
void txn_aborted_unlisted(const struct txn_aborted *a, struct bytes *list);
/* Also adds the revoked transactions of the list, which txn_aborted_add_list skips. */
void txn_aborted_listed(struct txn_aborted *a, int64_t marker_offset, struct slice list);
/* Appends a committed transaction to a list, so that the marker with the list revokes it. */
void txn_aborted_put_revoked(struct bytes *list, int64_t producer_id, int64_t first_offset,
                             int64_t marker_offset);
/* The lowest first offset of the transactions that a list revokes; INT64_MAX: it revokes none. */
int64_t txn_aborted_first_revoked(struct slice list);

void txn_aborted_truncate(struct txn_aborted *a, int64_t end_offset);
/* Forgets aborts whose records are gone: below the log start, or in this replica's compacted
 * range. */
void txn_aborted_trim(struct txn_aborted *a, int64_t start_offset, int64_t cleaned_offset);

/* Visits the aborts that overlap [from, to), in order of first offset. */
void txn_aborted_each(const struct txn_aborted *a, int64_t from, int64_t to,
                      void (*visit)(void *arg, int64_t producer_id, int64_t first_offset,
                                    int64_t marker_offset),
                      void *arg);
bool txn_aborted_has(const struct txn_aborted *a, int64_t producer_id, int64_t offset);

#endif
