/* The view as the broker works with it: a row for each topic, a row for each partition that this
 * node holds. Switching to another view touches only what differs. */
#include "broker/partitions/topics.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/deferred_sync.h"
#include "broker/partitions/erasure/erase_state.h"
#include "broker/partitions/objects/store.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/once/once_summary.h"
#include "broker/partitions/orphans.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/role.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/tier/tiering.h"
#include "broker/partitions/topic_memory.h"
#include "broker/partitions/waiters.h"

#include "base/log.h"
#include "catalogue/deferral.h"
#include "catalogue/kept_records.h"
#include "catalogue/retention.h"

/* ---- partitions ---- */

static bool partition_is_here(const struct broker *b, const struct view_partition *vp)
{
    return view_ids_have(vp->replicas, vp->replicas_n, b->config.node_id);
}

/* -1 means unlimited. */
static int64_t lower_limit(int64_t a, int64_t b)
{
    return a < 0 || (b >= 0 && b < a) ? b : a;
}

static void partition_apply(struct broker *b, struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    bool forever = t->cleanup == CLEANUP_COMPACT; /* the newest value of a key stays */
    int64_t local_ms = tiering_is_on(b, t) ? t->tiering.local_ms : -1;
    int64_t local_bytes = tiering_is_on(b, t) ? t->tiering.local_bytes : -1;
    int64_t retention_ms =
        view_is_quarantine(t) ? p->topic->longest_retention_ms : once_memory_retention_ms(t);
    p->view = &t->partition[p->index];
    plog_set_settings(
        p->log, &(struct plog_settings){
                    .retention_ms = forever ? -1 : lower_limit(retention_ms, local_ms),
                    .retention_bytes = forever ? -1 : lower_limit(t->retention_bytes, local_bytes),
                    .segment_bytes = (uint64_t)t->segment_bytes,
                    .segment_ms = cleaner_segment_ms(b, t),
                    .batch_bytes = (uint64_t)t->max_message_bytes,
                    .defers_sync = deferred_sync_choose(b, p),
                    .counts_arrival = view_counts_arrival(t),
                });
    rebuild_replay(b, p);
    once_memory_apply(b, p);
    checkpoint_apply(b, p);
    role_apply(b, p);
    usage_note_role(b, p);
}

static struct partition *partition_new(struct broker *b, struct topic_row *t, int32_t index)
{
    struct partition *p = MEM_NEW(struct partition);
    p->topic = t;
    p->index = index;
    p->is_local_only = b->config.borrowed && !b->config.tier.has_store;
    role_init(b, p);
    struct plog_id id = {.partition = index};
    memcpy(id.topic, t->id.bytes, sizeof id.topic);
    p->log = store_find(b->store, &id);
    if (!p->log)
        p->log = store_create(b->store, &id, b->now_ms);
    plog_set_user(p->log, p);
    rebuild_init(b, p);
    rebuild_producers(b, p);
    partition_apply(b, p);
    return p;
}

static void partition_free(struct broker *b, struct partition *p)
{
    usage_forget(b, p);
    object_store_forget(p);
    tiering_forget(p);
    erase_pass_drop(p);
    mem_free(p->erased_by_name);
    once_memory_free(b, p);
    replica_leader_free(p->lead);
    txn_producers_free(p->producers);
    txn_outcomes_free(p->outcomes);
    mem_free(p);
}

/* error: why whoever waits for it waits in vain. keep: its log becomes an orphan. */
static void partition_remove(struct broker *b, struct partition *p, int16_t error, bool keep)
{
    waiters_dismiss(b, p, error);
    role_forget(b, p);
    rebuild_forget(b, p);
    if (keep)
        plog_set_user(p->log, NULL);
    else
        store_delete(b->store, p->log, &b->ops);
    b->partitions.orphan_replicas += keep;
    partition_free(b, p);
}

/* ---- topics ---- */

/* A contract cannot know the settings of the nodes, so each node compares them itself. */
static void topic_check_record_limit(const struct broker *b, struct topic_row *t)
{
    int64_t limit = t->view->contract ? t->view->contract->record_limit_bytes : 0;
    int64_t journal = (int64_t)store_room_max(b->store), request = b->config.max_request_bytes;
    int64_t most = journal < request ? journal : request;
    if (limit != t->record_limit_bytes && limit > most)
        log_event(
            LOG_WARN, "broker", "limits.record is larger than any batch that this node accepts",
            LOG_S("topic", t->name), LOG_I("limits_record", limit), LOG_I("batch_bytes", most),
            LOG_T("raise", journal < request ? "journal-file and journal-group" : "request-max"));
    t->record_limit_bytes = limit;
}

