#include "broker/partitions/erasure/erasure.h"

#include "base/mem.h"
#include "catalogue/erasure/erased_identity.h"

#include <stdlib.h>

static bool overlaps_in_epoch(const void *e, int64_t first, int64_t last, int32_t leader_epoch)
{
    return erasures_overlap(e, first, last, leader_epoch);
}

static bool contains_in_epoch(const void *e, const struct record_identity *r)
{
    return erasures_contain(e, r);
}

struct erase_rule erase_rule_of(const struct partition_erasures *e, int64_t below)
{
    return (struct erase_rule){
        .overlaps = overlaps_in_epoch, .contains = contains_in_epoch, .ctx = e, .below = below};
}

/* ---- copies with other leader epochs ---- */

static bool overlaps_in_any_epoch(const void *ctx, int64_t first, int64_t last,
                                  int32_t leader_epoch)
{
    (void)leader_epoch;
    const struct partition_erasures *e = ctx;
    size_t i = e ? erasures_find(e, first) : 0;
    return e && i < e->range_n && e->range[i].first <= last;
}

static bool contains_in_any_epoch(const void *ctx, const struct record_identity *r)
{
    const struct partition_erasures *e = ctx;
    for (size_t i = erasures_find(e, r->offset);
         e && i < e->range_n && e->range[i].first <= r->offset; i++)
        if (erased_range_has(&e->range[i], r, true))
            return true;
    return false;
}

struct erase_rule erase_rule_in_any_epoch(const struct partition_erasures *e)
{
    return (struct erase_rule){
        .overlaps = overlaps_in_any_epoch, .contains = contains_in_any_epoch, .ctx = e};
}

/* ---- copies with other offsets ---- */

static int compare_moved(const void *left, const void *right)
{
    const struct erased_range *a = left, *b = right;
    if (a->min_timestamp != b->min_timestamp)
        return a->min_timestamp < b->min_timestamp ? -1 : 1;
    if (a->salt != b->salt)
        return a->salt < b->salt ? -1 : 1;
    return (a->digest > b->digest) - (a->digest < b->digest);
}

struct erased_at_source *erased_at_source_new(const struct view *v, struct slice topic,
                                              int32_t partition)
{
    struct partition_erasures *all = view_erased_by_name(v, topic, partition);
    size_t n = all->range_n, moved_n = 0;
    for (size_t i = 0; i < n; i++)
        moved_n += erased_range_can_move(&all->range[i]);
    struct erased_at_source *e =
        mem_alloc(sizeof *e + (n + moved_n) * sizeof *all->range + n * sizeof *all->reach);
    struct erased_range *range = (struct erased_range *)(e + 1), *moved = range + n;
    int64_t *reach = (int64_t *)(moved + moved_n);
    *e = (struct erased_at_source){
        .all = {.sequence = all->sequence, .range = range, .range_n = n, .reach = reach},
        .moved = moved};
    for (size_t i = 0; i < n; i++) {
        range[i] = all->range[i];
        reach[i] = all->reach[i];
        if (erased_range_can_move(&range[i]))
            moved[e->moved_n++] = range[i];
    }
    qsort(moved, moved_n, sizeof *moved, compare_moved);
    mem_free(all);
    return e;
}

/* The index of the first one that sorts after `key`. */
static size_t moved_after(const struct erased_at_source *e, const struct erased_range *key)
{
    size_t low = 0, high = e->moved_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare_moved(&e->moved[middle], key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* The record is hashed once for each salt that its timestamp occurs with. */
static bool contains_for_link(const void *ctx, const struct record_identity *r)
{
    const struct erased_at_source *e = ctx;
    struct erased_range key = {.min_timestamp = r->timestamp};
    for (size_t i = moved_after(e, &key);
         i < e->moved_n && e->moved[i].min_timestamp == r->timestamp; i = moved_after(e, &key)) {
        key.salt = e->moved[i].salt;
        key.digest = erased_digest(key.salt, r);
        if (bsearch(&key, e->moved, e->moved_n, sizeof key, compare_moved))
            return true;
        key.digest = UINT64_MAX;
    }
    return contains_in_any_epoch(&e->all, r);
}

static bool overlaps_for_link(const void *ctx, int64_t first, int64_t last, int32_t leader_epoch)
{
    const struct erased_at_source *e = ctx;
    return overlaps_in_any_epoch(&e->all, first, last, leader_epoch);
}

struct erase_rule erase_rule_for_link(const struct erased_at_source *e)
{
    return (struct erase_rule){.overlaps = overlaps_for_link,
                               .contains = contains_for_link,
                               .ctx = e,
                               .reads_all = e->moved_n > 0};
}
