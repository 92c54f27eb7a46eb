/* Computes a partition's high watermark from its log and from the followers' reports (on a
 * leader) or the leader's high watermark (on a follower). */
#include "broker/partitions/offsets.h"
#include "broker/partitions/deferred_sync.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/start.h"

#include "base/minmax.h"
#include "txn/resend.h"

static void watermark_rise(struct broker *b, struct partition *p, int64_t offset)
{
    if (offset <= p->high_watermark)
        return;
    p->high_watermark = offset;
    plog_set_high_watermark(b->store, p->log, offset);
    if (p->outcomes)
        txn_outcomes_settle(p->outcomes, offset);
    partition_note(b, p, CHANGED_WATERMARK);
}

/* Waiting producers are acknowledged by the leader's value, so replica/leader.c has the rule. */
void offsets_watermark(struct broker *b, struct partition *p)
{
    if (p->lead) {
        watermark_rise(b, p, replica_leader_high_watermark(p->lead));
        plog_set_held_start(p->log, start_told(p));
    } else if (p->leader_high_watermark >= 0) {
        int64_t stable = plog_stable_offset(p->log);
        watermark_rise(b, p, replica_follower_high_watermark(p->leader_high_watermark, stable));
    }
}

void offsets_moved(struct broker *b, struct partition *p)
{
    start_moved(b, p);
    if (p->lead)
        replica_leader_moved(p->lead, plog_written_offset(p->log), deferred_sync_committable(p));
    offsets_watermark(b, p);
    rebuild_start_moved(b, p);
    usage_note(b, p, 0, 0);
}

void offsets_load_watermark(struct partition *p)
{
    p->high_watermark = max_i64(plog_high_watermark(p->log), 0);
}

void offsets_lower_watermark(struct partition *p)
{
    p->high_watermark = min_i64(p->high_watermark, plog_stable_offset(p->log));
}

void offsets_note_leader(struct partition *p, int64_t high_watermark)
{
    if (high_watermark < 0)
        return;
    p->leader_high_watermark = high_watermark;
    if (p->producers)
        txn_resend_note_high_watermark(p->producers, high_watermark);
}

void offsets_forget_leader(struct partition *p)
{
    p->leader_high_watermark = -1;
}
