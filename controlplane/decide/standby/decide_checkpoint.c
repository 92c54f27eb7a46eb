#include "decide/standby/standby.h"

#include "catalogue/standby/checkpoint_rows.h"
#include "decide/decisions.h"

#include <stdlib.h>

/* The partitions of one topic, within a sorted list. */
struct topic_run {
    const struct checkpoint_partition *first;
    size_t n;
};

static struct topic_run topic_run_at(const struct site_checkpoint *c, size_t at)
{
    struct topic_run run = {at < c->partitions_n ? &c->partition[at] : NULL, 0};
    while (at + run.n < c->partitions_n &&
           memcmp(&run.first[run.n].at.topic, &run.first->at.topic, sizeof(struct topic_id)) == 0)
        run.n++;
    return run;
}

static bool topic_runs_differ(struct topic_run a, struct topic_run b)
{
    bool differ = a.n != b.n;
    for (size_t i = 0; i < a.n && !differ; i++)
        differ = a.first[i].at.partition != b.first[i].at.partition ||
                 a.first[i].stable != b.first[i].stable || a.first[i].end != b.first[i].end;
    return differ;
}

/* Writes only the rows of the topics that have changed. */
static void put_checkpoint(struct plan *p, const struct site_checkpoint *next)
{
    const struct site_checkpoint *old = view_checkpoint(p->v);
    struct row head = checkpoint_row(next, &p->arena);
    if (next->state != CHECKPOINT_NONE)
        facts_put(&p->facts, &head, old->version);
    else if (old->version > 0)
        facts_delete_any(&p->facts, &head);
    for (size_t i = 0, k = 0; i < old->partitions_n || k < next->partitions_n;) {
        struct topic_run was = topic_run_at(old, i), is = topic_run_at(next, k);
        int order = was.n > 0 && is.n > 0
                        ? memcmp(&was.first->at.topic, &is.first->at.topic, sizeof(struct topic_id))
                        : (is.n > 0) - (was.n > 0);
        if (order < 0) {
            struct row r = checkpoint_topic_row(was.first, was.n, &p->arena);
            facts_delete_any(&p->facts, &r);
        } else if (order > 0 || topic_runs_differ(was, is)) {
            struct row r = checkpoint_topic_row(is.first, is.n, &p->arena);
            facts_put_any(&p->facts, &r);
        }
        i += order <= 0 ? was.n : 0;
        k += order >= 0 ? is.n : 0;
    }
}

/* ---- Lists of partitions ---- */

struct partition_list {
    struct checkpoint_partition *item;
    size_t n;
};

static struct partition_list partition_list_new(struct plan *p, size_t capacity)
{
    return (struct partition_list){
        arena_zalloc(&p->arena, capacity + 1, sizeof(struct checkpoint_partition)), 0};
}

static void partition_list_add(const struct plan *p, struct partition_list *list,
                               const struct checkpoint_partition *item)
{
    const struct view_topic *t = view_topic_by_id(p->v, &item->at.topic);
    if (t && !t->is_retained && item->at.partition >= 0 && item->at.partition < t->partitions_n)
        list->item[list->n++] = *item;
}

static void partition_list_sort(struct partition_list *list, struct site_checkpoint *into)
{
    size_t kept = 0;
    qsort(list->item, list->n, sizeof *list->item, checkpoint_compare_places);
    for (size_t i = 0; i < list->n; i++)
        if (kept == 0 || checkpoint_compare_places(&list->item[kept - 1], &list->item[i]) != 0)
            list->item[kept++] = list->item[i];
    into->partition = list->item;
    into->partitions_n = kept;
}

/* Adds the stored partitions that the change does not list. */
static void partition_list_add_others(const struct plan *p, struct partition_list *list,
                                      const struct site_checkpoint *listed)
{
    const struct site_checkpoint *old = view_checkpoint(p->v);
    for (size_t i = 0; i < old->partitions_n; i++)
        if (!checkpoint_find_partition(listed, old->partition[i].at))
            partition_list_add(p, list, &old->partition[i]);
}

/* ---- The steps ---- */

static void advance_checkpoint(struct plan *p, const struct site_checkpoint *to)
{
    struct site_checkpoint next = {.state = CHECKPOINT_HOLDING,
                                   .is_exact = to->is_exact,
                                   .producer = to->producer,
                                   .producers_n = to->producers_n};
    struct partition_list list =
        partition_list_new(p, view_checkpoint(p->v)->partitions_n + to->partitions_n);
    partition_list_add_others(p, &list, to);
    for (size_t i = 0; i < to->partitions_n; i++)
        partition_list_add(p, &list, &to->partition[i]);
    partition_list_sort(&list, &next);
    put_checkpoint(p, &next);
}

/* Without a checkpoint that holds, all that the log has is final. */
static void add_pending_partition(const struct plan *p, struct partition_list *list,
                                  struct checkpoint_place at)
{
    const struct site_checkpoint *old = view_checkpoint(p->v);
    const struct checkpoint_partition *stored = checkpoint_find_partition(old, at);
    int64_t offset = old->state == CHECKPOINT_HOLDING ? 0 : INT64_MAX;
    partition_list_add(p, list,
                       stored ? stored : &(struct checkpoint_partition){at, offset, offset});
}

