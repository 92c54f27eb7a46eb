#include "catalogue/erasure/search_digests.h"

#include "base/mem.h"
#include "catalogue/erasure/erased_identity.h"

#include <stdlib.h>

static void append(struct search_digests *d, struct search_digest item)
{
    MEM_ROOM(d->item, d->n, d->cap, 4);
    d->item[d->n++] = item;
}

void search_digests_add(struct search_digests *d, const struct view_topic *t,
                        const struct record_identity *r)
{
    if (d->n < SEARCH_DIGESTS_MAX)
        append(d, (struct search_digest){r->offset, r->timestamp, r->leader_epoch,
                                         erased_digest(history_topic_id(&t->id), r)});
}

static int compare_digests(const void *left, const void *right)
{
    const struct search_digest *a = left, *b = right;
    if (a->leader_epoch != b->leader_epoch)
        return a->leader_epoch < b->leader_epoch ? -1 : 1;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

static void sort_digests(struct search_digests *d)
{
    size_t kept = 1;
    if (d->n < 2)
        return;
    qsort(d->item, d->n, sizeof *d->item, compare_digests);
    for (size_t i = 1; i < d->n; i++)
        if (compare_digests(&d->item[kept - 1], &d->item[i]) != 0)
            d->item[kept++] = d->item[i];
    d->n = kept;
}

void search_digests_unite(struct search_digests *to, const struct search_digests *from)
{
    for (size_t i = 0; i < from->n; i++)
        append(to, from->item[i]);
    sort_digests(to);
}

/* The digests of all offsets of the range, of which there are *n. NULL: one is missing. */
static const struct search_digest *digests_of(const struct search_digests *d,
                                              const struct erased_range *range, size_t *n)
{
    struct search_digest key = {.offset = range->first, .leader_epoch = range->leader_epoch};
    const struct search_digest *first =
        d->n > 0 ? bsearch(&key, d->item, d->n, sizeof key, compare_digests) : NULL;
    uint64_t more = (uint64_t)range->last - (uint64_t)range->first;
    if (!first || more >= (size_t)(d->item + d->n - first))
        return NULL;
    key.offset = range->last;
    *n = (size_t)more + 1;
    return compare_digests(&first[more], &key) == 0 ? first : NULL;
}

void search_digests_limit(struct search_digests *d, const struct erased_range *range, size_t n,
                          size_t *room)
{
    struct search_digests kept = {0};
    sort_digests(d);
    for (size_t i = 0, records; i < n && d->n > 0; i++) {
        const struct search_digest *of = digests_of(d, &range[i], &records);
        if (!of || records > *room)
            continue;
        *room -= records;
        for (size_t k = 0; k < records; k++)
            append(&kept, of[k]);
    }
    search_digests_free(d);
    sort_digests(&kept);
    *d = kept;
}

void search_digests_free(struct search_digests *d)
{
    mem_free(d->item);
    *d = (struct search_digests){0};
}

void search_digests_apply(const struct search_digests *d, const struct topic_id *topic,
                          struct erasure_partition *p, size_t *room, struct arena *a)
{
    size_t n = 0, most = p->range_n + d->n;
    uint64_t salt = history_topic_id(topic);
    if (d->n == 0)
        return;
    struct erased_range *range = arena_zalloc(a, most, sizeof *range);
    for (size_t i = 0, records; i < p->range_n; i++) {
        const struct search_digest *of = digests_of(d, &p->range[i], &records);
        if (!of || records - 1 > *room || n + records + (p->range_n - i - 1) > most) {
            range[n++] = p->range[i];
            continue;
        }
        *room -= records - 1;
        for (size_t k = 0; k < records; k++)
            range[n++] = (struct erased_range){.first = of[k].offset,
                                               .last = of[k].offset,
                                               .leader_epoch = of[k].leader_epoch,
                                               .min_timestamp = of[k].timestamp,
                                               .max_timestamp = of[k].timestamp,
                                               .salt = salt,
                                               .digest = of[k].digest};
    }
    p->range = range;
    p->range_n = n;
}
