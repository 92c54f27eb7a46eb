/* The coordinators of consumer groups: which there are, and what each has to do after a step. */
#include "broker/coordinators/groups.h"
#include "broker/coordinators/queue_offsets.h"
#include "broker/coordinators/queue_shard.h"
#include "broker/lease.h"
#include "broker/site.h"
#include "group/share.h"
#include "policy/webhooks/webhook_group.h"

#include "base/log.h"
#include "base/minmax.h"

/* ---- finding ---- */

bool groups_id_valid(struct slice group_id, bool may_be_empty)
{
    if (group_id.n > GROUP_ID_MAX_BYTES)
        log_limit("broker", "group ID or transactional ID", "the ID is too long",
                  LOG_S("begins", slice_of(group_id.p, 64)), LOG_I("bytes", group_id.n),
                  LOG_I("most", GROUP_ID_MAX_BYTES));
    return group_id.n <= GROUP_ID_MAX_BYTES && (may_be_empty || group_id.n > 0);
}

int16_t groups_find(struct broker *b, struct slice group_id, bool may_be_empty,
                    struct coordinator **out)
{
    const struct topic_row *t = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    *out = NULL;
    if (!groups_id_valid(group_id, may_be_empty))
        return WIRE_E_INVALID_GROUP_ID;
    if (!t || !broker_originates(b))
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    int32_t index = group_shard_of(group_id, t->view->partitions_n);
    const struct partition *p = t->partition[index];
    if (!p || !p->coordinator)
        return t->view->partition[index].leader < 0 ? WIRE_E_COORDINATOR_NOT_AVAILABLE
                                                    : WIRE_E_NOT_COORDINATOR;
    if (p->coordinator->state == COORDINATOR_LOADS)
        return WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
    if (p->coordinator->state == COORDINATOR_FAILED)
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    *out = p->coordinator;
    return 0;
}

bool groups_may_be_old(const struct broker *b, const struct coordinator *c)
{
    struct replica_follower_facts follower[REPLICA_SET_MAX];
    const struct replica_leader *lead = c->partition->lead;
    if (lease_confirmed(b))
        return false;
    /* What its followers asked before it stood still waits in its sockets, and says nothing. */
    if (b->woke_ms && b->now_ms - b->woke_ms < BROKER_GROUP_FOLLOWED_MS)
        return true;
    size_t n = replica_leader_facts(lead, follower, REPLICA_SET_MAX);
    for (size_t i = 0; i < n; i++)
        if (follower[i].in_sync && b->now_ms - follower[i].caught_up_ms > BROKER_GROUP_FOLLOWED_MS)
            return true;
    return !replica_leader_accepts(lead);
}

bool groups_ask_topic(struct broker *b, struct request_row *row, catalogue_done done)
{
    if (!site_accepts_writes(&b->view->site))
        return false;
    struct request *r = request_new(REQUEST_GROUPS_TOPIC);
    r->topic.partitions = b->config.groups_partitions;
    return catalogue_ask(b, r, row, 0, done);
}

int16_t groups_check_partition(const struct broker *b, struct slice topic, int32_t partition)
{
    const struct topic_row *t = topic_by_name(b, topic);
    return t && partition >= 0 && partition < t->view->partitions_n
               ? 0
               : WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
}

/* ---- life ---- */

void groups_lead(struct broker *b, struct partition *p)
{
    ASSERT(!p->coordinator);
    if (!site_originates(&b->view->site) || p->checkpoint.is_pending)
        return;
    struct coordinator *c = MEM_NEW(struct coordinator);
    TAILQ_INIT(&c->queue_waits);
    c->partition = p;
    c->next = b->coordinators.first;
    b->coordinators.first = c;
    p->coordinator = c;
    coordinator_begin(b, c);
}

void groups_resign(struct broker *b, struct partition *p)
{
    struct coordinator *c = p->coordinator, **at = &b->coordinators.first;
    if (!c)
        return;
    p->coordinator = NULL;
    while (*at != c)
        at = &(*at)->next;
    *at = c->next;
    coordinator_end(b, c);
    mem_free(c);
}

void groups_free_all(struct broker *b)
{
    while (b->coordinators.first) {
        struct coordinator *c = b->coordinators.first;
        b->coordinators.first = c->next;
        coordinator_drop_shard(b, c);
        mem_free(c);
    }
    group_out_free(&b->coordinators.replies);
}

/* ---- events ---- */

void groups_moved(struct broker *b, struct partition *p)
{
    coordinator_mark(b, p->coordinator);
}

void groups_room(struct broker *b)
{
    for (struct coordinator *c = b->coordinators.first; c; c = c->next) {
        if (!c->waits_room)
            continue;
        if (c->held)
            coordinator_append_held(b, c);
        coordinator_mark(b, c);
    }
}

void groups_topic_gone(struct broker *b, struct slice topic)
{
    for (struct coordinator *c = b->coordinators.first; c; c = c->next) {
        if (c->state != COORDINATOR_SERVES)
            continue; /* what it finds when it has loaded: coordinator_forget_gone */
        group_topic_gone(c->shard, topic, b->now_ms);
        queue_shard_topic_gone(c);
        coordinator_mark(b, c);
    }
}

void groups_topic_back(struct broker *b, struct slice topic)
{
    for (struct coordinator *c = b->coordinators.first; c; c = c->next) {
        if (c->state != COORDINATOR_SERVES)
            continue;
        group_topic_back(c->shard, topic, b->now_ms);
        coordinator_mark(b, c);
    }
}

/* ---- a cluster that has grown ---- */

/* The controller has given the topic more replicas; two of them must be in sync from now on. The
 * leader of one partition asks for all. */
