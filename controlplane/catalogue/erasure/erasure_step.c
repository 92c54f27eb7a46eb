#include "catalogue/erasure/erasure_step.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/internal.h"
#include "catalogue/values.h"

#include <stdlib.h>

/* Keeps sums of offsets and counts far from an overflow. */
static const int64_t offset_max = INT64_MAX / 2, records_max = (int64_t)1 << 40;

size_t erasure_step_ranges(const struct erasure_step *s)
{
    size_t n = 0;
    for (size_t i = 0; i < s->topics_n; i++)
        for (size_t k = 0; k < s->topic[i].partitions_n; k++)
            n += s->topic[i].partition[k].range_n;
    return n;
}

int64_t erasure_topic_records(const struct erasure_topic *t)
{
    int64_t n = 0;
    for (size_t k = 0; k < t->partitions_n; k++)
        n = min_i64(n + t->partition[k].records, offset_max);
    return n;
}

static int compare_topic(const void *id, const void *topic)
{
    return memcmp(id, &((const struct erasure_topic *)topic)->id, sizeof(struct topic_id));
}

const struct erasure_topic *erasure_topic_by_id(const struct view_erasure *e,
                                                const struct topic_id *id)
{
    return e->topics_n ? bsearch(id, e->topic, e->topics_n, sizeof *e->topic, compare_topic) : NULL;
}

static int compare_partition(const void *number, const void *partition)
{
    int32_t x = *(const int32_t *)number;
    int32_t y = ((const struct erasure_partition *)partition)->partition;
    return (x > y) - (x < y);
}

const struct erasure_partition *erasure_partition_of(const struct erasure_topic *t,
                                                     int32_t partition)
{
    if (!t || t->partitions_n == 0)
        return NULL;
    return bsearch(&partition, t->partition, t->partitions_n, sizeof *t->partition,
                   compare_partition);
}

/* --- validation --- */

static bool is_text(struct slice s, size_t max_bytes)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] < ' ' || s.p[i] == 0x7f)
            return false;
    return s.n <= max_bytes && utf8_valid(s);
}

bool erasure_reference_is_valid(struct slice reference)
{
    return is_text(reference, ERASURE_REFERENCE_MAX_BYTES);
}

static const char *partition_problem(const struct erasure_partition *p)
{
    if (p->partition < 0 || p->partition >= CATALOGUE_TOPIC_PARTITIONS_MAX || p->end < 0 ||
        p->end > offset_max || p->records < 0 || p->records > records_max)
        return "a partition's number, end or count is out of range";
    if (p->start.term < 0 || p->start.leader_epoch < 0 || p->start.offset < 0 ||
        p->expired_below < 0)
        return "a partition's log start is out of range";
    for (size_t i = 0; i < p->range_n; i++) {
        const struct erased_range *r = &p->range[i];
        if (r->first < 0 || r->last < r->first || r->last > offset_max ||
            r->leader_epoch < ERASED_EPOCH_UNKNOWN || r->max_timestamp < r->min_timestamp ||
            (r->digest && r->first != r->last))
            return "a range has invalid offsets, timestamps or an invalid epoch";
    }
    return NULL;
}

const char *erasure_step_problem(const struct erasure_step *s)
{
    if (erasure_step_ranges(s) > ERASURE_SUMMARY_RANGES_MAX || s->gaps_n > ERASURE_STEP_GAPS_MAX ||
        s->topics_n > CATALOGUE_TOPICS_MAX)
        return "it has too many ranges, topics or parts that were not covered";
    for (size_t i = 0; i < s->topics_n; i++) {
        const struct erasure_topic *t = &s->topic[i];
        if (!is_text(t->name, TOPIC_NAME_MAX_BYTES) || !utf8_valid(t->subject) ||
            t->partitions_n > CATALOGUE_TOPIC_PARTITIONS_MAX)
            return "a topic has an invalid name or too many partitions";
        for (size_t k = 0; k < t->partitions_n; k++) {
            const char *problem = partition_problem(&t->partition[k]);
            if (problem)
                return problem;
        }
    }
    for (size_t i = 0; i < s->gaps_n; i++) {
        const struct erasure_gap *g = &s->gap[i];
        if (!is_text(g->topic, TOPIC_NAME_MAX_BYTES + 1) || g->partition < -1 || g->records < 0 ||
            !is_text(g->reason, ERASURE_REASON_MAX_BYTES))
            return "a part that was not covered is malformed";
    }
    return NULL;
}

