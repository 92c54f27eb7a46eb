/* What this node is for a partition: leader, follower or neither, as the view says. A role belongs
 * to one leader epoch; whatever waits for an older one is told so. */
#include "broker/partitions/role.h"
#include "broker/partitions/coordinator_hooks.h"
#include "broker/partitions/discard.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/history_start.h"
#include "broker/partitions/isr.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/objects/store.h"
#include "broker/partitions/offsets.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/standby/positions_ask.h"
#include "broker/partitions/standing.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/tier/tiering.h"
#include "broker/partitions/transactions/txn_cuts.h"
#include "broker/partitions/waiters.h"

#include "base/log.h"

void role_init(const struct broker *b, struct partition *p)
{
    p->leader_epoch = -1;
    offsets_forget_leader(p);
    start_forget_held(p);
    standing_init(b, p);
}

/* What was begun under the old role cannot be finished under it. */
void role_resign(struct broker *b, struct partition *p)
{
    if (p->role == ROLE_LEADER) {
        waiters_end(b, p, WIRE_E_NOT_LEADER_OR_FOLLOWER);
        b->partitions.led_replicated -= p->replicated;
    }
    object_store_resign(b, p);
    tiering_resign(b, p);
    checkpoint_resign(p);
    lead_end(p);
    p->replicated = false;
    fetcher_leave(b, p);
    p->role = ROLE_NONE;
    offsets_forget_leader(p);
}

static void role_lead(struct broker *b, struct partition *p)
{
    p->role = ROLE_LEADER;
    lead_begin(b, p);
    cuts_lead(b, p);
    object_store_lead(b, p);
    if (p->topic->view->internal)
        b->partitions.hooks->lead(b, p);
}

static void role_follow(struct broker *b, struct partition *p)
{
    p->role = ROLE_FOLLOWER;
    start_become_follower(p);
    copy_begin(p);
    fetcher_follow(b, p, p->view->leader);
    log_event(LOG_DEBUG, "broker", "follows", LOG_S("topic", p->topic->name),
              LOG_I("partition", p->index), LOG_I("epoch", p->view->leader_epoch),
              LOG_I("leader", p->view->leader), LOG_I("end", plog_end_offset(p->log)));
}

/* Is the view of this life of the node? Another life has led under an older one and may have sent
 * records to followers that a crash took from its own disk: leading on in the same epoch would put
 * others in their place. A registration raises the epochs of what the node led, so it leads when it
 * sees its own (KIP-903). */
static bool role_is_registered(const struct broker *b)
{
    const struct view_node *n = view_node_by_id(b->view, b->config.node_id);
    return b->broker_epoch == 0 || !n || n->broker_epoch == b->broker_epoch;
}

static enum partition_role role_of_view(const struct broker *b, const struct partition *p)
{
    const struct view_partition *v = p->view;
    if (history_start_is_due(b, p) || positions_are_awaited(b, p))
        return ROLE_NONE;
    if (v->leader == b->config.node_id)
        return b->partitions.registered && !p->incomplete && standing_may_lead(p) ? ROLE_LEADER
                                                                                  : ROLE_NONE;
    return v->leader >= 0 ? ROLE_FOLLOWER : ROLE_NONE;
}

static void role_count_replicated(struct broker *b, struct partition *p)
{
    bool now = p->lead && p->view->replicas_n > 1;
    b->partitions.led_replicated += (size_t)now;
    b->partitions.led_replicated -= (size_t)p->replicated;
    p->replicated = now;
}

/* A node that fails is fenced and replaced in one change of the partition. One that stops gives up
 * its leadership first, and is fenced in a second change; a view may bring both. */
static bool role_was_handed_over(const struct broker *b, const struct partition *p)
{
    const struct view_node *n = view_node_by_id(b->view, p->known_leader);
    if (p->leader_epoch < 0 || !n)
        return false;
    if (n->id == b->config.node_id)
        return p->role == ROLE_LEADER;
    return !n->fenced || p->view->partition_epoch - 1 > p->known_partition_epoch;
}

/* Returns false while an elected log that does not continue the tier has to stay as it is. */
static bool role_align(struct broker *b, struct partition *p, bool is_elected)
{
    standing_set_saving(p, false);
    if (is_elected && !p->is_local_only && tier_log_is_misaligned(p)) {
        /* The tier may have lost these records, or have others at their offsets. */
        standing_set_saving(p, !discard_prepare(b, p->topic->view, p->log, 0));
        if (p->standing.term.saves_log)
            return false;
        tier_log_align(b, p);
    }
    return true;
}

void role_apply(struct broker *b, struct partition *p)
{
    const struct view_partition *v = p->view;
    standing_look(b, p);
    enum partition_role role = role_of_view(b, p);
    bool first = p->role == ROLE_NONE && p->leader_epoch < 0;
    if (first) /* as noted before the last stop */
        offsets_load_watermark(p);
    if (v->leader_epoch != p->leader_epoch)
        p->handed_over = role_was_handed_over(b, p);
    p->known_leader = v->leader;
    p->known_partition_epoch = v->partition_epoch;
    bool is_elected = role == ROLE_LEADER || history_start_is_due(b, p);
    bool is_new = v->leader_epoch != p->leader_epoch || role != p->role;
    if (is_new || p->standing.term.saves_log) {
        role_resign(b, p);
        if (!role_align(b, p, is_elected))
            role = ROLE_NONE;
        p->leader_epoch = v->leader_epoch;
        if (role == ROLE_LEADER)
            role_lead(b, p);
        else if (role == ROLE_FOLLOWER)
            role_follow(b, p);
        partition_note(b, p, CHANGED_ROLE);
    } else if (role == ROLE_LEADER) {
        lead_assign(b, p);
        partition_note(b, p, CHANGED_ISR);
    }
    tiering_apply(b, p);
    history_start_look(b, p);
    role_count_replicated(b, p);
    start_moved(b, p); /* who holds it back may have left the ISR */
    offsets_watermark(b, p);
    if (p->lead)
        isr_look(b, p);
}

void role_registration(struct broker *b)
{
    bool now = role_is_registered(b);
    if (now == b->partitions.registered)
        return;
    b->partitions.registered = now;
    role_apply_all(b);
}

void role_apply_all(struct broker *b)
{
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i])
                role_apply(b, t->partition[i]);
    }
}

void role_forget(struct broker *b, struct partition *p)
{
    role_resign(b, p);
    p->leader_epoch = -1;
}
