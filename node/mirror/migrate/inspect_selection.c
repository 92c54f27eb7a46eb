/* Checks what `exclude` and `start` leave out. */
#include "mirror/migrate/inspection.h"

#include "base/minmax.h"
#include "mirror/bounds.h"
#include "mirror/groups.h"

void inspect_excluded(struct inspection *x, const struct wire_metadata_response *metadata)
{
    const struct name_list *patterns = &x->link->exclude;
    for (size_t p = 0; p < patterns->n; p++) {
        int32_t i = 0;
        while (i < metadata->topics_n &&
               !access_pattern_fits(patterns->item[p], metadata->topics[i].name))
            i++;
        if (i == metadata->topics_n)
            FINDINGS_WARN(&x->findings, "link.no-match",
                          "exclude: %.*s matches no topic that the link's user may describe",
                          SLICE_FMT(patterns->item[p]));
    }
}

/* ---- start ---- */

/* A topic whose copy would begin at the time. */
struct timed_topic {
    int32_t partitions_n;
    struct timed_partition {
        const struct bound *start, *end, *time; /* NULL: the source has not listed it */
    } * partition;
};

struct start_check {
    struct bounds starts, ends, times;
    struct inspection_replies offsets;
    struct timed_topic *topic; /* for each topic of the metadata */
    task_step *done;
};

static bool is_compacted(const struct inspection *x,
                         const struct wire_describe_configs_response_result *r)
{
    const struct view_topic *local = view_topic_by_name(x->view, r->resource_name);
    if (local && local->contract)
        return local->cleanup != CLEANUP_DELETE;
    for (int32_t i = 0; i < r->configs_n; i++) {
        struct slice value = r->configs[i].value;
        if (slice_eq_str(r->configs[i].name, "cleanup.policy"))
            return value.n > 0 && memmem(value.p, value.n, "compact", strlen("compact"));
    }
    return false;
}

/* Puts the selected topics that `start` would apply to into the map. */
static void find_timed(struct inspection *x, struct map *timed)
{
    for (size_t i = 0; i < x->settings.n; i++) {
        const struct wire_describe_configs_response *r = x->settings.item[i].reply->response;
        for (int32_t k = 0; r && k < r->results_n; k++) {
            struct slice name = r->results[k].resource_name;
            const struct view_topic *local = view_topic_by_name(x->view, name);
            if (r->results[k].error_code || (local && local->link))
                continue;
            if (is_compacted(x, &r->results[k]))
                FINDINGS_WARN(&x->findings, "link.start-ignored",
                              "%.*s is compacted, so it is copied whole in spite of start",
                              SLICE_FMT(name));
            else
                map_put(timed, name, x);
        }
    }
}

static void ask_bounds(struct inspection *x, const struct wire_metadata_response_topic *m,
                       struct timed_topic *t)
{
    struct start_check *c = x->start;
    t->partitions_n = m->partitions_n;
    t->partition = TASK_NEW(&x->task, struct timed_partition, m->partitions_n);
    for (int32_t i = 0; i < m->partitions_n; i++) {
        const struct wire_metadata_response_partition *p = &m->partitions[i];
        int32_t index = p->partition_index;
        if (index >= 0 && index < t->partitions_n && !t->partition[index].start)
            t->partition[index] = (struct timed_partition){
                bounds_add(&c->starts, m->name, index, p->leader_id, p->leader_epoch),
                bounds_add(&c->ends, m->name, index, p->leader_id, p->leader_epoch),
                bounds_add(&c->times, m->name, index, p->leader_id, p->leader_epoch)};
    }
}

/* -1: unknown. */
static int64_t count_skipped(const struct timed_partition *p, int64_t position)
{
    if (!p->start || p->start->offset < 0 || p->end->offset < 0 || p->time->offset < 0)
        return -1;
    int64_t first = min_i64(p->time->offset, p->end->offset);
    return max_i64(first - max_i64(position, p->start->offset), 0);
}

