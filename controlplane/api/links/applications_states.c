/* Derives the states of groups and producers from what was observed in the two clusters. */
#include "api/links/applications.h"

#include "policy/frameworks.h"

#include <stdlib.h>
#include <string.h>

const char *moving_group_state_name(enum moving_group_state state)
{
    static const char *const names[] = {
        [MOVING_GROUP_UNKNOWN] = "unknown",   [MOVING_GROUP_BOTH] = "both",
        [MOVING_GROUP_DIVERGED] = "diverged", [MOVING_GROUP_UNSELECTED] = "unselected",
        [MOVING_GROUP_SOURCE] = "source",     [MOVING_GROUP_STOPPED] = "stopped",
        [MOVING_GROUP_READY] = "ready",       [MOVING_GROUP_MOVED] = "moved"};
    return names[state];
}

const char *producers_state_name(enum producers_state state)
{
    static const char *const names[] = {
        [PRODUCERS_UNKNOWN] = "unknown", [PRODUCERS_BOTH] = "both",
        [PRODUCERS_SOURCE] = "source",   [PRODUCERS_REJECTED] = "rejected",
        [PRODUCERS_WAITING] = "waiting", [PRODUCERS_QUIET] = "quiet",
        [PRODUCERS_MOVED] = "moved"};
    return names[state];
}

bool moving_topic_is(const struct moving_topic *t, enum link_state state)
{
    return t->link && t->link->status.state == state;
}

bool moving_topic_is_written(const struct moving_topic *t)
{
    return t->has_grown || (t->newest_age_ms >= 0 && t->newest_age_ms < APPLICATIONS_WRITING_MS);
}

/* PRODUCERS_QUIET: the flow shows no producer that uses this cluster now. */
static enum producers_state state_of_flow(const struct applications *a,
                                          const struct moving_topic *t, const struct flow *f,
                                          int64_t now_ms)
{
    bool is_recent = now_ms - f->last_ms < APPLICATIONS_ATTEMPT_MS;
    if (!moving_topic_is(t, LINK_PROMOTED)) {
        bool is_retried = moving_topic_is(t, LINK_SEALED) ||
                          (a->producers_wait && t->link && t->link->status.state < LINK_PROMOTED);
        return !is_recent ? PRODUCERS_QUIET : is_retried ? PRODUCERS_WAITING : PRODUCERS_REJECTED;
    }
    if (f->total.records > 0)
        return PRODUCERS_MOVED;
    return is_recent && f->total.rejected > 0 && f->last_ms > t->link->changed_ms
               ? PRODUCERS_REJECTED
               : PRODUCERS_QUIET;
}

static bool has_producer(const struct moving_topic *t, struct slice principal)
{
    for (size_t i = 0; i < t->producers_n; i++)
        if (slice_eq(t->producer[i].flow->id.principal, principal))
            return true;
    return false;
}

/* A transactional producer is turned away before it sends a batch. It shows only by the use of its
 * permission, and such flows follow those of producers. */
void applications_take_flows(const struct applications *a, struct moving_topic *t,
                             const struct flow *const *flow, size_t n, int64_t now_ms)
{
    t->producer = arena_zalloc(a->arena, n + 1, sizeof *t->producer);
    for (size_t i = 0; i < n; i++) {
        const struct flow *f = flow[i];
        if (f->id.kind != FLOW_PRODUCER && f->id.kind != FLOW_WRITE_PERMISSION)
            continue;
        enum producers_state state = state_of_flow(a, t, f, now_ms);
        if (state != PRODUCERS_QUIET &&
            (f->id.kind == FLOW_PRODUCER || !has_producer(t, f->id.principal)))
            t->producer[t->producers_n++] = (struct moving_producer){f, state};
    }
}

static enum producers_state state_of_producers(const struct applications *a,
                                               const struct moving_topic *t)
{
    enum producers_state here = PRODUCERS_QUIET;
    for (size_t i = 0; i < t->producers_n; i++)
        if (i == 0 || t->producer[i].state < here)
            here = t->producer[i].state;
    if (moving_topic_is_written(t))
        return here == PRODUCERS_QUIET ? PRODUCERS_SOURCE : PRODUCERS_BOTH;
    return *t->problem.code || (here == PRODUCERS_QUIET && a->lacks_flows) ? PRODUCERS_UNKNOWN
                                                                           : here;
}

static enum moving_group_state state_of_group(const struct moving_group *g)
{
    if (g->runs_at_source && g->runs_here)
        return MOVING_GROUP_BOTH;
    if (*g->problem.code)
        return MOVING_GROUP_UNKNOWN;
    if (g->runs_here)
        return MOVING_GROUP_MOVED;
    if (g->has_committed_here)
        return g->runs_at_source || g->is_source_ahead ? MOVING_GROUP_DIVERGED : MOVING_GROUP_MOVED;
    if (!g->is_selected)
        return MOVING_GROUP_UNSELECTED;
    if (g->runs_at_source)
        return MOVING_GROUP_SOURCE;
    return g->is_pending ? MOVING_GROUP_STOPPED : MOVING_GROUP_READY;
}

/* Such a group could miss the records that are written here after a promotion. */
static bool depends_on_source(const struct moving_group *g)
{
    return g->runs_at_source || g->state == MOVING_GROUP_UNKNOWN ||
           g->state == MOVING_GROUP_DIVERGED;
}

static int compare_with_group(const void *name, const void *group)
{
    return slice_cmp(*(const struct slice *)name, ((const struct moving_group *)group)->name);
}

/* Kafka Streams reads a changelog without committing offsets, so only the topic's name shows that
 * it belongs to the application's group. */
static bool is_internal_to_unmoved_group(const struct applications *a, const struct moving_topic *t)
{
    if (!frameworks_is_streams_internal(t->name))
        return false;
    for (size_t n = 1; n < t->name.n; n++) {
        const struct slice id = slice_of(t->name.p, n);
        const struct moving_group *g =
            t->name.p[n] == '-' ? bsearch(&id, a->group, a->groups_n, sizeof *g, compare_with_group)
                                : NULL;
        if (g && depends_on_source(g))
            return true;
    }
    return false;
}

void applications_assess(struct applications *a)
{
    bool may_lack_groups = false;
    for (size_t i = 0; i < a->gaps_n; i++)
        may_lack_groups |= strcmp(a->gap[i].name, "share-groups") != 0;
    for (struct moving_topic *t = a->topic; t < a->topic + a->topics_n; t++) {
        t->producers = state_of_producers(a, t);
        t->awaits_groups = may_lack_groups;
    }
    for (struct moving_group *g = a->group; g < a->group + a->groups_n; g++) {
        g->state = state_of_group(g);
        for (size_t i = 0; i < g->topics_n; i++)
            g->topic[i]->awaits_groups |= depends_on_source(g);
    }
    for (struct moving_topic *t = a->topic; t < a->topic + a->topics_n; t++)
        t->awaits_groups |= is_internal_to_unmoved_group(a, t);
}
