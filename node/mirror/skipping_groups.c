#include "mirror/skipping_groups.h"

#include "base/minmax.h"

enum { GROUP_NAME_SHOWN_BYTES = 120 }; /* leaves room for the remedy in a problem's detail */

/* A committed offset below the one at which the copy began. */
struct early_offset {
    struct slice group;
    int64_t offset, first_copied;
    const struct bound *source_start;
    struct early_offset *next;
};

void skipping_groups_begin(struct skipping_groups *s, struct job *job)
{
    *s = (struct skipping_groups){
        .job = job, .source_starts = {.task = &job->task, .kind = BOUNDS_SOURCE_START}};
    map_init(&s->by_topic, gateway_seed(job->run->gateway));
}

static int32_t source_leader(const struct wire_metadata_response_topic *source, int32_t partition)
{
    for (int32_t i = 0; i < source->partitions_n; i++)
        if (source->partitions[i].partition_index == partition)
            return source->partitions[i].leader_id;
    return -1;
}

void skipping_groups_add_offset(struct skipping_groups *s, struct slice group,
                                const struct view_topic *t,
                                const struct wire_metadata_response_topic *source,
                                int32_t partition, int64_t offset)
{
    int64_t first_copied = link_partition(t->link, partition).first_offset;
    if (offset >= first_copied || t->link->status.state == LINK_PROMOTED)
        return;
    struct bound **starts = map_get(&s->by_topic, t->name);
    if (!starts) {
        starts = TASK_NEW(&s->job->task, struct bound *, t->partitions_n);
        map_put(&s->by_topic, t->name, (void *)starts);
    }
    if (!starts[partition])
        starts[partition] =
            bounds_add(&s->source_starts, t->name, partition, source_leader(source, partition), -1);
    struct early_offset *added = TASK_NEW(&s->job->task, struct early_offset, 1);
    *added = (struct early_offset){group, offset, first_copied, starts[partition], s->offsets};
    s->offsets = added;
}

void skipping_groups_note(struct skipping_groups *s)
{
    bounds_read(&s->source_starts);
    for (const struct early_offset *e = s->offsets; e; e = e->next) {
        const struct bound *start = e->source_start;
        if (start->offset >= e->first_copied) /* the source has deleted these records too */
            continue;
        struct mirror_problem *waiting = &job_note(s->job, start->topic)->waiting;
        if (bound_has_failed(start, waiting))
            continue;
        mirror_problem_set(waiting, "link.start-skips",
                           "the group %.*s would skip the offsets %lld to %lld of partition %d, "
                           "which are from before start; let it catch up at the source, or reset "
                           "it there",
                           (int)min_i64((int64_t)e->group.n, GROUP_NAME_SHOWN_BYTES),
                           (const char *)e->group.p, (long long)max_i64(e->offset, start->offset),
                           (long long)e->first_copied - 1, start->partition);
    }
}

void skipping_groups_free(struct skipping_groups *s)
{
    map_free(&s->by_topic);
}
