/* The state that producer.c, producer_holders.c, producer_note.c and resend.c have in common. */
#ifndef TXN_PRODUCER_TABLE_H
#define TXN_PRODUCER_TABLE_H

#include "base/map.h"
#include "txn/producer.h"
#include "txn/skips.h"

/* A batch in memory. */
struct stored {
    int32_t base_sequence;
    int32_t records_n;
    int64_t base_offset;
    int64_t append_time_ms;
};

struct producer {
    int64_t id;
    int64_t last_ms;  /* of its last committed batch, or of its first sight; broker's clock */
    int16_t epoch;    /* committed; -1: nothing is */
    uint8_t first, n; /* ring of stored */
    struct stored stored[TXN_BATCHES];
    bool early;   /* it wrote before this node led, and many others after it (txn_lead) */
    bool refused; /* a batch was refused for good since the last one was stored */
    bool ahead;   /* batches came ahead of their turn since then; of the first in sequence: */
    int32_t ahead_sequence;
    int64_t ahead_first_ms, ahead_last_ms;
    struct rejected { /* the sequences from first up to next, in a transaction (txn_rejected_in) */
        int64_t transaction;
        int32_t first, next; /* equal: none */
        int16_t epoch;
    } rejected;
    /* The cause applies until so many more batches are stored, for those that were in flight. */
    uint8_t gap_batches;
    enum txn_gap_cause gap_cause;
    struct txn_unstored *unstored; /* owned; NULL: this leader has rejected nothing */
    /* On a leader (resend.h): */
    uint64_t conn;             /* that has brought the last stored batch; 0: unknown */
    bool has_failed;           /* a stored batch of this epoch got an error */
    bool knows_acknowledged;   /* otherwise all batches count as acknowledged */
    int64_t acknowledged;      /* only the batches above this offset can come again */
    struct txn_resend *resend; /* owned; may be NULL */
    struct holder *holder;     /* a reference; NULL: unknown */
    /* All producers, the longest silent first. */
    struct producer *older, *younger;
};

struct txn_producers {
    struct txn_config config;
    struct map by_id; /* allocates with the first entry */
    struct producer *oldest, *youngest;
    int64_t held_n;      /* producers that have a holder */
    struct share *share; /* owned; only while a good part of the table is in use */
    /* On a follower (resend.h): */
    bool knows_high_watermark;
    int64_t high_watermark;
};

static inline const struct stored *stored_at(const struct producer *p, uint8_t i)
{
    return &p->stored[(p->first + i) % TXN_BATCHES];
}

struct producer *producers_find(const struct txn_producers *t, int64_t id); /* NULL: unknown */
/* Like txn_record, but adds the producer even if the table is full. */
void producers_restore(struct txn_producers *t, const struct txn_batch *b, int64_t base_offset,
                       int64_t append_time_ms, int64_t now_ms);
/* Counts a producer that is added (1) or is about to be removed (-1). */
void producers_count(struct txn_producers *t, struct producer *p, int64_t change);
void producers_set_holder(struct txn_producers *t, struct producer *p, struct holder *h);
/* The share that refuses the holder another producer; NULL: none. */
struct share *producers_refusing_share(struct txn_producers *t, struct holder *h);

#endif
