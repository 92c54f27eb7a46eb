/* The transaction state of one replica: the open transactions and their first offsets, the
 * aborted ones, and each producer's last marker. All of it is derived from the log, so the
 * leader and its followers have the same state. Permits are the exception: only the leader has
 * them, and only in memory.
 *
 * A marker takes effect for consumers (it "settles") when the high watermark passes it. Until
 * then it can be truncated, so the state that it replaced is kept. */
#ifndef TXN_OUTCOMES_H
#define TXN_OUTCOMES_H

#include "txn/aborted.h"
#include "txn/marker.h"

struct txn_outcomes;

struct txn_outcomes *txn_outcomes_new(uint64_t seed);
void txn_outcomes_free(struct txn_outcomes *o); /* NULL is allowed */

/* ---- log events, in log order ---- */

/* A transactional batch with records. */
void txn_outcomes_batch(struct txn_outcomes *o, int64_t producer_id, int64_t offset,
                        int64_t last_offset, int64_t now_ms);
void txn_outcomes_marker(struct txn_outcomes *o, const struct txn_marker *m, int64_t offset,
                         int64_t now_ms);
void txn_outcomes_settle(struct txn_outcomes *o, int64_t high_watermark);
/* Call when the log is truncated. Returns false if settled or revoking markers were removed
 * too; the caller must then rebuild the state from the log. */
bool txn_outcomes_truncate(struct txn_outcomes *o, int64_t end_offset);
/* Call after decoding a note, which does not say where the batches of open transactions end. */
void txn_outcomes_bound(struct txn_outcomes *o, int64_t end_offset);
/* Forgets the open transactions that began below begun_below, and have no record from start_offset
 * on. Returns false if there is none. */
bool txn_outcomes_forget_deleted(struct txn_outcomes *o, int64_t begun_below, int64_t start_offset);
/* Forgets producers that have been idle for a day. */
void txn_outcomes_expire(struct txn_outcomes *o, int64_t now_ms);

/* ---- derived state ---- */

/* Returns the first offset of the oldest transaction that is open or has an unsettled marker, or
 * INT64_MAX if there is none. *since_ms (may be NULL) receives when this replica saw it begin. */
int64_t txn_outcomes_first_open(const struct txn_outcomes *o, int64_t *since_ms);
/* The same for the transactions that have no marker yet, not even above the high watermark. */
int64_t txn_outcomes_first_unended(const struct txn_outcomes *o);
/* For the leader: whether the limits allow another batch or marker. */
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
/* The coordinator's permission for a transaction to write to this partition. */
struct txn_permit {
    int64_t number, after; /* after: the marker that must be in the log first; -1: none */
    int32_t leader_epoch;  /* valid only during this leader epoch */
    int16_t epoch;
    uint64_t id_hash; /* hash of the authorized transactional ID */
};
struct txn_writer {
    int64_t open_offset; /* first offset of its open transaction; -1: none */
    struct txn_last last;
};
/* o may be NULL. */
struct txn_writer txn_outcomes_writer(const struct txn_outcomes *o, int64_t producer_id);
void txn_outcomes_each_open(const struct txn_outcomes *o,
                            void (*visit)(void *arg, int64_t producer_id), void *arg);
/* The offset of the last marker; -1: there is none. o may be NULL. */
int64_t txn_outcomes_last_marker(const struct txn_outcomes *o);
/* For an offset up to the last stable one: returns an offset above the markers that have ended or
 * revoked the transactions which this replica saw begin below it. o may be NULL. */
int64_t txn_outcomes_markers_end(const struct txn_outcomes *o, int64_t offset);
/* Visits at least the producers with a marker from this offset on, with their last numbers. */
void txn_outcomes_each_ended(const struct txn_outcomes *o, int64_t from,
                             void (*visit)(void *arg, int64_t producer_id, int64_t number),
                             void *arg);

void txn_outcomes_permit(struct txn_outcomes *o, int64_t producer_id,
                         const struct txn_permit *permit, int64_t now_ms);
/* Returns the number of the transaction that may write here now, or -1 if there is none. */
int64_t txn_outcomes_permitted(const struct txn_outcomes *o, int64_t producer_id, int16_t epoch,
                               int32_t leader_epoch);
bool txn_outcomes_permit_is_of(const struct txn_outcomes *o, int64_t producer_id, uint64_t id_hash);

/* ---- the note (docs/internals/formats.md) ---- */

void txn_outcomes_encode(const struct txn_outcomes *o, struct bytes *out);
/* Decodes into an empty object. `list` returns the abort list of the marker at an offset, or an
 * empty slice if the marker is gone. Returns false if the note is malformed. */
typedef struct slice (*txn_list_at)(void *arg, int64_t marker_offset);
bool txn_outcomes_decode(struct txn_outcomes *o, struct slice in, txn_list_at list, void *arg,
                         int64_t now_ms);

void txn_outcomes_check_invariants(const struct txn_outcomes *o);

#endif
