/* What a partition remembers of its idempotent producers (KIP-98, KIP-360): per producer id the
 * epoch and the last five batches, so that a retry is answered from memory, a gap is refused and an
 * old epoch is fenced. Pure state; nothing here does I/O.
 *
 * txn_check says what a batch is; one that is TXN_NEXT is taken into the memory by txn_record when
 * it has been stored. A refused batch uses no sequence numbers; what the same producer had sent
 * behind it is not next, unless it skips them (skips.h, docs/internals/group.md).
 *
 * The memory is kept with the log: txn_encode gives the note for plog_set_note, txn_decode and
 * txn_record over the batches behind it rebuild the memory after a start. */
#ifndef TXN_PRODUCER_H
#define TXN_PRODUCER_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/slice.h"
#include "txn/limits.h"

struct txn_producers; /* of one partition; costs nothing until the first producer */

struct txn_usage;

struct txn_config {
    int64_t expiry_ms;    /* forget a producer that was silent this long; 0: 7 days. Must be longer
                             than records are kept where duplicates matter */
    size_t producers_max; /* with the reserves; 0: those of TXN_PRODUCERS_MAX */
    uint64_t seed;        /* of the hash */
    struct txn_usage *usage; /* borrowed (producer_holders.h); NULL: nothing is counted */
};

struct txn_producers *txn_producers_new(const struct txn_config *config);
void txn_producers_free(struct txn_producers *t); /* NULL is allowed */

/* What the header of a batch says. */
struct txn_batch {
    int64_t producer_id; /* >= 0: batches without one do not come here */
    int16_t epoch;
    int32_t base_sequence;
    int32_t records_n; /* > 0 */
};

enum txn_answer {
    TXN_NEXT,
    TXN_DUPLICATE,        /* stored before: answer success with what `stored` says, once stable */
    TXN_OUT_OF_ORDER,     /* Kafka error 45 */
    TXN_INVALID_EPOCH,    /* 47: an older epoch than the newest seen */
    TXN_UNKNOWN_PRODUCER, /* nothing of it is stored, and the sequence is not 0 */
    TXN_FULL, /* no room for another producer, none has expired: a retriable error (19) */
};

struct txn_stored {
    int64_t base_offset;
    int64_t last_offset;
    int64_t append_time_ms; /* as given to txn_record */
};

/* Finds a remembered batch that begins with the same sequence number, whatever its size. */
bool txn_find_by_sequence(const struct txn_producers *t, struct txn_batch b,
                          struct txn_stored *out);
/* Returns the size of the longest remembered batch that is a proper suffix of this one, or 0. */
int32_t txn_stored_suffix_n(const struct txn_producers *t, const struct txn_batch *b);
/* stored may be NULL; filled for TXN_DUPLICATE. */
enum txn_answer txn_check(struct txn_producers *t, const struct txn_batch *b, int64_t now_ms,
                          struct txn_stored *stored);

/* Of a batch that is TXN_OUT_OF_ORDER: does it lie ahead of what is expected, so that those before
 * it may still come? False: it lies behind, or one before it was refused. */
bool txn_is_ahead(const struct txn_producers *t, const struct txn_batch *b);
/* A batch of this producer was refused for good: until another one is stored a gap is its own.
 * A late batch of an older epoch does not count. */
void txn_refused(struct txn_producers *t, int64_t producer_id, int16_t epoch);
/* ... or until one is told to come again. */
void txn_put_off(struct txn_producers *t, int64_t producer_id);
/* A batch was rejected in the transaction of this number. Most clients then use its sequence
 * numbers again or raise their epoch; librdkafka does neither. */
void txn_rejected_in(struct txn_producers *t, const struct txn_batch *b, int64_t transaction,
                     int64_t now_ms);
/* This batch is to be sent again: if it has such numbers, the next one must not overtake it. */
void txn_sequence_reused(struct txn_producers *t, const struct txn_batch *b);
/* Is all that is missing before this batch what was rejected in an earlier transaction? */
bool txn_follows_rejected(const struct txn_producers *t, const struct txn_batch *b,
                          int64_t transaction);
/* A batch that lies ahead came, or right before this call txn_check said TXN_UNKNOWN_PRODUCER:
 * since when does it come again and again, without a pause of pause_ms? now_ms: it is the first
 * time, or the first since another batch of the producer was stored, refused or put off, or one
 * before it comes too.
 */
int64_t txn_ahead_since(struct txn_producers *t, const struct txn_batch *b, int64_t now_ms,
                        int64_t pause_ms);

/* Takes a stored batch into the memory without questions: right after txn_check said TXN_NEXT, or
 * when replaying the log, whose word counts: when there is no room the most silent one goes.
 * append_time_ms: what the broker answers as log append time, -1 with create time. */
void txn_record(struct txn_producers *t, const struct txn_batch *b, int64_t base_offset,
                int64_t append_time_ms, int64_t now_ms);

/* This node begins to lead. Producers of batches that were read from a log all at once look as if
 * they had just written: those beyond what a leader admits, its reserve included, must be older
 * than any retry, and go when new ones need their room.
 * Earlier refusals explain no gap any more: batches may have been sent away since. */
void txn_lead(struct txn_producers *t);

/* The log now ends at end_offset: forgets the batches at and beyond it, and producers of whom
 * nothing is left because their first batch was one of them. False: of some producer all that is
 * remembered is gone, but there was more before, so the memory must be made anew from the log. */
bool txn_truncate(struct txn_producers *t, int64_t end_offset);

/* Forgets what has expired; cheap enough for once a minute. */
void txn_expire(struct txn_producers *t, int64_t now_ms);
size_t txn_producers_count(const struct txn_producers *t);
/* Each producer of whom a batch is remembered, with the base offset of the oldest that is. */
void txn_each_oldest(const struct txn_producers *t,
                     void (*visit)(void *arg, int64_t producer_id, int64_t offset), void *arg);

struct txn_producer_fact {
    int64_t id;
    int16_t epoch;
    int32_t last_sequence;
    int64_t last_ms; /* of its last batch, by now_ms */
};
/* Those of whom something is stored. */
void txn_each_producer(const struct txn_producers *t,
                       void (*visit)(void *arg, const struct txn_producer_fact *f), void *arg);
/* Of its last batch; `unknown` when none is remembered. */
int16_t txn_epoch(const struct txn_producers *t, int64_t producer_id, int16_t unknown);

/* The memory as bytes: version 1, see docs/internals/formats.md. */
void txn_encode(const struct txn_producers *t, struct bytes *out);
/* Beside the last TXN_PRODUCERS_KEPT and all that may still retry, those for which `keeps` says so.
 * Where max_bytes are too few, the older ones have only their last batch, and then the oldest are
 * left out. */
void txn_encode_keeping(const struct txn_producers *t, bool (*keeps)(void *arg, int64_t id),
                        void *arg, size_t max_bytes, struct bytes *out);
/* The memory as it was before the batch at `offset`, for a replica whose log begins there. A
 * producer that has since written as many batches as are remembered is left out. */
void txn_encode_before(const struct txn_producers *t, int64_t offset, size_t max_bytes,
                       struct bytes *out);
/* Into an empty table; takes all that is there, also beyond producers_max. Silence counts from now:
 * the times in a note are of another life's clock. ERR_CORRUPT: malformed; ERR_UNSUPPORTED: of a
 * newer version. */
int txn_decode(struct txn_producers *t, struct slice in, int64_t now_ms, struct err *err);

void txn_check_invariants(const struct txn_producers *t);

#endif