static void check_reader(struct inspection *x, struct slice group, const struct timed_topic *t,
                         const struct wire_offset_fetch_response_topic *found)
{
    int64_t skipped = 0;
    for (int32_t i = 0; i < found->partitions_n; i++) {
        const struct wire_offset_fetch_response_partition *p = &found->partitions[i];
        if (p->committed_offset < 0 || p->partition_index < 0 ||
            p->partition_index >= t->partitions_n)
            continue;
        int64_t n = count_skipped(&t->partition[p->partition_index], p->committed_offset);
        if (n < 0)
            FINDINGS_WARN(&x->findings, "link.unchecked",
                          "the source did not say where start lies in the topic %.*s",
                          SLICE_FMT(found->name));
        skipped += min_i64(max_i64(n, 0), INT64_MAX - skipped);
    }
    if (skipped > 0)
        FINDINGS_WARN(
            &x->findings, "link.start-skips",
            "the group %.*s has yet to read %lld offset%s of %.*s from before the "
            "Link's field \"start\"; let it catch up at the source before you move it, or "
            "choose an earlier start",
            SLICE_FMT(group), (long long)skipped, skipped == 1 ? "" : "s", SLICE_FMT(found->name));
}

static void read_start(void *owner)
{
    struct inspection *x = owner;
    struct start_check *c = x->start;
    const struct wire_metadata_response *m = x->metadata->response;
    struct map by_name = {0};
    bounds_read(&c->starts);
    bounds_read(&c->ends);
    bounds_read(&c->times);
    for (int32_t i = 0; i < m->topics_n; i++)
        map_put(&by_name, m->topics[i].name, &c->topic[i]);
    for (size_t i = 0; i < c->offsets.n; i++) {
        const struct wire_offset_fetch_response *r =
            inspection_response(x, c->offsets.item[i].reply);
        if (r)
            inspection_add_error(x, r->error_code, "Describe", "group", c->offsets.item[i].name);
        for (int32_t k = 0; r && k < r->topics_n; k++) {
            const struct timed_topic *t = map_get(&by_name, r->topics[k].name);
            if (t)
                check_reader(x, c->offsets.item[i].name, t, &r->topics[k]);
        }
    }
    map_free(&by_name);
    c->done(x);
}

void inspect_start_time(struct inspection *x, task_step *done)
{
    if (x->link->start_ms == 0 || x->settings.n == 0) {
        done(x);
        return;
    }
    const struct wire_metadata_response *m = x->metadata->response;
    struct task *t = &x->task;
    struct map timed = {0};
    struct start_check *c = x->start = TASK_NEW(t, struct start_check, 1);
    *c = (struct start_check){
        .starts = {.task = t, .kind = BOUNDS_SOURCE_START},
        .ends = {.task = t, .kind = BOUNDS_SOURCE_END},
        .times = {.task = t, .kind = BOUNDS_SOURCE_TIME, .time_ms = x->link->start_ms},
        .offsets.item = TASK_NEW(t, struct inspection_reply, x->coordinators.n),
        .topic = TASK_NEW(t, struct timed_topic, m->topics_n),
        .done = done};
    find_timed(x, &timed);
    for (int32_t i = 0; i < m->topics_n; i++)
        if (map_remove(&timed, m->topics[i].name))
            ask_bounds(x, &m->topics[i], &c->topic[i]);
    map_free(&timed);
    for (size_t i = 0; c->starts.n > 0 && i < x->coordinators.n; i++) {
        const struct inspection_reply *group = &x->coordinators.item[i];
        const struct wire_find_coordinator_response *r = group->reply->response;
        if (r && r->error_code == 0)
            c->offsets.item[c->offsets.n++] = (struct inspection_reply){
                group->name, task_ask_source(t, r->node_id, WIRE_OFFSET_FETCH,
                                             mirror_offsets_request(t, group->name))};
    }
    bounds_request(&c->starts);
    bounds_request(&c->ends);
    bounds_request(&c->times);
    task_then(t, read_start);
}
