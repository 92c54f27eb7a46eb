#include "broker/partitions/tier/cache.h"
#include "broker/tier_blocks.h"

enum { FAILURES_MAX = 3 };

bool broker_tier_row(struct broker *b, const struct plog_id *id, struct partition_tier *out)
{
    const struct partition *p = tier_partition_by_id(b, id);
    if (p)
        *out = partition_tier_row(p);
    return p != NULL;
}

enum tier_result broker_tier_block(struct broker *b, const struct plog_id *id,
                                   const struct tier_entry *entry, const struct tier_entry *object,
                                   struct buf **out)
{
    struct partition *p = tier_partition_by_id(b, id);
    struct tier_asker a;
    struct tier_cached *c;
    if (!p)
        return TIER_FAILED;
    tier_asker_init(&a, b, p);
    a.extra = TIER_EXTRA_IDS;
    enum tier_result result = tier_cache_get(&a, entry, object, &c);
    if (result != TIER_FOUND)
        return c && c->call.failures >= FAILURES_MAX ? TIER_FAILED : result;
    if (entry->level == TIER_LEVEL_PIECE)
        tier_cache_release(c);
    *out = c->bytes;
    return TIER_FOUND;
}
