/* What one replica of a partition knows of transactions: which are open and since where, which were
 * aborted, and each producer's last marker. All of it follows from the log, so leader and followers
 * keep it alike; only permits are the leader's, and in memory alone.
 *
 * A marker counts for readers when the high watermark has passed it. Until then it can be taken
 * back, and what it has replaced is kept for that. */
#ifndef TXN_OUTCOMES_H
#define TXN_OUTCOMES_H

#include "txn/aborted.h"
#include "txn/marker.h"

struct txn_outcomes;

struct txn_outcomes *txn_outcomes_new(uint64_t seed);
void txn_outcomes_free(struct txn_outcomes *o); /* NULL is allowed */

/* ---- the log, in its order ---- */

/* A transactional batch with records. */
void txn_outcomes_batch(struct txn_outcomes *o, int64_t producer_id, int64_t offset,
                        int64_t now_ms);
void txn_outcomes_marker(struct txn_outcomes *o, const struct txn_marker *m, int64_t offset,
                         int64_t now_ms);
void txn_outcomes_settle(struct txn_outcomes *o, int64_t high_watermark);
/* The log now ends here. False: what had settled went too; make it anew from the log. */
bool txn_outcomes_truncate(struct txn_outcomes *o, int64_t end_offset);
/* Forgets producers that have been silent for a day. */
void txn_outcomes_expire(struct txn_outcomes *o, int64_t now_ms);

/* ---- what follows ---- */

/* Of the oldest transaction that is open, or whose marker has not settled; INT64_MAX: none.
 * *since_ms (may be NULL): when this replica saw it begin. */
int64_t txn_outcomes_first_open(const struct txn_outcomes *o, int64_t *since_ms);
/* For the leader: is there room for it? */
bool txn_outcomes_takes_batch(const struct txn_outcomes *o, int64_t producer_id);
bool txn_outcomes_takes_marker(const struct txn_outcomes *o);
struct txn_aborted *txn_outcomes_aborted(struct txn_outcomes *o);

/* A producer's last marker. */
struct txn_last {
    int64_t number; /* -1: none is known */
    int32_t coordinator_epoch;
    int16_t epoch;
    bool had;
};
/* Its coordinator's word that a transaction may write here. */
struct txn_permit {
    int64_t number, after; /* after: the marker that must be in the log first; -1: none */
    int32_t leader_epoch;  /* it is good while this one lasts */
    int16_t epoch;
    uint64_t id_hash; /* of the transactional id, on which rights were checked */
};
struct txn_writer {
    int64_t open_offset; /* where its transaction without a marker begins; -1: it has none */
    struct txn_last last;
};
/* o may be NULL. */
struct txn_writer txn_outcomes_writer(const struct txn_outcomes *o, int64_t producer_id);
void txn_outcomes_each_open(const struct txn_outcomes *o,
                            void (*visit)(void *arg, int64_t producer_id), void *arg);

void txn_outcomes_permit(struct txn_outcomes *o, int64_t producer_id,
                         const struct txn_permit *permit, int64_t now_ms);
/* The number of the transaction that may write here now; -1: none may. */
int64_t txn_outcomes_permitted(const struct txn_outcomes *o, int64_t producer_id, int16_t epoch,
                               int32_t leader_epoch);
bool txn_outcomes_permit_is_of(const struct txn_outcomes *o, int64_t producer_id, uint64_t id_hash);

/* ---- the note (docs/internals/txn.md) ---- */

void txn_outcomes_encode(const struct txn_outcomes *o, struct bytes *out);
/* Into an empty one. `list` gives what the marker at an offset lists, or nothing when it has gone.
 * False: malformed. */
typedef struct slice (*txn_list_at)(void *arg, int64_t marker_offset);
bool txn_outcomes_decode(struct txn_outcomes *o, struct slice in, txn_list_at list, void *arg,
                         int64_t now_ms);

void txn_outcomes_check_invariants(const struct txn_outcomes *o);

#endif
