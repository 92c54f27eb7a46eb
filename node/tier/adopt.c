#include "tier/adopt.h"
#include "tier/lineage.h"

#include "base/minmax.h"

bool tier_root_is_newer(const struct tier_entry *a, const struct tier_entry *than)
{
    return a->leader_epoch != than->leader_epoch ? a->leader_epoch > than->leader_epoch
                                                 : a->version > than->version;
}

bool tier_adopt(const struct partition_tier *old, const struct tier_entry *root, struct slice bytes,
                struct partition_tier *out)
{
    struct tier_block block;
    if (!tier_block_is_valid(bytes, TIER_LEVEL_ROOT) || !tier_block_open(bytes, &block) ||
        block.entries_n == 0 || !tier_lineage_includes(&block, old))
        return false;
    struct tier_entry first = tier_block_entry(&block, 0);
    int64_t end = tier_block_entry(&block, block.entries_n - 1).end;
    if (end < old->end || end <= old->start)
        return false;
    *out = (struct partition_tier){
        .version = (old->version > root->version ? old->version : root->version) + 1,
        .start = max_i64(old->start, first.first),
        .end = end,
        .last_epoch = end == old->end ? old->last_epoch : -1,
        .newest_ms = -1,
        .oldest_end = first.end,
        .oldest_bytes = first.size_bytes,
        .oldest_ms = first.newest_ms,
        .root = {.size_bytes = root->block_bytes,
                 .leader_epoch = root->leader_epoch,
                 .version = root->version}};
    memcpy(out->root.digest, root->digest, sizeof root->digest);
    for (uint32_t i = 0; i < block.entries_n; i++) {
        struct tier_entry e = tier_block_entry(&block, i);
        out->size_bytes += e.size_bytes;
        out->objects += e.objects;
        out->newest_ms = max_i64(out->newest_ms, e.newest_ms);
    }
    return true;
}