static bool groups_should_require(const struct broker *b)
{
    const struct topic_row *t = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    const struct partition *first = t ? t->partition[0] : NULL;
    return first && first->coordinator && t->view->min_insync_wanted < 2 &&
           first->view->isr_n >= BROKER_DEFAULT_REPLICAS_MAX && first->view->target_n == 0;
}

void groups_view_moved(struct broker *b)
{
    for (struct coordinator *c = b->coordinators.first; c; c = c->next)
        queue_shard_reopen(b, c);
    if (!groups_should_require(b))
        b->coordinators.require_ms = INT64_MAX;
    else if (b->coordinators.require_ms == INT64_MAX)
        b->coordinators.require_ms = b->now_ms + BROKER_GROUP_REQUIRE_MS;
}

static void groups_required(struct broker *b, struct request_row *row, uint32_t part,
                            const struct result *r)
{
    (void)b;
    (void)row;
    (void)part;
    (void)r; /* the view says it, or it is asked again */
}

static void groups_require(struct broker *b)
{
    if (b->coordinators.require_ms > b->now_ms)
        return;
    b->coordinators.require_ms = b->now_ms + BROKER_GROUP_REQUIRE_MS;
    groups_ask_topic(b, NULL, groups_required);
}

void groups_tick(struct broker *b)
{
    groups_require(b);
    for (struct coordinator *c = b->coordinators.first; c; c = c->next) {
        if (c->state == COORDINATOR_FAILED && c->again_ms <= b->now_ms) {
            coordinator_begin(b, c);
        } else if (c->state == COORDINATOR_SERVES &&
                   group_shard_deadline_ms(c->shard) <= b->now_ms) {
            group_shard_tick(c->shard, b->now_ms, &b->coordinators.replies);
            groups_called(b, c);
        }
    }
}

void groups_step(struct broker *b)
{
    if (!b->coordinators.dirty)
        return;
    b->coordinators.dirty = false;
    for (struct coordinator *c = b->coordinators.first; c; c = c->next) {
        if (!c->dirty)
            continue;
        c->dirty = false;
        if (c->state == COORDINATOR_LOADS)
            coordinator_load(b, c);
        else if (c->state == COORDINATOR_SERVES)
            coordinator_serve(b, c);
    }
}

int64_t groups_deadline_ms(const struct broker *b)
{
    int64_t least = b->coordinators.dirty
                        ? b->now_ms
                        : b->coordinators.require_ms; /* a step of loading is left */
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next) {
        int64_t at = INT64_MAX;
        if (c->state == COORDINATOR_SERVES)
            at = group_shard_deadline_ms(c->shard);
        else if (c->state == COORDINATOR_FAILED)
            at = c->again_ms;
        least = at < least ? at : least;
    }
    return least;
}

void groups_check_invariants(const struct broker *b)
{
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next) {
        ASSERT(c->partition->coordinator == c && c->partition->role == ROLE_LEADER);
        ASSERT((c->state == COORDINATOR_FAILED) == (c->shard == NULL));
        ASSERT(!c->shard || group_shard_is_loaded(c->shard) == (c->state == COORDINATOR_SERVES));
        ASSERT(!c->dirty || b->coordinators.dirty);
        ASSERT(!c->held || c->waits_room);
        if (c->state != COORDINATOR_SERVES)
            continue;
        group_shard_check_invariants(c->shard);
        txn_coordinator_check_invariants(c->transactions);
    }
    ASSERT(b->coordinators.replies.n == 0);
}

/* ---- what is told ---- */

void broker_groups_each(const struct broker *b,
                        void (*visit)(void *arg, const struct group_fact *g), void *arg)
{
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next)
        if (c->state == COORDINATOR_SERVES)
            group_each(c->shard, visit, arg);
}

void groups_metrics(const struct broker *b, struct metric_set *out)
{
    struct group_stats all = b->coordinators.groups_gone, one;
    uint64_t loads = 0, serves = 0, failed = 0;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next) {
        loads += c->state == COORDINATOR_LOADS;
        serves += c->state == COORDINATOR_SERVES;
        failed += c->state == COORDINATOR_FAILED;
        if (!c->shard)
            continue;
        group_shard_stats(c->shard, &one);
        groups_add_stats(&all, &one);
        all.groups += one.groups;
        all.members += one.members;
        all.offsets += one.offsets;
        all.pending_records += one.pending_records;
        all.memory_bytes += one.memory_bytes;
        all.live_bytes += one.live_bytes;
    }
#include "broker/coordinators/metrics.def"
}

const struct webhook *groups_webhook(const struct broker *b, struct slice group_id)
{
    const struct view_document *d =
        view_document_by_name(b->view, DOCUMENT_WEBHOOK, webhook_name_of_group(group_id));
    return d ? &d->document->webhook : NULL;
}

/* ---- an operator deletes a group ---- */

/* Deleting its group would make a webhook send its records again. A consumer group with the same
 * name only blocks the webhook, and can be deleted. */
bool groups_is_in_use(const struct broker *b, const struct coordinator *c, struct slice group_id)
{
    struct group_fact g;
    return group_find_fact(c->shard, group_id, &g) &&
           (strcmp(g.state, "Empty") != 0 ||
            (group_fact_is_share(&g) && groups_webhook(b, group_id)));
}

/* The group's tombstone follows those of its queues in the log, so the reply waits for both. */
int16_t groups_delete_at(struct broker *b, struct coordinator *c, const struct group_call *call,
                         struct slice group_id)
{
    if (groups_is_in_use(b, c, group_id))
        return WIRE_E_NON_EMPTY_GROUP;
    if (group_share_idle(c->shard, group_id) == 0)
        queue_offsets_forget(b, c, group_id);
    group_delete(c->shard, call, group_id, b->now_ms, &b->coordinators.replies);
    groups_called(b, c);
    return 0;
}
