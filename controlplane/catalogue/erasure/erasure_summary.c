#include "catalogue/erasure/erasure_summary.h"

#include "base/minmax.h"
#include "catalogue/erasure/erasure_receipts.h"
#include "catalogue/history/partition_history.h"

bool erasures_can_be_summarized_together(const struct view_erasure *a, const struct view_erasure *b)
{
    if (!a->has_digest || !b->has_digest)
        return a->has_digest == b->has_digest;
    if (a->all_topics != b->all_topics || a->topics_n != b->topics_n ||
        memcmp(a->salt, b->salt, sizeof a->salt) != 0 || !slice_eq(a->kind, b->kind) ||
        !slice_eq(a->spared, b->spared))
        return false;
    for (size_t i = 0; i < a->topics_n; i++)
        if (memcmp(&a->topic[i].id, &b->topic[i].id, sizeof a->topic[i].id) != 0 ||
            !slice_eq(a->topic[i].subject, b->topic[i].subject))
            return false;
    return true;
}

/* --- expired ranges --- */

/* The topic, if all its ranges are of records that name the person, so that a backup finds them by
 * the digest. A link may copy records again that have expired here. */
static const struct view_topic *topic_found_by_digest(const struct view *v, bool has_digest,
                                                      const struct erasure_topic *topic)
{
    const struct view_topic *t =
        has_digest && topic->subject.n > 0 ? view_topic_by_id(v, &topic->id) : NULL;
    return t && !t->deleted && !t->compaction.on && !view_is_derived(t) &&
                   !view_is_object_store(t) && !t->link
               ? t
               : NULL;
}

/* The log start that the newest erasure has seen, or zero if it may have gone back since. */
static struct erasure_start certain_start(const struct view *v, const struct view_topic *t,
                                          int32_t partition)
{
    const struct partition_erasures *e = t ? view_erased(t, partition) : NULL;
    return e && partition < t->partitions_n && e->start.term == v->site.status.term &&
                   !history_changed_since(view_history(t, partition), e->start.leader_epoch)
               ? e->start
               : (struct erasure_start){0};
}

/* One leader has written all records from `a` to `b`, and all of them have expired. */
static bool can_be_joined(const struct erased_range *a, const struct erased_range *b,
                          struct erasure_start start)
{
    return a->leader_epoch == b->leader_epoch && a->history == b->history &&
           a->leader_epoch != ERASED_EPOCH_UNKNOWN && a->leader_epoch <= start.leader_epoch &&
           a->last < start.offset && b->last < start.offset;
}

size_t erasure_expired_ranges(const struct view *v, const struct view_erasure *e)
{
    size_t n = 0;
    for (size_t i = 0; i < e->topics_n; i++) {
        const struct view_topic *t = topic_found_by_digest(v, e->has_digest, &e->topic[i]);
        for (size_t k = 0; t && k < e->topic[i].partitions_n; k++) {
            const struct erasure_partition *p = &e->topic[i].partition[k];
            const struct erasure_start start = certain_start(v, t, p->partition);
            for (size_t r = 1; r < p->range_n && p->range[r].first < start.offset; r++)
                n += can_be_joined(&p->range[r - 1], &p->range[r], start);
        }
    }
    return n;
}

static void join_expired(struct erasure_partition *p, struct erasure_start start)
{
    struct erased_range *range = (struct erased_range *)p->range;
    size_t n = p->range_n > 0 ? 1 : 0;
    for (size_t i = 1; i < p->range_n; i++) {
        struct erased_range *cover = &range[n - 1];
        if (!can_be_joined(cover, &range[i], start)) {
            range[n++] = range[i];
            continue;
        }
        cover->last = max_i64(cover->last, range[i].last);
        cover->min_timestamp = min_i64(cover->min_timestamp, range[i].min_timestamp);
        cover->max_timestamp = max_i64(cover->max_timestamp, range[i].max_timestamp);
        cover->salt = cover->digest = 0;
        p->expired_below = max_i64(p->expired_below, cover->last + 1);
    }
    p->range_n = n;
    erased_ranges_sort(range, n);
}

/* --- the step --- */

