/* Checks of what the nodes have seen clients do. */
#include "doctor/checks.h"

#include "policy/partitioner.h"

/* NULL if the topic has been deleted since. */
static const struct view_topic *topic_of_flow(const struct examination *e, const struct flow *f)
{
    const struct view_topic *t = view_topic_by_name(e->view, f->id.topic);
    return t && !t->deleted && memcmp(t->id.bytes, f->id.topic_id, sizeof t->id.bytes) == 0 ? t
                                                                                            : NULL;
}

void check_anonymous_writes(struct examination *e)
{
    for (size_t i = 0; i < flows_size(e->flows); i++) {
        const struct flow *f = flows_at(e->flows, i);
        if (flow_is_anonymous_writer(f, e->now_ms) && topic_of_flow(e, f))
            entry_add(e, f->id.topic, SLICE_NULL, "one such client has the ID \"%.*s\"",
                      SLICE_FMT(f->id.client_id));
    }
}

/* The contract has been changed since the last loss, and no longer rejects invalid records. */
static bool is_loss_remedied(const struct view_topic *t, const struct flow *f)
{
    return t->updated_ms > f->neighbours_ms && (!t->contract || t->contract->mode != MODE_ENFORCE);
}

/* The cause of an entry is the signing key or the principal. Anonymous clients have one entry
 * together, because their client IDs are often random. */
static struct slice writer_of(const struct flow *f)
{
    return f->id.name.n > 0 ? f->id.name : f->id.principal;
}

static bool is_same_writer(const struct flow *f, const struct flow *g)
{
    return g->id.kind == f->id.kind && slice_eq(g->id.topic, f->id.topic) &&
           slice_eq(g->id.name, f->id.name) && slice_eq(writer_of(g), writer_of(f));
}

void check_lost_records(struct examination *e)
{
    for (size_t i = 0, next; i < flows_size(e->flows); i = next) {
        const struct flow *f = flows_at(e->flows, i);
        uint64_t lost = 0;
        for (next = i; next < flows_size(e->flows); next++) {
            const struct flow *g = flows_at(e->flows, next);
            if (!is_same_writer(f, g))
                break;
            const struct view_topic *t =
                flow_loses_records(g, e->now_ms) ? topic_of_flow(e, g) : NULL;
            if (t && !is_loss_remedied(t, g))
                lost += g->total.neighbours;
        }
        struct slice writer = writer_of(f);
        if (lost > 0)
            entry_add(e, f->id.topic, writer, "%llu valid record%s from %.*s rejected so far",
                      (unsigned long long)lost, lost == 1 ? "" : "s", SLICE_FMT(writer));
    }
}

void check_misplaced_keys(struct examination *e)
{
    for (size_t i = 0, next; i < flows_size(e->flows); i = next) {
        const struct flow *f = flows_at(e->flows, i), *latest = NULL;
        uint64_t n = 0;
        for (next = i; next < flows_size(e->flows); next++) {
            const struct flow *g = flows_at(e->flows, next);
            if (!is_same_writer(f, g))
                break;
            if (!flow_misplaces_keys(g, e->view, e->now_ms) || !topic_of_flow(e, g))
                continue;
            n += g->total.misplaced;
            latest = !latest || g->misplaced_ms > latest->misplaced_ms ? g : latest;
        }
        if (latest)
            entry_add(e, f->id.topic, writer_of(f),
                      "%llu record%s from %.*s (client ID \"%.*s\") not partitioned by %s",
                      (unsigned long long)n, n == 1 ? "" : "s", SLICE_FMT(writer_of(f)),
                      SLICE_FMT(latest->id.client_id),
                      partitioner_name(topic_of_flow(e, latest)->contract->key.partitioner));
    }
}

/* The derived topic that the flow's group reads; NULL if it is another kind of flow. */
static const struct view_topic *derived_topic_read(const struct examination *e,
                                                   const struct flow *f)
{
    const struct view_topic *t = flow_is_current_group(f, e->now_ms) ? topic_of_flow(e, f) : NULL;
    return t && view_is_derived(t) ? t : NULL;
}

void check_quarantine_readers(struct examination *e)
{
    for (size_t i = 0; i < flows_size(e->flows); i++) {
        const struct flow *f = flows_at(e->flows, i);
        const struct view_topic *t = derived_topic_read(e, f);
        if (t && view_is_quarantine(t) && flow_of_parent(e->flows, e->view, f, t, e->now_ms))
            entry_add(e, f->id.name, t->name, "reads both %.*s and %.*s",
                      SLICE_FMT(t->parent.topic), SLICE_FMT(t->name))
                ->topic = t->name;
    }
}

/* Spring reads a retry topic in a group of its own: the listener's group, followed by the topic's
 * suffix. With growing delays, that suffix names the listener's group and a number. */
static bool is_springs_reader(struct slice group, const struct view_topic *t, struct slice owner)
{
    const struct slice suffix = slice_from(t->name, t->parent.topic.n);
    if (group.n <= suffix.n || !slice_eq(slice_from(group, group.n - suffix.n), suffix))
        return false;
    const struct slice listener = slice_of(group.p, group.n - suffix.n);
    if (!slice_starts(owner, listener))
        return false;
    struct slice number = slice_from(owner, listener.n);
    return number.n == 0 || (slice_take(&number, "-") && slice_to_int(number, INT32_MAX) >= 0);
}

/* A group that reads only dead letters is presumably meant to. */
void check_retry_readers(struct examination *e)
{
    for (size_t i = 0; i < flows_size(e->flows); i++) {
        const struct flow *f = flows_at(e->flows, i);
        const struct view_topic *t = derived_topic_read(e, f);
        char room[LADDER_NAME_SIZE];
        if (!t || !view_is_ladder(t) || slice_eq(ladder_group(&t->parent, room), f->id.name))
            continue;
        if (view_is_rung(t) ? !is_springs_reader(f->id.name, t, ladder_group(&t->parent, room))
                            : t != view_dead_letters(e->view, t->parent.topic, f->id.name) &&
                                  flow_of_parent(e->flows, e->view, f, t, e->now_ms))
            entry_add(e, f->id.name, t->name, "reads %.*s", SLICE_FMT(t->name))->topic = t->name;
    }
}