void erasure_step_hash(const struct erasure_step *s, uint8_t out[ERASURE_HASH_BYTES])
{
    uint8_t digest[DIGEST_BYTES];
    struct bytes packed = {0};
    pack_erasure_step(&packed, s, VIEW_LEVEL_FOURTH);
    digest_of(bytes_slice(&packed), digest);
    memcpy(out, digest, ERASURE_HASH_BYTES);
    bytes_free(&packed);
}

/* --- ranges --- */

static int compare_ranges(const void *a, const void *b)
{
    const struct erased_range *x = a, *y = b;
    const int64_t left[] = {x->first, x->last, x->leader_epoch, x->min_timestamp, x->max_timestamp};
    const int64_t right[] = {y->first, y->last, y->leader_epoch, y->min_timestamp,
                             y->max_timestamp};
    for (size_t i = 0; i < sizeof left / sizeof *left; i++)
        if (left[i] != right[i])
            return left[i] < right[i] ? -1 : 1;
    return (x->digest > y->digest) - (x->digest < y->digest);
}

bool erased_ranges_equal(const struct erased_range *a, const struct erased_range *b)
{
    return compare_ranges(a, b) == 0;
}

bool erased_ranges_include(const struct erasure_partition *all,
                           const struct erasure_partition *some)
{
    for (size_t i = 0; i < some->range_n; i++)
        if (all->range_n == 0 ||
            !bsearch(&some->range[i], all->range, all->range_n, sizeof *all->range, compare_ranges))
            return false;
    return true;
}

void erased_ranges_sort(struct erased_range *range, size_t n)
{
    size_t sorted = 1;
    while (sorted < n && (range[sorted - 1].first < range[sorted].first ||
                          compare_ranges(&range[sorted - 1], &range[sorted]) <= 0))
        sorted++;
    if (sorted < n)
        qsort(range, n, sizeof *range, compare_ranges);
}

void erased_ranges_index(const struct erased_range *range, size_t n, int64_t *reach)
{
    for (size_t i = 0; i < n; i++)
        reach[i] = i > 0 ? max_i64(reach[i - 1], range[i].last) : range[i].last;
}

/* --- merging --- */

/* One partition of one step. */
struct mention {
    const struct erasure_topic *topic;
    const struct erasure_partition *partition;
    int64_t sequence;
};

static int compare_topics(const struct mention *x, const struct mention *y)
{
    return memcmp(&x->topic->id, &y->topic->id, sizeof x->topic->id);
}

static int compare_places(const struct mention *x, const struct mention *y)
{
    int order = compare_topics(x, y);
    return order ? order : x->partition->partition - y->partition->partition;
}

/* Later steps tend to have higher offsets, and then their ranges need no sorting. */
static int compare_mentions(const void *a, const void *b)
{
    const struct mention *x = a, *y = b;
    int order = compare_places(x, y);
    return order ? order : (x->sequence > y->sequence) - (x->sequence < y->sequence);
}

