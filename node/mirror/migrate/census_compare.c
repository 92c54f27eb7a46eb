/* The part of a census that compares each group's offsets in the two clusters. */
#include "mirror/migrate/census_state.h"

#include "base/minmax.h"
#include "wire/error.h"

enum { ASSIGNMENT_DECODED_MAX_BYTES = 16 << 20, ASSIGNMENT_VERSION_BYTES = 2 };

enum offsets_origin { OFFSETS_AT_SOURCE, OFFSETS_HERE, OFFSETS_OWN };

struct comparison {
    struct census *census;
    const struct census_group *group;
    struct census_topic *read; /* the link's topics that the group reads */
    int32_t other_topics;      /* that it reads at the source, and that no link has brought here */
    bool has_other_own;        /* it has committed here for a topic that is not in `read` */
    bool has_own, is_pending, is_abandoned, is_source_ahead;
};

/* Adds the topic to those that the group reads. NULL: it is not one of the link's, or it has gone
 * back to the source. */
static struct census_topic *note_read(struct comparison *k, struct slice name)
{
    struct census_topic *t = map_get(&k->census->topics_by_name, name);
    if (!t || (t->view && t->view->link->status.state >= LINK_REVERTING))
        return NULL;
    if (t->reader == k->group)
        return t;
    int32_t n = t->view ? t->view->partitions_n : 0;
    if (!t->position)
        t->position = TASK_NEW(&k->census->task, struct census_position, n);
    for (int32_t i = 0; i < n; i++)
        t->position[i] = (struct census_position){-1, -1, -1};
    t->reader = k->group;
    t->next_read = k->read;
    return k->read = t;
}

static void take_positions(struct comparison *k, struct census_topic *t, enum offsets_origin origin,
                           const struct wire_offset_fetch_response_topic *in)
{
    bool is_promoted = t->view && t->view->link->status.state == LINK_PROMOTED;
    for (int32_t i = 0; i < in->partitions_n; i++) {
        const struct wire_offset_fetch_response_partition *p = &in->partitions[i];
        bool exists =
            t->view && p->partition_index >= 0 && p->partition_index < t->view->partitions_n;
        if (origin == OFFSETS_AT_SOURCE && (p->error_code || (!exists && !is_promoted)))
            k->is_pending = true; /* an open transaction has it, or the partition is not here yet */
        if (!exists || p->error_code)
            continue;
        struct census_position *at = &t->position[p->partition_index];
        *(origin == OFFSETS_AT_SOURCE ? &at->source
          : origin == OFFSETS_HERE    ? &at->here
                                      : &at->own) = p->committed_offset;
    }
}

static void take_offsets(struct comparison *k, const struct task_reply *reply,
                         enum offsets_origin origin)
{
    const struct wire_offset_fetch_response *r = reply ? reply->response : NULL;
    for (int32_t i = 0; r && i < r->topics_n; i++) {
        struct census_topic *t = note_read(k, r->topics[i].name);
        const struct view_topic *local = view_topic_by_name(k->census->view, r->topics[i].name);
        if (t)
            take_positions(k, t, origin, &r->topics[i]);
        else if (origin == OFFSETS_AT_SOURCE && !(local && local->link))
            k->other_topics++;
        for (int32_t p = 0; !t && origin == OFFSETS_OWN && p < r->topics[i].partitions_n; p++)
            k->has_other_own |= r->topics[i].partitions[p].committed_offset >= 0;
    }
}

/* All versions of an assignment have the same fields. */
static void take_assignments(struct comparison *k)
{
    const struct wire_describe_groups_response_group *g = k->group->described;
    struct arena a;
    arena_init(&a, ASSIGNMENT_DECODED_MAX_BYTES);
    for (int32_t i = 0; g && slice_eq_str(g->protocol_type, "consumer") && i < g->members_n; i++) {
        struct slice bytes = g->members[i].member_assignment;
        void *decoded;
        arena_reset(&a);
        if (bytes.n < ASSIGNMENT_VERSION_BYTES ||
            wire_decode_data(WIRE_DATA_consumer_protocol_assignment, 0,
                             slice_from(bytes, ASSIGNMENT_VERSION_BYTES), &a, &decoded, NULL) != 0)
            continue;
        const struct wire_consumer_protocol_assignment *assignment = decoded;
        for (int32_t t = 0; t < assignment->assigned_partitions_n; t++)
            (void)note_read(k, assignment->assigned_partitions[t].topic);
    }
    arena_free(&a);
}