/* A resync removes the partitions that a deposed primary has added. */
static void topic_shrink(struct broker *b, struct topic_row *t, int32_t partitions_n)
{
    while (t->partitions_n > partitions_n) {
        struct partition *p = t->partition[--t->partitions_n];
        if (p)
            partition_remove(b, p, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION, false);
    }
}

/* A node that has just started does not know what the last change of a topic was. */
static void topic_note_layout(const struct broker *b, struct topic_row *t,
                              const struct view_topic *v)
{
    struct key_layout now = key_layout_of(v->contract, v->partitions_n);
    if (t->layout.partitions_n > 0)
        layout_history_note(&t->earlier_layouts, t->layout, now, b->time_ms);
    else if (v->updated_ms > v->created_ms)
        layout_history_assume(&t->earlier_layouts, v->updated_ms);
    t->layout = now;
}

static void topic_apply(struct broker *b, struct topic_row *t, const struct view_topic *v)
{
    topic_note_layout(b, t, v);
    topic_shrink(b, t, v->partitions_n);
    t->view = v;
    t->longest_retention_ms = view_longest_retention_ms(b->view, v);
    topic_memory_follow(b, t);
    topic_check_record_limit(b, t);
    deferred_sync_look(b, t);
    once_summary_apply(b, t);
    if (v->partitions_n > t->partitions_n) {
        t->partition = mem_realloc(t->partition, (size_t)v->partitions_n * sizeof *t->partition);
        memset(t->partition + t->partitions_n, 0,
               (size_t)(v->partitions_n - t->partitions_n) * sizeof *t->partition);
        t->partitions_n = v->partitions_n;
    }
    for (int32_t i = 0; i < v->partitions_n; i++) {
        struct partition *p = t->partition[i];
        bool here = partition_is_here(b, &v->partition[i]);
        if (p && here) {
            partition_apply(b, p);
        } else if (here) {
            t->partition[i] = partition_new(b, t, i);
        } else if (p) {
            /* This run has held it under an older view; the new one gives it to others
             * (reassignment). Only a replica that was in sync is known to have nothing more. */
            bool in_sync = view_ids_have(p->view->isr, p->view->isr_n, b->config.node_id);
            log_event(LOG_INFO, "broker", "replica moved away", LOG_S("topic", t->name),
                      LOG_I("partition", i));
            t->partition[i] = NULL;
            partition_remove(b, p, WIRE_E_NOT_LEADER_OR_FOLLOWER, !in_sync);
        }
    }
}

static struct topic_row *topic_new(struct broker *b, const struct view_topic *v)
{
    struct topic_row *t = MEM_NEW(struct topic_row);
    t->id = v->id;
    t->name = slice_of(mem_strndup((const char *)v->name.p, v->name.n), v->name.n);
    map_put(&b->partitions.topics_by_id, slice_of(t->id.bytes, sizeof t->id.bytes), t);
    if (!v->kept_until_ms)
        map_put(&b->partitions.topics_by_name, t->name, t);
    return t;
}

/* Deleted, but kept: its partitions go on, and no client finds it. Or it is back. Who waits for
 * something of it gets that still, or its time passes. */
static void topic_rename(struct broker *b, struct topic_row *t, const struct view_topic *v)
{
    struct slice old = t->name;
    log_event(LOG_INFO, "broker", v->kept_until_ms ? "topic deleted, and kept" : "topic is back",
              LOG_S("topic", view_topic_name(v)));
    if (map_get(&b->partitions.topics_by_name, old) == t)
        map_remove(&b->partitions.topics_by_name, old);
    t->name = slice_of(mem_strndup((const char *)v->name.p, v->name.n), v->name.n);
    mem_free((void *)old.p);
    if (v->kept_until_ms) {
        waiters_topic_kept(b, t);
        return;
    }
    map_put(&b->partitions.topics_by_name, t->name, t);
    waiters_topic_back(b, t->name);
}

