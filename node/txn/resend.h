/* After a rejection in any partition, librdkafka raises its producer's epoch, and numbers all
 * batches without an acknowledgement anew from 0. Some of them may be stored already. This finds
 * the stored batches of which a batch can be such a copy, for the caller to compare. They are those
 * that this leader has not acknowledged, and that were not below the high watermark when it took
 * over as a follower. This state is only in memory. */
#ifndef TXN_RESEND_H
#define TXN_RESEND_H

#include "txn/producer.h"

enum { TXN_ORIGINALS_MAX = 2 * TXN_BATCHES }; /* the epoch can be raised again meanwhile */

/* In the order of their offsets. */
struct txn_originals {
    uint8_t n;
    struct txn_original {
        int64_t base_offset;
        int32_t records_n;
    } batch[TXN_ORIGINALS_MAX];
};

/* A follower has learned its leader's high watermark. */
void txn_resend_note_high_watermark(struct txn_producers *t, int64_t high_watermark);
/* The leader has stored the producer's last batch, and will respond on this connection. */
void txn_resend_note_stored(struct txn_producers *t, int64_t producer_id, int64_t offset,
                            uint64_t conn);
/* The leader has acknowledged the producer's batch that has this offset. */
void txn_resend_note_acknowledged(struct txn_producers *t, int64_t producer_id, int64_t offset);
/* The leader has responded to a stored batch of the producer with an error. */
void txn_resend_note_failure(struct txn_producers *t, int64_t producer_id);

/* For a batch that is next in sequence, and has arrived on `conn`. Returns the index in *out of the
 * first batch that it can be a copy of, or out->n if there is none. */
uint8_t txn_resend_find(const struct txn_producers *t, const struct txn_batch *b, uint64_t conn,
                        struct txn_originals *out);
/* The batch is a copy of originals->batch[index]. Call after txn_record. */
void txn_resend_note_copy(struct txn_producers *t, const struct txn_batch *b,
                          const struct txn_originals *originals, uint8_t index, int64_t offset);

#endif