static void raise_ends(const struct view_erasure *summary, const struct view_erasure *e)
{
    for (size_t i = 0; i < e->topics_n; i++) {
        const struct erasure_topic *t = erasure_topic_by_id(summary, &e->topic[i].id);
        for (size_t k = 0; k < e->topic[i].partitions_n; k++) {
            const struct erasure_partition *from = &e->topic[i].partition[k];
            struct erasure_partition *to =
                (struct erasure_partition *)erasure_partition_of(t, from->partition);
            to->end = max_i64(to->end, from->end);
        }
    }
}

static struct erasure_step summary_step(const struct view *v, const struct view_erasure *const *e,
                                        size_t n, struct arena *a)
{
    struct erasure_step *step = arena_zalloc(a, n, sizeof *step);
    for (size_t i = 0; i < n; i++)
        step[i] = (struct erasure_step){.time_ms = e[i]->created_ms,
                                        .sequence = e[i]->sequence,
                                        .topic = e[i]->topic,
                                        .topics_n = e[i]->topics_n};
    struct erasure_step all = erasure_steps_merge(step, n, a);
    const struct view_erasure merged = {.topic = all.topic, .topics_n = all.topics_n};
    for (size_t i = 0; i < n; i++)
        raise_ends(&merged, e[i]);
    for (size_t i = 0; i < all.topics_n; i++) {
        const struct view_topic *t = topic_found_by_digest(v, e[0]->has_digest, &all.topic[i]);
        for (size_t k = 0; t && k < all.topic[i].partitions_n; k++) {
            struct erasure_partition *p = (struct erasure_partition *)&all.topic[i].partition[k];
            join_expired(p, certain_start(v, t, p->partition));
        }
    }
    return all;
}

/* --- the head --- */

static struct slice keep_bytes(struct bytes *b, struct arena *a)
{
    struct slice copy = b->n > 0 ? arena_copy(a, bytes_slice(b)) : SLICE_NULL;
    bytes_free(b);
    return copy;
}

static void add_members(struct view_erasure *to, const struct view_erasure *const *e, size_t n,
                        struct arena *a)
{
    struct bytes keys = {0}, index = {0}, digests = {0};
    int64_t previous_id = 0;
    for (size_t i = 0; i < n; i++) {
        for (struct erasure_member m = {0}; erasure_next_member(e[i], &m); previous_id = m.id) {
            bytes_add(&keys, m.key, ERASURE_KEY_BYTES);
            erasure_index_add(&index, previous_id, m.id, m.digests_n);
            if (!erasure_is_summary(e[i]))
                erasure_key_extend(to->key, m.key);
        }
        for (size_t k = i == 0 ? 1 : 0; k < erasure_digests_n(e[i]); k++)
            bytes_add(&digests, erasure_digest_at(e[i], k), sizeof to->digest);
        to->id = min_i64(to->id, e[i]->id);
        to->members.last_id = max_i64(to->members.last_id, erasure_last_id(e[i]));
        to->members.first_created_ms = min_i64(to->members.first_created_ms, e[i]->created_ms);
        to->created_ms = max_i64(to->created_ms, e[i]->created_ms);
        to->done_ms = max_i64(to->done_ms, e[i]->done_ms);
    }
    to->members.keys = keep_bytes(&keys, a);
    to->members.index = keep_bytes(&index, a);
    to->more_digests = keep_bytes(&digests, a);
    to->members.receipts = erasure_receipts_write(e, n, a);
}

struct erasure_summary erasures_summarize(const struct view *v, const struct view_erasure *const *e,
                                          size_t n, struct arena *a)
{
    const struct view_erasure *first = e[0];
    struct erasure_summary s = {.e = {.id = first->id,
                                      .created_ms = first->created_ms,
                                      .has_digest = first->has_digest,
                                      .all_topics = first->all_topics,
                                      .kind = first->kind,
                                      .spared = first->spared,
                                      .members.first_created_ms = first->created_ms},
                                .step = summary_step(v, e, n, a)};
    struct view_erasure *to = &s.e;
    memcpy(to->salt, first->salt, sizeof to->salt);
    memcpy(to->digest, first->digest, sizeof to->digest);
    if (erasure_is_summary(first)) {
        memcpy(to->key, first->key, sizeof to->key);
        to->members.first_created_ms = first->members.first_created_ms;
    }
    add_members(to, e, n, a);
    return s;
}
