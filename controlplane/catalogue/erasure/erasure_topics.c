#include "catalogue/erasure/erasure_topics.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_view.h"

#include <stdlib.h>

/* Most steps add no range to most of their partitions, and then share the arrays. */
struct merged_partition {
    struct partition_erasures v; /* first */
    _Atomic uint32_t refs;
    const struct partition_erasures *owner; /* a reference; NULL: it owns the arrays itself */
};

struct merged_topic {
    struct topic_id id; /* first */
    struct topic_erasures v;
    _Atomic uint32_t refs;
    const struct partition_erasures *partition[]; /* references */
};

static const struct partition_erasures *partition_ref(const struct partition_erasures *v)
{
    if (v)
        atomic_fetch_add_explicit(&((struct merged_partition *)v)->refs, 1, memory_order_relaxed);
    return v;
}

static void partition_unref(const struct partition_erasures *v)
{
    struct merged_partition *p = (struct merged_partition *)v;
    while (p && atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) == 1) {
        struct merged_partition *owner = (struct merged_partition *)p->owner;
        if (!owner) {
            mem_free((void *)p->v.range);
            mem_free((void *)p->v.reach);
        }
        mem_free(p);
        p = owner;
    }
}

static void topic_take(const void *item)
{
    atomic_fetch_add_explicit(&((struct merged_topic *)item)->refs, 1, memory_order_relaxed);
}

static void topic_drop(const void *item)
{
    struct merged_topic *t = (struct merged_topic *)item;
    if (atomic_fetch_sub_explicit(&t->refs, 1, memory_order_acq_rel) != 1)
        return;
    for (int32_t i = 0; i < t->v.partitions_n; i++)
        partition_unref(t->partition[i]);
    mem_free(t);
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct topic_id));
}

static const struct sorted_kind kind = {compare_ids, topic_take, topic_drop};

/* A partition of an erasure that has come, or gone. */
struct addition {
    struct topic_id id;
    const struct erasure_partition *partition;
    bool is_removed;
};

static int compare_additions(const void *a, const void *b)
{
    const struct addition *x = a, *y = b;
    int order = compare_ids(&x->id, &y->id);
    return order ? order : x->partition->partition - y->partition->partition;
}

/* Sets the arrays of `to`. `fresh` is sorted, and `old` may be NULL. */
static void merge_ranges(struct partition_erasures *to, const struct partition_erasures *old,
                         const struct erased_range *fresh, size_t added)
{
    size_t kept = old ? old->range_n : 0, copied = 0;
    struct erased_range *range = mem_alloc((kept + added + 1) * sizeof *range);
    int64_t *reach = mem_alloc((kept + added + 1) * sizeof *reach);
    for (size_t k = 0; k <= added; k++) {
        size_t end = k < added ? copied : kept;
        while (end < kept && old->range[end].first <= fresh[k].first)
            end++;
        if (end > copied)
            memcpy(range + copied + k, old->range + copied, (end - copied) * sizeof *range);
        copied = end;
        if (k < added)
            range[copied + k] = fresh[k];
    }
    erased_ranges_index(range, kept + added, reach);
    *to = (struct partition_erasures){to->sequence, range, kept + added, reach, to->start};
}

static void mark_removed(const struct partition_erasures *old, const struct erased_range *r,
                         bool *is_removed)
{
    size_t low = 0, high = old->range_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (old->range[middle].first < r->first)
            low = middle + 1;
        else
            high = middle;
    }
    for (size_t i = low; i < old->range_n && old->range[i].first == r->first; i++)
        if (!is_removed[i] && old->range[i].sequence == r->sequence &&
            erased_ranges_equal(&old->range[i], r)) {
            is_removed[i] = true;
            return;
        }
}

/* The ranges of `old` without those of the erasures that are gone. The caller frees the array. */
static struct partition_erasures without_removed(const struct partition_erasures *old,
                                                 const struct addition *add, size_t n)
{
    struct erased_range *range = mem_alloc((old->range_n + 1) * sizeof *range);
    bool *is_removed = mem_zalloc(old->range_n + 1, sizeof *is_removed);
    struct partition_erasures kept = {.range = range};
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; add[i].is_removed && k < add[i].partition->range_n; k++)
            mark_removed(old, &add[i].partition->range[k], is_removed);
    for (size_t i = 0; i < old->range_n; i++)
        if (!is_removed[i])
            range[kept.range_n++] = old->range[i];
    mem_free(is_removed);
    return kept;
}

