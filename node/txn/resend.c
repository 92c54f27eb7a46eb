#include "txn/resend.h"
#include "txn/producer_table.h"

#include "base/check.h"
#include "base/mem.h"

/* The producer's epoch has begun with copies. */
struct txn_resend {
    int16_t epoch;
    int64_t last_offset; /* of the empty batch that stands for the last copy */
    uint8_t next;        /* the original that follows that copy's */
    struct txn_originals originals;
};

void txn_resend_note_high_watermark(struct txn_producers *t, int64_t high_watermark)
{
    t->knows_high_watermark = true;
    t->high_watermark = high_watermark;
}

void txn_resend_note_stored(struct txn_producers *t, int64_t producer_id, int64_t offset,
                            uint64_t conn)
{
    struct producer *p = producers_find(t, producer_id);
    if (!p)
        return;
    if (!p->knows_acknowledged) /* a former leader may have acknowledged any earlier batch */
        p->acknowledged = offset - 1;
    p->knows_acknowledged = true;
    p->conn = conn;
}

void txn_resend_note_acknowledged(struct txn_producers *t, int64_t producer_id, int64_t offset)
{
    struct producer *p = producers_find(t, producer_id);
    if (p && offset > p->acknowledged)
        p->acknowledged = offset;
}

void txn_resend_note_failure(struct txn_producers *t, int64_t producer_id)
{
    struct producer *p = producers_find(t, producer_id);
    if (p)
        p->has_failed = true;
}

static void add_original(struct txn_originals *o, struct txn_original batch)
{
    if (o->n == TXN_ORIGINALS_MAX)
        memmove(o->batch, o->batch + 1, --o->n * sizeof *o->batch);
    o->batch[o->n++] = batch;
}

uint8_t txn_resend_find(const struct txn_producers *t, const struct txn_batch *b, uint64_t conn,
                        struct txn_originals *out)
{
    const struct producer *p = producers_find(t, b->producer_id);
    out->n = 0;
    if (!p || !p->knows_acknowledged || p->n == 0 || b->epoch < p->epoch)
        return 0;
    const struct txn_resend *r = p->resend && p->resend->epoch == p->epoch ? p->resend : NULL;

    /* A client sends its batches in order, so no copy follows a new batch. */
    if (b->epoch == p->epoch) {
        if (!r || stored_at(p, (uint8_t)(p->n - 1))->base_offset != r->last_offset)
            return 0;
        *out = r->originals;
        return r->next;
    }

    /* Responses arrive in order, so on this connection the client has every acknowledgement. */
    if (conn != 0 && conn == p->conn && !p->has_failed)
        return 0;
    if (r)
        *out = r->originals;
    for (uint8_t i = 0; i < p->n; i++) {
        const struct stored *s = stored_at(p, i);
        if (!r || s->base_offset > r->last_offset)
            add_original(out, (struct txn_original){s->base_offset, s->records_n});
    }

    /* A new batch can equal an acknowledged one, and would be lost if it were taken for a copy. */
    uint8_t first = 0;
    while (first < out->n && out->batch[first].base_offset <= p->acknowledged)
        first++;
    return first;
}

void txn_resend_note_copy(struct txn_producers *t, const struct txn_batch *b,
                          const struct txn_originals *originals, uint8_t index, int64_t offset)
{
    struct producer *p = producers_find(t, b->producer_id);
    ASSERT(p && p->epoch == b->epoch && index < originals->n);
    if (!p->resend)
        p->resend = MEM_NEW(struct txn_resend);
    *p->resend = (struct txn_resend){b->epoch, offset, (uint8_t)(index + 1), *originals};
}