static struct erasure_partition merge_partition(const struct mention *m, size_t n, struct arena *a)
{
    struct erasure_partition p = {.partition = m->partition->partition,
                                  .end = m->partition->end,
                                  .first_start = m->partition->start};
    size_t total = 0;
    for (size_t i = 0; i < n; i++)
        total += m[i].partition->range_n;
    struct erased_range *range = total ? arena_alloc(a, total * sizeof *range) : NULL;
    for (size_t i = 0; i < n; i++) {
        const struct erasure_partition *from = m[i].partition;
        p.start = erasure_start_later(p.start, from->start);
        if (from->start.term != p.first_start.term
                ? from->start.term < p.first_start.term
                : from->start.leader_epoch < p.first_start.leader_epoch)
            p.first_start = from->start;
        p.end = min_i64(p.end, from->end);
        p.expired_below = max_i64(p.expired_below, from->expired_below);
        p.records = min_i64(p.records + from->records, records_max);
        p.sequence = max_i64(p.sequence, m[i].sequence);
        for (size_t k = 0; range && k < from->range_n; k++) {
            range[p.range_n] = from->range[k];
            range[p.range_n++].sequence = m[i].sequence;
        }
    }
    erased_ranges_sort(range, total);
    p.range = range;
    return p;
}

static struct erasure_topic merge_topic(const struct mention *m, size_t n, struct arena *a)
{
    struct erasure_topic t = *m->topic;
    struct erasure_partition *partition = arena_zalloc(a, n, sizeof *partition);
    t.name = arena_copy(a, t.name);
    t.subject = arena_copy(a, t.subject);
    t.partition = partition;
    t.partitions_n = 0;
    for (size_t from = 0, to; from < n; from = to) {
        to = from + 1;
        while (to < n && compare_places(&m[from], &m[to]) == 0)
            to++;
        partition[t.partitions_n++] = merge_partition(m + from, to - from, a);
    }
    return t;
}

static void merge_gaps(struct erasure_step *all, const struct erasure_step *step, size_t n,
                       struct arena *a)
{
    size_t total = 0;
    for (size_t i = 0; i < n; i++)
        total += step[i].gaps_n;
    struct erasure_gap *gap = total ? arena_zalloc(a, total, sizeof *gap) : NULL;
    all->gap = gap;
    for (size_t i = 0; gap && i < n; i++)
        for (size_t k = 0; k < step[i].gaps_n; k++) {
            struct erasure_gap g = step[i].gap[k];
            g.topic = arena_copy(a, g.topic);
            g.reason = arena_copy(a, g.reason);
            gap[all->gaps_n++] = g;
        }
}

struct erasure_step erasure_steps_merge(const struct erasure_step *step, size_t n, struct arena *a)
{
    struct erasure_step all = {0};
    struct mention *m = NULL;
    size_t mentions = 0, cap = 0, topics = 0;
    for (const struct erasure_step *s = step; s < step + n; s++) {
        all.time_ms = max_i64(all.time_ms, s->time_ms);
        all.sequence = max_i64(all.sequence, s->sequence);
        topics += s->topics_n;
        for (size_t i = 0; i < s->topics_n; i++)
            for (size_t k = 0; k < s->topic[i].partitions_n; k++) {
                MEM_ROOM(m, mentions, cap, 16);
                m[mentions++] =
                    (struct mention){&s->topic[i], &s->topic[i].partition[k], s->sequence};
            }
    }
    if (mentions)
        qsort(m, mentions, sizeof *m, compare_mentions);
    struct erasure_topic *topic = arena_zalloc(a, topics + 1, sizeof *topic);
    all.topic = topic;
    for (size_t from = 0, to; from < mentions; from = to) {
        to = from + 1;
        while (to < mentions && compare_topics(&m[from], &m[to]) == 0)
            to++;
        topic[all.topics_n++] = merge_topic(m + from, to - from, a);
    }
    merge_gaps(&all, step, n, a);
    mem_free(m);
    return all;
}

void erasure_take_steps(struct view_erasure *e, const struct erasure_step *merged, size_t steps)
{
    e->sequence = merged->sequence;
    e->updated_ms = merged->time_ms;
    e->steps = (int64_t)steps;
    e->topic = merged->topic;
    e->topics_n = merged->topics_n;
    e->gap = merged->gap;
    e->gaps_n = merged->gaps_n;
    e->records = 0;
    for (size_t i = 0; i < merged->topics_n; i++)
        e->records = min_i64(e->records + erasure_topic_records(&merged->topic[i]), offset_max);
}