/* The sequence and the start never go back, because a summary has those of the erasures that go. */
static const struct partition_erasures *merge_partition(const struct partition_erasures *old,
                                                        const struct addition *add, size_t n)
{
    struct merged_partition *p = MEM_NEW(struct merged_partition);
    size_t added = 0, most = 0;
    atomic_init(&p->refs, 1);
    if (old)
        p->v = *old;
    for (size_t i = 0; i < n; i++)
        most += add[i].partition->range_n;
    struct erased_range *fresh = mem_alloc((most + 1) * sizeof *fresh);
    for (size_t i = 0; i < n; i++) {
        const struct erasure_partition *from = add[i].partition;
        p->v.sequence = max_i64(p->v.sequence, from->sequence);
        p->v.start = erasure_start_later(p->v.start, from->start);
        for (size_t k = 0; !add[i].is_removed && k < from->range_n; k++)
            fresh[added++] = from->range[k];
    }
    erased_ranges_sort(fresh, added);
    if (old && most == 0) {
        const struct partition_erasures *owner = ((const struct merged_partition *)old)->owner;
        p->owner = partition_ref(owner ? owner : old);
    } else if (old && added < most) {
        const struct partition_erasures kept = without_removed(old, add, n);
        merge_ranges(&p->v, &kept, fresh, added);
        mem_free((void *)kept.range);
    } else {
        merge_ranges(&p->v, old, fresh, added);
    }
    mem_free(fresh);
    return &p->v;
}

static struct merged_topic *merge_topic(const struct merged_topic *old, const struct addition *add,
                                        size_t n)
{
    int32_t had = old ? old->v.partitions_n : 0;
    int32_t partitions = (int32_t)max_i64(had, add[n - 1].partition->partition + 1);
    struct merged_topic *t = mem_zalloc(1, sizeof *t + (size_t)partitions * sizeof(void *));
    size_t to = 0;
    t->id = add->id;
    t->v = (struct topic_erasures){t->partition, partitions};
    atomic_init(&t->refs, 1);
    for (int32_t i = 0; i < partitions; i++) {
        const struct partition_erasures *was = i < had ? old->partition[i] : NULL;
        size_t from = to;
        while (to < n && add[to].partition->partition == i)
            to++;
        t->partition[i] =
            to > from ? merge_partition(was, add + from, to - from) : partition_ref(was);
    }
    return t;
}

struct additions {
    struct addition *item;
    size_t n, cap;
};

/* Lists the partitions of `e` that `other`, its earlier or later form, does not have alike. */
static void list_differences(struct additions *all, const struct view_erasure *e,
                             const struct view_erasure *other, bool is_removed)
{
    if (!e || (other && e->topic == other->topic))
        return;
    for (const struct erasure_topic *t = e->topic; t != NULL && t < e->topic + e->topics_n; t++) {
        const struct erasure_topic *same = other ? erasure_topic_by_id(other, &t->id) : NULL;
        for (size_t k = 0; k < t->partitions_n; k++) {
            const struct erasure_partition *p = &t->partition[k];
            const struct erasure_partition *q = erasure_partition_of(same, p->partition);
            if ((q && q->sequence == p->sequence && q->range_n == p->range_n &&
                 !erasure_is_summary(e)) ||
                (is_removed && p->range_n == 0))
                continue;
            MEM_ROOM(all->item, all->n, all->cap, 16);
            all->item[all->n++] = (struct addition){t->id, p, is_removed};
        }
    }
}

struct sorted erased_topics_change(const struct sorted *from, const struct sorted_change *change,
                                   size_t n)
{
    struct additions all = {0};
    for (size_t i = 0; i < n; i++) {
        list_differences(&all, change[i].old, change[i].now, true);
        list_differences(&all, change[i].now, change[i].old, false);
    }
    struct addition *add = all.item;
    size_t adds = all.n, topics = 0;
    if (adds)
        qsort(add, adds, sizeof *add, compare_additions);
    struct sorted_change *list = mem_zalloc(adds + 1, sizeof *list);
    for (size_t first = 0, end; first < adds; first = end) {
        const struct merged_topic *old = sorted_get(from, compare_ids, &add[first].id);
        end = first + 1;
        while (end < adds && compare_ids(&add[first].id, &add[end].id) == 0)
            end++;
        list[topics++] = (struct sorted_change){old, merge_topic(old, add + first, end - first)};
    }
    struct sorted result = sorted_change(from, list, topics, &kind);
    mem_free(list);
    mem_free(add);
    return result;
}

void erased_topics_free(struct sorted *s)
{
    sorted_free(s, &kind);
}

const struct topic_erasures *erased_topic(const struct part_erasures *p, const struct topic_id *id)
{
    const struct merged_topic *t = p ? sorted_get(&p->by_topic, compare_ids, id) : NULL;
    return t ? &t->v : NULL;
}

bool erased_topics_next(struct sorted_diff *d, struct topic_id *id)
{
    const void *old, *now;
    while (sorted_diff_next(d, compare_ids, &old, &now))
        if (now) {
            *id = ((const struct merged_topic *)now)->id;
            return true;
        }
    return false;
}