static void list_pending_partitions(struct plan *p, const struct checkpoint_change *change,
                                    struct site_checkpoint *next)
{
    const struct site_checkpoint *old = view_checkpoint(p->v);
    size_t capacity = old->partitions_n + change->to.partitions_n;
    size_t topics_n = change->lists_all ? 0 : p->v->topics_all_n;
    for (size_t i = 0; i < topics_n; i++)
        capacity += (size_t)view_topic_at(p->v, i)->partitions_n;
    struct partition_list list = partition_list_new(p, capacity);
    if (old->state == CHECKPOINT_DECIDED)
        partition_list_add_others(p, &list, &change->to);
    for (size_t i = 0; i < change->to.partitions_n; i++)
        add_pending_partition(p, &list, change->to.partition[i].at);
    for (size_t i = 0; i < topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(p->v, i)->partitions_n; k++)
            add_pending_partition(p, &list,
                                  (struct checkpoint_place){view_topic_at(p->v, i)->id, k});
    partition_list_sort(&list, next);
}

/* Partitions that have not applied the decision of an earlier failover still get that one. */
static void decide_survivors(struct plan *p, const struct checkpoint_change *change)
{
    const struct site_checkpoint *old = view_checkpoint(p->v);
    struct site_checkpoint next = change->to;
    next.state = CHECKPOINT_DECIDED;
    next.term = p->v->site.status.term;
    next.producer_id_limit = old->state == CHECKPOINT_HOLDING
                                 ? meta_number(p->c, meta_name(META_KEY_NEXT_PRODUCER_ID), 1)
                                 : old->producer_id_limit;
    /* A missing report may have has_unexplained_offsets, and has producers that no list names. */
    if (old->state == CHECKPOINT_HOLDING && !old->is_exact && !change->lists_all)
        next.producer_id_limit = 0; /* keeps all commits */
    list_pending_partitions(p, change, &next);
    if (next.partitions_n == 0)
        next.producers_n = next.endings_n = 0;
    put_checkpoint(p, &next);
}

static void release_partitions(struct plan *p, const struct site_checkpoint *done)
{
    const struct site_checkpoint *old = view_checkpoint(p->v);
    struct site_checkpoint next = *old;
    struct partition_list list = partition_list_new(p, old->partitions_n);
    partition_list_add_others(p, &list, done);
    partition_list_sort(&list, &next);
    if (next.partitions_n == 0)
        next.producers_n = next.endings_n = 0;
    if (next.partitions_n < old->partitions_n)
        put_checkpoint(p, &next);
}

static bool checkpoint_step_is_current(const struct plan *p, const struct checkpoint_change *change)
{
    const struct site_checkpoint *old = view_checkpoint(p->v);
    const struct view_site *site = &p->v->site;
    if (change->step == CHECKPOINT_RELEASE)
        return old->state == CHECKPOINT_DECIDED && old->term == change->to.term;
    if (change->version != old->version || p->r->site.version != site->version)
        return false;
    if (site->status.role == SITE_TAKING_OVER)
        return change->step != CHECKPOINT_AWAIT && !view_checkpoint_is_decided(p->v) &&
               (change->step == CHECKPOINT_DECIDE || old->state == CHECKPOINT_HOLDING);
    return site_copies(site) && change->step != CHECKPOINT_DECIDE;
}

/* Searches need sorted lists, whatever the sender has done. */
static void sort_change(struct checkpoint_change *change)
{
    struct site_checkpoint *to = &change->to;
    qsort((void *)(uintptr_t)to->partition, to->partitions_n, sizeof *to->partition,
          checkpoint_compare_places);
    to->producers_n = checkpoint_merge_producers((void *)(uintptr_t)to->producer, to->producers_n);
}

void decide_checkpoint(struct plan *p)
{
    static const char *const step_names[CHECKPOINT_STEPS] = {"await", "advance", "decide",
                                                             "release"};
    struct checkpoint_change change;
    plan_set_action(p, "site.checkpoint");
    if (!checkpoint_change_unpack(p->r->site.data, &p->arena, &change)) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "the checkpoint is malformed");
        return;
    }
    if (!checkpoint_step_is_current(p, &change)) {
        outcome_set(p->out, ERR_CONFLICT, "site.changed",
                    "the site's role or its checkpoint has changed meanwhile");
        return;
    }
    sort_change(&change);
    plan_add_detail(p, ",\"step\":\"%s\"", step_names[change.step]);
    if (change.step == CHECKPOINT_AWAIT)
        put_checkpoint(p, &(struct site_checkpoint){.state = CHECKPOINT_AWAITED});
    else if (change.step == CHECKPOINT_ADVANCE)
        advance_checkpoint(p, &change.to);
    else if (change.step == CHECKPOINT_DECIDE)
        decide_survivors(p, &change);
    else
        release_partitions(p, &change.to);
}

void checkpoint_follow_role(struct plan *p, const struct site_status *next)
{
    enum site_role role = p->v->site.status.role;
    bool yields = next->role == SITE_STANDBY && role != SITE_STANDBY;
    bool leads_without_decision = next->role == SITE_PRIMARY && !site_role_leads(role) &&
                                  (role == SITE_STANDBY || !view_checkpoint_is_decided(p->v));
    if (p->r->site.action == SITE_RESYNC)
        put_checkpoint(p, &(struct site_checkpoint){.state = CHECKPOINT_AWAITED});
    else if (yields || leads_without_decision)
        put_checkpoint(p, &(struct site_checkpoint){.state = CHECKPOINT_NONE});
}
