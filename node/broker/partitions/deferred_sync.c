#include "broker/partitions/deferred_sync.h"
#include "broker/catalogue_wait.h"

#include "base/minmax.h"
#include "catalogue/deferral.h"

enum { DEFERRAL_AGAIN_MS = 200 };

static uint64_t own_deferral(const struct broker *b, const struct topic_row *t)
{
    return deferral_version(t->view, b->config.node_id);
}

static bool holds_a_replica(const struct broker *b, const struct view_topic *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++)
        if (view_ids_have(t->partition[i].replicas, t->partition[i].replicas_n, b->config.node_id))
            return true;
    return false;
}

/* Does the catalogue have a deferral that this node has ended, or lack one that it wants? */
static bool needs_request(const struct broker *b, const struct topic_row *t)
{
    uint64_t version = own_deferral(b, t);
    if (version == 0)
        return t->wants_deferral;
    return version == t->ended_deferral;
}

/* A deferral that was given up is never used again, because its removal may be on its way. */
void deferred_sync_look(struct broker *b, struct topic_row *t)
{
    t->wants_deferral =
        !b->config.borrowed && deferral_is_allowed(b->view, t->view) && holds_a_replica(b, t->view);
    if (!t->wants_deferral)
        t->ended_deferral = own_deferral(b, t);
    b->partitions.deferrals.due |= needs_request(b, t);
}

/* Records are acknowledged without a sync only while the catalogue has this node's deferral, which
 * tells the cluster that a loss of power may have cost them. deferred_end bounds such records. */
bool deferred_sync_choose(const struct broker *b, struct partition *p)
{
    uint64_t version = own_deferral(b, p->topic);
    bool defers = version != 0 && version != p->topic->ended_deferral;
    if (defers)
        p->deferred_end = INT64_MAX;
    else
        p->deferred_end = min_i64(p->deferred_end, plog_end_offset(p->log));
    return defers;
}

/* Until its epoch is synced, a loss of power would let a log of an earlier epoch win, which may
 * lack the records that this leader has inherited (docs/internals/log.md). */
int64_t deferred_sync_committable(const struct partition *p)
{
    return plog_epoch_is_unsynced(p->log) ? p->high_watermark : plog_stable_offset(p->log);
}

/* ---- the request ---- */

/* A deferral may be removed only when a loss of power can cost none of its records any more. */
static bool deferred_records_are_synced(const struct topic_row *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct partition *p = t->partition[i];
        if (p && plog_durable_offset(p->log) < min_i64(p->deferred_end, plog_end_offset(p->log)))
            return false;
    }
    return true;
}

/* The view shows what was recorded. The next search finds whatever was not. */
static void deferral_answered(struct broker *b, struct request_row *row, uint32_t part,
                              const struct result *r)
{
    (void)row;
    (void)part;
    (void)r;
    b->partitions.deferrals.sent = false;
    b->partitions.deferrals.again_ms = b->now_ms + DEFERRAL_AGAIN_MS;
}

int64_t deferred_sync_deadline_ms(const struct broker *b)
{
    const struct catalogue_reports *d = &b->partitions.deferrals;
    if (!d->due || d->sent || !b->partitions.registered)
        return INT64_MAX;
    const struct view_node *self = view_node_by_id(b->view, b->config.node_id);
    return self && !self->fenced ? d->again_ms : INT64_MAX;
}

void deferred_sync_step(struct broker *b)
{
    struct catalogue_reports *d = &b->partitions.deferrals;
    if (deferred_sync_deadline_ms(b) > b->now_ms)
        return;
    struct request *r = request_new(REQUEST_DEFERRAL);
    struct request_partition *item = arena_alloc(&r->arena, BROKER_ALTER_MAX * sizeof *item);
    struct request_partitions *asked = &r->partitions;
    struct map_iter it = {0};
    *asked = (struct request_partitions){
        .item = item, .sender_id = b->config.node_id, .sender_epoch = b->broker_epoch};
    d->due = false;
    d->again_ms = b->now_ms + DEFERRAL_AGAIN_MS;
    while (asked->n < BROKER_ALTER_MAX && map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        if (!needs_request(b, t))
            continue;
        d->due = true;
        if (deferred_records_are_synced(t))
            item[asked->n++] = (struct request_partition){
                .topic = t->id, .end_offset = (int64_t)own_deferral(b, t)};
    }
    if (asked->n > 0)
        d->sent = catalogue_ask(b, r, NULL, 0, deferral_answered);
    else
        request_free(r);
}
