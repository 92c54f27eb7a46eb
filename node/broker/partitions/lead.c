/* The state of a partition's leader: what it knows about the followers since the epoch began. */
#include "broker/partitions/lead.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/deferred_sync.h"
#include "broker/partitions/sequence.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/start.h"
#include "broker/partitions/unfinished.h"

#include "base/log.h"

enum { FOLLOWER_MISSED_MS = 2000 };

static struct replica_assignment lead_assignment(const struct broker *b, const struct partition *p)
{
    const struct view_partition *v = p->view;
    return (struct replica_assignment){
        .leader_epoch = v->leader_epoch,
        .partition_epoch = v->partition_epoch,
        .replicas = v->replicas,
        .replicas_n = v->replicas_n,
        .isr = v->isr,
        .isr_n = v->isr_n,
        .min_insync = b->config.borrowed ? 1 : p->topic->view->min_insync_replicas,
    };
}

void lead_begin(struct broker *b, struct partition *p)
{
    ASSERT(!p->lead);
    struct replica_assignment a = lead_assignment(b, p);
    int64_t end = plog_end_offset(p->log);
    /* Record the start of the epoch even if it gets no records. A follower from an intermediate
     * epoch learns from it where its own epoch ended (KIP-101). */
    if (!standby_holds_copies(b))
        plog_set_epoch(b->store, p->log, a.leader_epoch);
    txn_lead(p->producers);
    sequence_lead(b, p);
    p->lead =
        replica_leader_new(b->config.node_id, b->config.replica_lag_ms, &a, p->high_watermark, end,
                           plog_written_offset(p->log), deferred_sync_committable(p), b->now_ms);
    p->led_since_ms = b->now_ms;
    start_lead(p);
    unfinished_lead(b, p);
    cleaner_lead(b, p);
    log_event(LOG_DEBUG, "broker", "leads", LOG_S("topic", p->topic->name),
              LOG_I("partition", p->index), LOG_I("epoch", a.leader_epoch), LOG_I("end", end),
              LOG_I("high_watermark", p->high_watermark));
}

void lead_assign(struct broker *b, struct partition *p)
{
    ASSERT(p->lead);
    struct replica_assignment a = lead_assignment(b, p);
    replica_leader_assign(p->lead, &a, b->now_ms);
}

void lead_end(struct partition *p)
{
    start_resign(p);
    txn_resign(p->producers);
    replica_leader_free(p->lead);
    p->lead = NULL;
    p->link_session = 0;
}

void lead_open_link_session(struct partition *p, int64_t session)
{
    p->link_session = session;
}

bool lead_is_settled(const struct partition *p)
{
    ASSERT(p->lead);
    struct replica_follower_facts f[REPLICA_SET_MAX];
    size_t n = replica_leader_facts(p->lead, f, REPLICA_SET_MAX);
    for (size_t i = 0; i < n && i < REPLICA_SET_MAX; i++)
        if (f[i].in_sync && f[i].end < 0)
            return false;
    return replica_leader_accepts(p->lead);
}

static bool misses_follower(const struct broker *b, const struct partition *p)
{
    struct replica_follower_facts f[REPLICA_SET_MAX];
    size_t n = replica_leader_facts(p->lead, f, REPLICA_SET_MAX);
    for (size_t i = 0; i < n && i < REPLICA_SET_MAX; i++)
        if (f[i].in_sync && b->now_ms - f[i].caught_up_ms > FOLLOWER_MISSED_MS)
            return true;
    return false;
}

bool lead_can_replicate(const struct broker *b, const struct partition *p)
{
    return replica_leader_accepts(p->lead) && !(b->is_isolated && misses_follower(b, p));
}
