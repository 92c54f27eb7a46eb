#include "broker/partitions/erasure/erase_rule.h"

static bool overlaps_in_epoch(const void *e, int64_t first, int64_t last, int32_t leader_epoch)
{
    return erasures_overlap(e, first, last, leader_epoch);
}

static bool contains_in_epoch(const void *e, int64_t offset, int32_t leader_epoch,
                              int64_t timestamp)
{
    return erasures_contain(e, offset, leader_epoch, timestamp);
}

struct erase_rule erase_rule_of(const struct partition_erasures *e, int64_t below)
{
    return (struct erase_rule){overlaps_in_epoch, contains_in_epoch, e, below};
}

static bool overlaps_in_any_epoch(const void *ctx, int64_t first, int64_t last,
                                  int32_t leader_epoch)
{
    (void)leader_epoch;
    const struct partition_erasures *e = ctx;
    size_t i = e ? erasures_find(e, first) : 0;
    return e && i < e->range_n && e->range[i].first <= last;
}

static bool contains_in_any_epoch(const void *ctx, int64_t offset, int32_t leader_epoch,
                                  int64_t timestamp)
{
    (void)leader_epoch;
    const struct partition_erasures *e = ctx;
    for (size_t i = e ? erasures_find(e, offset) : 0; e && i < e->range_n; i++) {
        const struct erased_range *r = &e->range[i];
        if (r->first > offset)
            break;
        if (offset <= r->last && r->min_timestamp <= timestamp && timestamp <= r->max_timestamp)
            return true;
    }
    return false;
}

struct erase_rule erase_rule_in_any_epoch(const struct partition_erasures *e)
{
    return (struct erase_rule){overlaps_in_any_epoch, contains_in_any_epoch, e, 0};
}