static void compare_positions(struct comparison *k, const struct census_topic *t)
{
    for (int32_t i = 0; t->view && i < t->view->partitions_n; i++) {
        const struct link_status *s = &t->view->link->status;
        const struct census_position *at = &t->position[i];
        int64_t final = min_i64(at->source, census_offset_limit(t, i));
        bool is_missing = at->own < 0 && at->source >= 0 && at->here != final;
        k->has_own |= at->own >= 0;
        k->is_source_ahead |= at->own >= 0 && final > at->own;
        k->is_pending |= is_missing;
        k->is_abandoned |= is_missing && (s->is_forced || s->state == LINK_STOPPED);
    }
}

/* It changes whenever the group commits another offset. */
static uint64_t offsets_digest(const struct task_reply *reply)
{
    const struct wire_offset_fetch_response *r = reply->response;
    uint64_t sum = 0;
    for (int32_t i = 0; i < r->topics_n; i++)
        for (int32_t k = 0; k < r->topics[i].partitions_n; k++)
            sum += (uint64_t)r->topics[i].partitions[k].committed_offset;
    return sum;
}

static bool offsets_have_failed(const struct task_reply *reply, struct slice group,
                                bool is_at_source, struct mirror_problem *why)
{
    const struct wire_offset_fetch_response *r = reply ? reply->response : NULL;
    if (!reply || (r && (!r->error_code || r->error_code == WIRE_E_GROUP_ID_NOT_FOUND)))
        return false;
    if (!r)
        *why = *reply->problem;
    else if (is_at_source)
        mirror_problem_of_error(why, r->error_code, "Describe", "group", group);
    else
        mirror_problem_set(why, "link.local", "the group's offsets here cannot be read: %s",
                           wire_error_name(r->error_code));
    return true;
}

/* Why it is not known where the group runs. */
static struct mirror_problem group_problem(struct census *c, const struct census_group *g)
{
    struct mirror_problem p = {0};
    if (offsets_have_failed(g->source_offsets[0], g->id, true, &p)) {
        if (link_selects_group(c->link, g->id))
            census_note_gap(c, CENSUS_GAP_SOURCE_OFFSETS, &p);
        return p;
    }
    if (offsets_have_failed(g->source_offsets[1], g->id, true, &p) ||
        offsets_have_failed(g->local_offsets, g->id, false, &p) ||
        offsets_have_failed(g->own_offsets, g->id, false, &p))
        return p;
    if (c->gap[CENSUS_GAP_SOURCE].count > 0)
        return c->gap[CENSUS_GAP_SOURCE].cause;
    if (!g->at_source && c->gap[CENSUS_GAP_SOURCE_GROUPS].count > 0)
        return c->gap[CENSUS_GAP_SOURCE_GROUPS].cause;
    return g->here ? p : c->gap[CENSUS_GAP_LOCAL_GROUPS].cause;
}

static void write_census_group(struct census *c, const struct census_group *g,
                               struct json_writer *w)
{
    const struct task_reply *const *sample = g->source_offsets;
    struct comparison k = {.census = c, .group = g};
    struct mirror_problem problem = group_problem(c, g);
    bool has_two_samples = sample[1] && sample[1]->response;
    take_offsets(&k, sample[has_two_samples], OFFSETS_AT_SOURCE);
    take_offsets(&k, g->local_offsets, OFFSETS_HERE);
    take_offsets(&k, g->own_offsets, OFFSETS_OWN);
    take_assignments(&k);
    if (!k.read)
        return;
    json_begin_object(w);
    json_member_text(w, "name", g->id);
    json_name(w, "topics");
    json_begin_array(w);
    for (const struct census_topic *t = k.read; t; t = t->next_read) {
        compare_positions(&k, t);
        json_put_string(w, t->name);
    }
    json_end_array(w);
    json_member_int(w, "other_topics", k.other_topics);
    json_member_bool(w, "selected", link_selects_group(c->link, g->id));
    json_member_bool(
        w, "runs_at_source",
        census_has_members(g->at_source) ||
            (has_two_samples && offsets_digest(sample[0]) != offsets_digest(sample[1])));
    json_member_bool(w, "self_assigned", g->at_source && g->at_source->protocol_type.n == 0);
    json_member_bool(w, "runs_here", census_has_members(g->here));
    json_member_bool(w, "committed_here", k.has_own);
    json_member_bool(w, "committed_others", k.has_other_own);
    json_member_bool(w, "source_ahead", k.is_source_ahead);
    json_member_bool(w, "pending", k.is_pending);
    json_member_bool(w, "abandoned", k.is_abandoned);
    census_write_problem(w, &problem);
    json_end_object(w);
}

void census_write_groups(struct census *c, struct json_writer *w)
{
    json_name(w, "groups");
    json_begin_array(w);
    for (const struct census_group *g = c->groups; g; g = g->next)
        write_census_group(c, g, w);
    json_end_array(w);
}
