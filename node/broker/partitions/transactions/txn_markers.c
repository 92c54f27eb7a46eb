#include "broker/partitions/transactions/txn_markers.h"
#include "broker/partitions/coordinator_hooks.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/site.h"

/* A pending notification to the coordinator, sent when the marker is replicated. */
struct marker_wait {
    struct wire_txn_post post; /* owns its transactional ID */
    int64_t offset;            /* that the high watermark must reach */
    uint64_t record;           /* groups topic: last record of the offsets that it committed */
    int64_t until_ms;          /* by then the coordinator will have resent its request */
};

bool markers_append(struct broker *b, struct partition *p, struct txn_marker *m)
{
    struct txn_outcomes *o = partition_outcomes(b, p);
    struct bytes index = {0}, batch = {0};
    if (m->index.n > 0)
        bytes_add_slice(&index, m->index);
    else
        txn_aborted_due(txn_outcomes_aborted(o), &index);
    m->index = bytes_slice(&index);
    txn_marker_build(m, b->time_ms, &batch);
    bool fits = broker_originates(b) && !view_history(p->topic->view, p->index).refilling &&
                txn_outcomes_takes_marker(o) && !store_is_full(b->store) &&
                store_room(b->store) >= batch.n;
    if (fits) {
        struct buf *buf = buf_from(batch.p, batch.n);
        struct store_batch in = {.buf = buf,
                                 .bytes = buf_bytes(buf),
                                 .records_n = 1,
                                 .max_timestamp_ms = b->time_ms,
                                 .producer_id = m->producer_id,
                                 .producer_epoch = m->epoch,
                                 .base_sequence = -1};
        int64_t offset = store_append(b->store, p->log, &in, p->leader_epoch, b->now_ms);
        checkpoint_before_marker(p, offset);
        txn_outcomes_marker(o, m, offset, b->now_ms);
        rebuild_appended(b, p, batch.n);
        buf_unref(buf);
        if (p->coordinator)
            b->partitions.hooks->appended(p->coordinator, batch.n);
        if (p->admission.first)
            partition_note(b, p, CHANGED_HEAD);
    }
    m->index = SLICE_NULL;
    bytes_free(&index);
    bytes_free(&batch);
    return fits;
}

static void marker_await(struct broker *b, const struct partition *p,
                         const struct wire_txn_post *post, bool had)
{
    struct partition_txns *t = &b->partitions.txn;
    struct slice id = post->transactional_id;
    struct marker_wait w = {.post = *post,
                            .offset = plog_end_offset(p->log),
                            .record =
                                p->coordinator ? b->partitions.hooks->written(p->coordinator) : 0,
                            .until_ms = b->now_ms + 2 * TXN_MARK_AGAIN_MOST_MS};
    w.post.leader_epoch = p->leader_epoch;
    w.post.kind = TXN_APPENDED;
    txn_out_post(&b->posts.out, &w.post);
    w.post.kind = had ? TXN_STORED : TXN_STORED_EMPTY;
    w.post.transactional_id = slice_of(mem_strndup((const char *)id.p, id.n), id.n);
    MEM_ROOM(t->marker, t->markers_n, t->markers_cap, 16);
    t->marker[t->markers_n++] = w;
    /* A resent marker may already be replicated, and expired waits must be removed. */
    t->markers_moved |= w.offset <= p->high_watermark || t->marker[0].until_ms <= b->now_ms;
}

/* A request that cannot be handled now gets no response. The coordinator resends it. */
void markers_hear(struct broker *b, const struct wire_txn_post *post)
{
    struct partition *p = txn_led(b, post);
    struct coordinator *c = p ? p->coordinator : NULL;
    if (!p || !broker_originates(b) || (c && !b->partitions.hooks->serves(c)) || post->number < 0 ||
        post->producer_id < 0 || post->producer_epoch < 0)
        return;
    struct txn_writer w = txn_outcomes_writer(p->outcomes, post->producer_id);
    struct txn_marker m = {.producer_id = post->producer_id,
                           .epoch = post->producer_epoch,
                           .commit = post->kind == TXN_COMMIT,
                           .coordinator_epoch = post->leader_epoch,
                           .number = post->number};
    if (m.number <= w.last.number) { /* a duplicate marker would end the next transaction */
        m.had = m.number < w.last.number || w.last.had;
    } else {
        m.had = w.open_offset >= 0 || (c && b->partitions.hooks->has_offsets(c, &m));
        /* An empty topic may have been linked after it was added to the transaction. */
        if ((m.had || !link_copies(p->topic->view->link)) && !markers_append(b, p, &m))
            return;
    }
    if (c)
        b->partitions.hooks->end_transaction(b, c, &m);
    marker_await(b, p, post, m.had);
}

/* Returns true if the wait is over. */
static bool marker_look(struct broker *b, const struct marker_wait *w)
{
    const struct partition *p = txn_led(b, &w->post);
    const struct coordinator *c = p ? p->coordinator : NULL;
    if (!p || p->leader_epoch != w->post.leader_epoch || (c && !b->partitions.hooks->serves(c)))
        return true;
    if (p->high_watermark < w->offset || (c && b->partitions.hooks->stored(c) < w->record))
        return b->now_ms >= w->until_ms;
    txn_out_post(&b->posts.out, &w->post);
    return true;
}

void markers_step(struct broker *b)
{
    struct partition_txns *t = &b->partitions.txn;
    size_t kept = 0;
    if (!t->markers_moved)
        return;
    t->markers_moved = false;
    for (size_t i = 0; i < t->markers_n; i++) {
        if (marker_look(b, &t->marker[i]))
            mem_free((void *)t->marker[i].post.transactional_id.p);
        else
            t->marker[kept++] = t->marker[i];
    }
    t->markers_n = kept;
}

void markers_free_all(struct broker *b)
{
    for (size_t i = 0; i < b->partitions.txn.markers_n; i++)
        mem_free((void *)b->partitions.txn.marker[i].post.transactional_id.p);
    mem_free(b->partitions.txn.marker);
}
