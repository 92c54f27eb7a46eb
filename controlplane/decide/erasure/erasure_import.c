/* Adds the erasures of other clusters: from a list, and at a standby from the primary's rows. */
#include "base/minmax.h"
#include "catalogue/erasure/erased_identity.h"
#include "catalogue/erasure/erasure_list.h"
#include "catalogue/erasure/erasure_receipts.h"
#include "catalogue/erasure/erasure_scope.h"
#include "decide/decisions.h"
#include "decide/erasure/decide_erasure.h"
#include "decide/erasure/erasure_archive.h"

#include <inttypes.h>

struct merging {
    struct plan *p;
    struct erasure_list *list;
    struct map by_origin; /* topic ID -> struct view_topic: the restored topics */
    struct map ids;       /* those that this plan assigns */
    int64_t next_id;
    struct slice kind; /* of the erasure that is being imported */
    size_t added, extended;
};

/* --- restored topics --- */

static void index_restored(struct merging *x)
{
    for (size_t i = 0; i < x->p->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(x->p->v, i);
        if (memcmp(&t->id, &t->origin, sizeof t->id) != 0)
            map_put(&x->by_origin, slice_of(t->origin.bytes, sizeof t->origin.bytes), (void *)t);
    }
}

static bool is_present(const struct view *v, const struct erasure_topic *topic)
{
    const struct view_topic *t = view_topic_by_id(v, &topic->id);
    return t && !t->deleted;
}

/* The topic that has some of this one's records under another ID, or NULL. */
static const struct view_topic *relative_of(const struct merging *x,
                                            const struct erasure_topic *topic)
{
    const struct view_topic *t =
        map_get(&x->by_origin, slice_of(topic->origin.bytes, sizeof topic->origin.bytes));
    if (!t)
        t = view_topic_live(x->p->v, topic->name);
    if (!t || is_present(x->p->v, topic))
        return NULL;

    /* The same name proves nothing: an unrelated topic has other records at these offsets. */
    const struct erasure_topic here = erasure_topic_of(x->p, t, SLICE_NULL);
    return erasure_topics_are_related(&here, topic) ? t : NULL;
}

/* Offsets from the restored end on belong to other records. */
static struct erasure_partition bind_partition(struct plan *p, const struct view_topic *t,
                                               const struct topic_id *origin,
                                               const struct erasure_partition *from,
                                               bool with_ranges)
{
    int64_t limit = history_reused_from(view_history(t, from->partition));
    struct erasure_partition to = {.partition = from->partition, .end = min_i64(from->end, limit)};
    size_t n = with_ranges ? from->range_n : 0;
    struct erased_range *range = arena_zalloc(&p->arena, n + 1, sizeof *range);
    for (size_t i = 0; i < n; i++) {
        if (erased_range_is_cover(from, &from->range[i])) /* it includes other people's records */
            continue;
        range[to.range_n] = from->range[i];
        to.range_n += erased_range_bind(&range[to.range_n], origin, t, from->partition);
    }
    to.range = range;
    return to;
}

/* The step as it applies to restored topics, leaving out those that `known` already covers. */
static struct erasure_step bind_step(struct merging *x, const struct erasure_step *from,
                                     const struct view_erasure *known, bool with_ranges)
{
    struct plan *p = x->p;
    struct erasure_topic *topic = arena_zalloc(&p->arena, from->topics_n + 1, sizeof *topic);
    struct erasure_step step = {.time_ms = from->time_ms, .topic = topic};
    for (const struct erasure_topic *f = from->topic; f != NULL && f < from->topic + from->topics_n;
         f++) {
        const struct view_topic *t = relative_of(x, f);
        if (!t || (known && erasure_topic_by_id(known, &t->id)))
            continue;
        struct erasure_partition *partition =
            arena_zalloc(&p->arena, f->partitions_n, sizeof *partition);
        struct erasure_topic to = erasure_topic_of(x->p, t, x->kind);
        if (f->subject.n > 0) /* the contract may have gained places of other kinds */
            to.subject = f->subject;
        to.partition = partition;
        for (size_t k = 0; k < f->partitions_n && f->partition[k].partition < t->partitions_n; k++)
            partition[to.partitions_n++] =
                bind_partition(p, t, &f->origin, &f->partition[k], with_ranges);
        topic[step.topics_n] = to;
        step.topics_n += to.partitions_n > 0;
    }
    return step;
}

/* --- lists --- */

/* Returns false if the step concerns no topic of this cluster. A list can name any records, so it
 * needs the approval that a request would, except where a restore is only adding them. */
static bool admit_step(struct plan *p, const struct view_erasure *e,
                       const struct erasure_step *step)
{
    bool is_from_standby =
        p->r->kind == REQUEST_ERASURE_IMPORT && p->r->erasure.node_id == ERASURE_STANDBY;
    bool has_work = false;
    for (size_t i = 0; i < step->topics_n; i++) {
        const struct view_topic *t = view_topic_by_id(p->v, &step->topic[i].id);
        if (!t || t->deleted)
            continue;
        has_work = true;
        if (t->internal)
            outcome_set(p->out, ERR_INVALID, "erasure.invalid",
                        "the list names one of the cluster's own topics");
        else if (!is_from_standby && p->v->restore != RESTORE_ALONE &&
                 !view_topic_is_restoring(p->v, t))
            erasure_ask_approval(p, &step->topic[i], e->reference, "an imported list's records");
    }
    return has_work;
}

