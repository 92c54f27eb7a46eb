#include "decide/record_counts.h"

#include "base/check.h"
#include "base/minmax.h"

#include <inttypes.h>

/* Indexes the report by topic and partition, since one request may look up thousands of topics.
 * Only the leader's report counts: a follower may be behind, or may have lost its disk. */
static void index_report(struct plan *p)
{
    for (size_t i = 0; i < p->report.partitions_n; i++) {
        const struct report_partition *x = &p->report.partition[i];
        const struct view_topic *t = x->leads ? view_topic_row(p->v, x->topic) : NULL;
        if (!t || x->partition < 0 || x->partition >= t->partitions_n)
            continue;

        const struct report_partition **reports = map_get(&p->records, t->name);
        if (!reports) {
            reports = arena_zalloc(&p->arena, (size_t)t->partitions_n, sizeof(void *));
            map_put(&p->records, t->name, reports);
        }
        reports[x->partition] = x;
    }
    p->records_known = true;
}

/* Records that are both on disk and in the object store count once. */
static void add_partition(struct record_count *count, const struct report_partition *x,
                          struct partition_tier tier)
{
    ASSERT(x->leads);
    if (!tier.version) {
        count->most_records += x->log_end_offset - x->log_start_offset;
        count->bytes += x->size_bytes;
        return;
    }
    count->most_records += tier.end - tier.start;
    count->bytes += tier.size_bytes;
    if (x->log_end_offset > tier.end) {
        count->most_records += x->log_end_offset - tier.end;
        count->bytes += x->unuploaded_bytes ? x->unuploaded_bytes : x->size_bytes;
    }
}

/* A leader also reports its empty partitions, so silence never means that there are no records. */
struct record_count plan_count_records(struct plan *p, const struct view_topic *t)
{
    if (!p->records_known)
        index_report(p);
    const struct report_partition *const *reports = map_get(&p->records, t->name);
    struct record_count count = {.uncounted = -1};
    for (int32_t i = 0; i < t->partitions_n; i++) {
        if (!reports || !reports[i])
            return (struct record_count){.uncounted = i, .most_records = -1, .bytes = -1};
        add_partition(&count, reports[i], view_tier(t, i));
    }
    return count;
}

bool plan_may_have_records(struct plan *p, const struct view_topic *t)
{
    struct record_count count = plan_count_records(p, t);
    return count.uncounted >= 0 || count.most_records > 0;
}

static const char *why_uncounted(struct plan *p, const struct view_topic *t, int32_t partition)
{
    ASSERT(partition >= 0 && partition < t->partitions_n);
    int32_t leader = t->partition[partition].leader;
    if (leader < 0)
        return arena_printf(&p->arena, "partition %d has no leader", partition);
    return arena_printf(&p->arena, "node %d has not reported partition %d", leader, partition);
}

const char *plan_describe_records(struct plan *p, const struct view_topic *t)
{
    struct record_count count = plan_count_records(p, t);
    struct slice name = view_topic_name(t);
    if (count.uncounted >= 0)
        return arena_printf(&p->arena, "%.*s is assumed to hold records, because %s",
                            SLICE_FMT(name), why_uncounted(p, t, count.uncounted));

    /* The report may have been made after the request. */
    int64_t age_ms = max_i64(p->r->now_ms - p->report.made_at_ms, 0);
    return arena_printf(&p->arena,
                        "%.*s holds up to %" PRId64 " record%s (%" PRId64
                        " bytes, as reported %" PRId64 " ms ago)",
                        SLICE_FMT(name), count.most_records, count.most_records == 1 ? "" : "s",
                        count.bytes, age_ms);
}
