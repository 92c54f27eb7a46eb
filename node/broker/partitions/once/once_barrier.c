#include "broker/partitions/once/once_barrier.h"
#include "broker/lease.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/rebuild.h"
#include "broker/site.h"

bool once_barrier_is_allowed(const struct broker *b, const struct topic_row *t)
{
    return !link_forbids_writes(t->view->link) && b->view->restore != RESTORE_ALONE &&
           !view_topic_is_restoring(b->view, t->view) && site_accepts_writes(&b->view->site);
}

bool once_barrier_is_passed(const struct partition *p)
{
    ASSERT(p->lead);
    bool has_no_other_log = p->leader_epoch == 0 || p->view->replicas_n == 1;
    return has_no_other_log || p->high_watermark > replica_leader_epoch_start(p->lead);
}

void once_barrier_append(struct broker *b, struct partition *p)
{
    uint8_t bytes[WIRE_BATCH_HEADER_BYTES];
    int64_t end = plog_end_offset(p->log);
    if (end > replica_leader_epoch_start(p->lead) || !lead_is_settled(p) || !lease_confirmed(b) ||
        !broker_originates(b) || !once_barrier_is_allowed(b, p->topic) ||
        view_history(p->topic->view, p->index).refilling || store_is_full(b->store) ||
        store_room(b->store) < sizeof bytes)
        return;
    wire_batch_put_empty(bytes, end, end, p->leader_epoch);
    wire_batch_set_max_timestamp(bytes, sizeof bytes, b->late_ms);
    struct buf *buf = buf_from(bytes, sizeof bytes);
    struct store_batch in = {.buf = buf,
                             .bytes = buf_bytes(buf),
                             .records_n = 1,
                             .max_timestamp_ms = b->late_ms,
                             .producer_id = -1,
                             .producer_epoch = -1,
                             .base_sequence = -1};
    (void)store_append(b->store, p->log, &in, p->leader_epoch, b->now_ms);
    rebuild_appended(b, p, sizeof bytes);
    buf_unref(buf);
}