static void topic_remove(struct broker *b, struct topic_row *t)
{
    log_event(LOG_INFO, "broker", "topic removed", LOG_S("topic", view_topic_name(t->view)));
    /* First of all nobody finds it any more: a request that waited behind one that is answered here
     * begins at once. */
    map_remove(&b->partitions.topics_by_id, slice_of(t->id.bytes, sizeof t->id.bytes));
    if (map_get(&b->partitions.topics_by_name, t->name) == t)
        map_remove(&b->partitions.topics_by_name, t->name);
    for (int32_t i = 0; i < t->partitions_n; i++)
        if (t->partition[i])
            partition_remove(b, t->partition[i], WIRE_E_UNKNOWN_TOPIC_OR_PARTITION, false);
    waiters_topic_gone(b, view_topic_name(t->view));
    once_summary_free(b, t);
    topic_memory_forget(t);
    mem_free(t->partition);
    mem_free((void *)t->name.p);
    mem_free(t->rule_counts);
    mem_free(t);
}

static void topics_take(struct broker *b, const struct view *old)
{
    struct view_diff changed = {.old = old, .now = b->view}, gone = changed;
    const struct view_topic *was, *is;
    while (view_diff_next(&changed, &was, &is)) {
        struct topic_row *t = is ? topic_by_id(b, is->id.bytes) : NULL;
        if (t && !slice_eq(t->name, is->name))
            topic_rename(b, t, is);
        if (is)
            topic_apply(b, t ? t : topic_new(b, is), is);
    }
    while (view_diff_next(&gone, &was, &is))
        if (!is)
            topic_remove(b, topic_by_id(b, was->id.bytes));
}

static bool same_rules(const struct view *a, const struct view *b)
{
    return a->governance == b->governance && a->policies_n == b->policies_n &&
           (a->policies_n == 0 ||
            memcmp(a->policy, b->policy, a->policies_n * sizeof *a->policy) == 0);
}

static void topic_judge(struct topic_row *t, const struct view *v)
{
    t->closed = !t->view->contract && !t->view->internal && !view_is_ladder(t->view) &&
                !view_name_ungoverned(v, t->name);
}

/* Which topics are closed to writes follows from the policies, too. */
static void topics_judge(struct broker *b, const struct view *old)
{
    struct view_diff changed = {.old = old, .now = b->view};
    const struct view_topic *was, *is;
    struct map_iter it = {0};
    if (old && same_rules(old, b->view)) {
        while (view_diff_next(&changed, &was, &is))
            if (is)
                topic_judge(topic_by_id(b, is->id.bytes), b->view);
        return;
    }
    while (map_next(&b->partitions.topics_by_id, &it))
        topic_judge(it.value, b->view);
}

/* Whether a topic defers its syncs also depends on the state of the whole cluster. */
static void topics_apply_deferrals(struct broker *b)
{
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        struct topic_row *t = it.value;
        if (t->wants_deferral != deferral_is_allowed(b->view, t->view))
            topic_apply(b, t, t->view);
    }
}

/* How long a topic keeps records also depends on its parent's contract, and on Policies. */
static void topics_apply_retentions(struct broker *b)
{
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        struct topic_row *t = it.value;
        if (t->longest_retention_ms != view_longest_retention_ms(b->view, t->view))
            topic_apply(b, t, t->view);
    }
}

void topics_switch_view(struct broker *b, const struct view *view)
{
    const struct view *old = b->view;
    b->view = view;
    if (!old)
        role_registration(b); /* before there are partitions */
    topics_take(b, old);
    if (old && deferral_conditions_differ(old, view))
        topics_apply_deferrals(b);
    if (old && view_definitions_version(old) != view_definitions_version(view))
        topics_apply_retentions(b);
    topics_judge(b, old);
    role_registration(b);
    if (!old || b->partitions.orphan_replicas)
        orphans_look(b);
    b->partitions.has_view = true;
    /* Only now: removed topics were still described by the old view. */
    view_unref(old);
}

void topics_forget_batches(struct broker *b)
{
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i])
                produce_forget(t->partition[i]);
    }
}

void topics_free_all(struct broker *b)
{
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i])
                partition_free(b, t->partition[i]);
        once_summary_free(b, t);
        topic_memory_forget(t);
        mem_free(t->partition);
        mem_free((void *)t->name.p);
        mem_free(t->rule_counts);
        mem_free(t);
    }
    map_free(&b->partitions.topics_by_id);
    map_free(&b->partitions.topics_by_name);
}