/* An erasure keeps its ID unless another one has it. */
static int64_t assign_id(struct merging *x, const struct erasure_member *m, bool may_be_taken)
{
    int64_t id = m->id;
    const uint8_t *holder = map_get(&x->ids, slice_of(&id, sizeof id));
    if ((may_be_taken && view_erasure_id_is_taken(x->p->v, id, m->key)) ||
        (holder && memcmp(holder, m->key, ERASURE_KEY_BYTES) != 0))
        id = x->next_id;
    map_put(&x->ids, slice_of(&id, sizeof id), (void *)m->key);
    x->next_id = max_i64(x->next_id, id + 1);
    return id;
}

static bool overlaps_known_ids(const struct view *v, const struct view_erasure *e)
{
    const struct view_erasure *summary;
    size_t next = view_erasure_find(v, e->id);
    for (size_t i = 0; (summary = view_erasure_summary(v, i)) && summary->id < e->id; i++)
        if (erasure_last_id(summary) >= e->id)
            return true;
    return next < view_erasures_n(v) && view_erasure_at(v, next)->id <= erasure_last_id(e);
}

static void assign_ids(struct merging *x, const struct view_erasure *listed,
                       struct view_erasure *to)
{
    bool may_be_taken = overlaps_known_ids(x->p->v, listed);
    struct bytes index = {0};
    int64_t previous_id = 0, last_id = 0;
    to->id = INT64_MAX;
    if (erasure_is_summary(listed))
        x->next_id = max_i64(x->next_id, erasure_last_id(listed) + 1);
    for (struct erasure_member m = {0}; erasure_next_member(listed, &m);) {
        int64_t id = assign_id(x, &m, may_be_taken);
        erasure_index_add(&index, previous_id, id, m.digests_n);
        previous_id = id;
        to->id = min_i64(to->id, id);
        last_id = max_i64(last_id, id);
    }
    if (erasure_is_summary(listed)) {
        to->members.index = arena_copy(&x->p->arena, bytes_slice(&index));
        to->members.last_id = last_id;
    }
    bytes_free(&index);
}

/* The cluster's summary may have joined ranges that the list still has apart. */
static bool add_listed_step(struct plan *p, const struct view_erasure *listed,
                            const struct view_erasure *known, const struct erasure_step *step)
{
    if (known && erasure_is_summary(known) && erasure_includes(known, step->topic, step->topics_n))
        return false;
    return erasure_put_step(p, listed->key, *step);
}

/* A restore drops the records of its lists before it appends, so it leaves a finished erasure
 * nothing to do. At any other time, the nodes must look for them. */
static void import_erasure(struct merging *x, size_t i)
{
    struct plan *p = x->p;
    const struct view_erasure *listed = erasure_list_at(x->list, i);
    const struct view_erasure *known = view_erasure_by_key(p->v, listed->key);
    bool is_applied = listed->done_ms && p->v->restore != RESTORE_NONE, adds_work = false;
    int64_t steps = 0;
    if (!known && view_supersedes_erasure(p->v, listed))
        return;
    x->kind = listed->kind;
    for (size_t k = 0; k < (size_t)listed->steps; k++) {
        const struct erasure_step *step = erasure_list_step(x->list, i, k);
        bool is_new = add_listed_step(p, listed, known, step);
        const struct erasure_step bound = bind_step(x, step, is_new ? NULL : known, !is_applied);
        bool binds = bound.topics_n > 0 && erasure_put_step(p, listed->key, bound);
        if (is_new) {
            steps++;
            adds_work |= admit_step(p, listed, step);
        }
        if (binds)
            steps++;
        if (binds && !is_applied)
            adds_work |= admit_step(p, listed, &bound);
    }
    if (steps == 0)
        return;
    struct erasure_head head = {.e = known ? *known : *listed,
                                .done_steps = known ? erasure_done_steps(known) : 0};
    if (known)
        erasure_unpack(p, known);
    else
        assign_ids(x, listed, &head.e);

    /* A finished erasure stays finished only if no node has to look for more records. */
    if (head.e.done_ms && !adds_work)
        head.checked_steps = head.done_steps = steps + (known ? known->steps : 0);
    erasure_put_head(p, &head);
    if (known)
        x->extended += erasure_members_n(listed);
    else
        x->added += erasure_members_n(listed);
}

void erasure_import(struct plan *p, struct slice list)
{
    struct merging x = {.p = p, .list = erasure_list_new(), .next_id = erasure_next_id(p)};
    struct err err;
    map_init(&x.by_origin, 0);
    map_init(&x.ids, 0);
    if (erasure_list_read(x.list, list, &err) != 0) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "%s", err.msg);
    } else {
        index_restored(&x);
        for (size_t i = 0; i < erasure_list_n(x.list); i++)
            import_erasure(&x, i);
        erasure_settle_packs(p);
        if (x.next_id > ERASURE_ID_MAX)
            outcome_set(p->out, ERR_INVALID, "erasure.invalid", "an erasure's ID is too high");
        erasure_raise_id(p, x.next_id);
    }
    const char *counts =
        arena_printf(&p->arena, "\"added\":%zu,\"extended\":%zu", x.added, x.extended);
    plan_add_detail(p, ",\"erasures\":{%s}", counts);
    if (p->r->kind == REQUEST_ERASURE_IMPORT)
        plan_add_body(p, "%s}", counts);
    map_free(&x.by_origin);
    map_free(&x.ids);
    erasure_list_free(x.list);
}

void decide_erasure_import(struct plan *p)
{
    plan_set_action(p, "erasure.imported");
    if (p->r->owner_checked)
        outcome_set(p->out, ERR_DENIED, "access.denied",
                    "only an administrator may import erasures");
    else
        erasure_import(p, p->r->erasure.list);
}
