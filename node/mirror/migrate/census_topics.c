/* The part of a census that finds out whether the source's topics are still written to. */
#include "mirror/migrate/census_state.h"

#include "base/minmax.h"
#include "mirror/run.h"
#include "wire/error.h"

static struct census_topic *add_census_topic(struct census *c, struct slice name)
{
    struct census_topic *t = TASK_NEW(&c->task, struct census_topic, 1);
    t->name = name;
    t->next = c->topics;
    map_put(&c->topics_by_name, name, t);
    return c->topics = t;
}

static bool is_awaited(const struct census *c, const struct wire_metadata_response_topic *m)
{
    const struct view_topic *local = view_topic_by_name(c->view, m->name);
    return link_selects_listed(c->link, m->name, m->is_internal) && !(local && local->link) &&
           !view_link_skips(c->view, c->name, m->name);
}

void census_find_topics(struct census *c, const struct wire_metadata_response *m)
{
    for (size_t i = 0; i < c->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(c->view, i);
        if (t->link && slice_eq(t->link->link, c->name))
            add_census_topic(c, t->name)->view = t;
    }
    for (int32_t i = 0; m && i < m->topics_n; i++) {
        struct census_topic *t = map_get(&c->topics_by_name, m->topics[i].name);
        if (!t && is_awaited(c, &m->topics[i]))
            t = add_census_topic(c, m->topics[i].name);
        if (t)
            t->source = &m->topics[i];
    }
}

void census_ask_source_ends(struct census *c, int sample)
{
    struct bounds *ends = &c->source_ends[sample];
    *ends = (struct bounds){.task = &c->task, .kind = BOUNDS_SOURCE_END};
    for (struct census_topic *t = c->topics; t; t = t->next) {
        const struct wire_metadata_response_topic *m = t->source;
        if (!m || m->error_code)
            continue;
        struct bound **end = TASK_NEW(&c->task, struct bound *, m->partitions_n);
        for (int32_t i = 0; i < m->partitions_n; i++) {
            const struct wire_metadata_response_partition *p = &m->partitions[i];
            int32_t index = p->partition_index;
            if (index >= 0 && index < m->partitions_n && !end[index])
                end[index] = bounds_add(ends, t->name, index, p->leader_id, -1);
        }
        t->source_end[sample] = end;
    }
    bounds_request(ends);
}

static struct bound **ask_each_partition(struct bounds *b, const struct view_topic *t)
{
    struct bound **bound = TASK_NEW(b->task, struct bound *, t->partitions_n);
    for (int32_t i = 0; i < t->partitions_n; i++)
        bound[i] = bounds_add_local(b, t, i);
    return bound;
}

/* The newest record of a tiered topic might have to be downloaded, so it is not looked up. */
void census_ask_local_ends(struct census *c)
{
    c->local_ends = (struct bounds){.task = &c->task, .kind = BOUNDS_LOCAL_END};
    c->newest = (struct bounds){.task = &c->task, .kind = BOUNDS_LOCAL_NEWEST};
    for (struct census_topic *t = c->topics; t; t = t->next) {
        if (!t->view || !link_copies(t->view->link))
            continue;
        t->local_end = ask_each_partition(&c->local_ends, t->view);
        t->newest = t->view->tier ? NULL : ask_each_partition(&c->newest, t->view);
    }
    bounds_request(&c->local_ends);
    bounds_request(&c->newest);
}

static int64_t sampled_end(const struct census_topic *t, int sample, int32_t partition)
{
    struct bound *const *end = t->source_end[sample];
    return end && partition < t->source->partitions_n && end[partition] ? end[partition]->offset
                                                                        : -1;
}

int64_t census_offset_limit(const struct census_topic *t, int32_t partition)
{
    const struct topic_link *l = t->view->link;
    int64_t end = l->status.state == LINK_PROMOTED && !l->status.is_forced
                      ? link_partition(l, partition).end_offset
                      : sampled_end(t, 1, partition);
    return end < 0 ? INT64_MAX : end;
}

/* Why it is not known whether the source's topic has grown. A topic that the source no longer
 * lists receives no records. */
static struct mirror_problem growth_problem(const struct census *c, const struct census_topic *t)
{
    struct mirror_problem p = {0};
    bool is_promoted = t->view && t->view->link->status.state == LINK_PROMOTED;
    if (c->metadata->problem)
        return *c->metadata->problem;
    if (!t->source && !is_promoted)
        run_topic_problem(&p, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION, t->name);
    else if (t->source && t->source->error_code)
        run_topic_problem(&p, t->source->error_code, t->name);
    for (int32_t i = 0; !p.code && t->source && i < t->source->partitions_n; i++) {
        if (!t->source_end[0][i])
            run_topic_problem(&p, WIRE_E_LEADER_NOT_AVAILABLE, t->name);
        else if (!bound_has_failed(t->source_end[0][i], &p))
            (void)bound_has_failed(t->source_end[1][i], &p);
    }
    return p;
}

static void write_census_topic(const struct census *c, const struct census_topic *t,
                               struct json_writer *w)
{
    bool has_grown = false, is_behind = false;
    int64_t newest_ms = -1;
    for (int32_t i = 0; t->source && i < t->source->partitions_n; i++) {
        int64_t first = sampled_end(t, 0, i);
        int64_t local = !t->local_end               ? -1
                        : i < t->view->partitions_n ? t->local_end[i]->offset
                                                    : 0;
        has_grown |= first >= 0 && sampled_end(t, 1, i) > first;
        is_behind |= local >= 0 && local < first;
    }
    for (int32_t i = 0; t->newest && i < t->view->partitions_n; i++)
        newest_ms = max_i64(newest_ms, t->newest[i]->offset);
    int64_t age_ms = gateway_time_ms(c->task.gateway) - newest_ms;
    struct mirror_problem problem = growth_problem(c, t);
    json_begin_object(w);
    json_member_text(w, "name", t->name);
    json_member_bool(w, "grown", has_grown);
    json_member_bool(w, "behind", is_behind);
    if (newest_ms >= 0 && !is_behind && age_ms > -CENSUS_INTERVAL_MS)
        json_member_int(w, "newest_age_ms", max_i64(age_ms, 0));
    if (!has_grown)
        census_write_problem(w, &problem);
    json_end_object(w);
}

void census_write_topics(struct census *c, struct json_writer *w)
{
    bounds_read(&c->source_ends[0]);
    bounds_read(&c->source_ends[1]);
    bounds_read(&c->local_ends);
    bounds_read(&c->newest);
    json_name(w, "topics");
    json_begin_array(w);
    for (const struct census_topic *t = c->topics; t; t = t->next)
        write_census_topic(c, t, w);
    json_end_array(w);
}
