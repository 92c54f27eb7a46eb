#include "tier/lineage.h"

#include "base/codec.h"

enum { ITEM_BYTES = 12, ITEMS_MAX = 64 }; /* a version and an epoch */

/* The items up to this version. */
static struct slice items_until(struct slice items, uint64_t version)
{
    size_t n = 0;
    while (n + ITEM_BYTES <= items.n && be64_get(items.p + n) <= version)
        n += ITEM_BYTES;
    return slice_of(items.p, n);
}

static bool ends_with(struct slice items, int32_t leader_epoch)
{
    return items.n > 0 && be32_get(items.p + items.n - 4) == (uint32_t)leader_epoch;
}

void tier_lineage_write(struct bytes *out, struct slice before, int32_t leader_epoch,
                        uint64_t version)
{
    struct slice items = items_until(before, version - 1); /* an adopted root may be further */
    bool continues = ends_with(items, leader_epoch);
    if (!continues && items.n >= (size_t)ITEMS_MAX * ITEM_BYTES)
        items = slice_from(items, ITEM_BYTES);
    bytes_add(out, items.p, items.n);
    if (continues)
        return;
    bytes_add_be64(out, version);
    bytes_add_be32(out, (uint32_t)leader_epoch);
}

bool tier_lineage_includes(const struct tier_block *root, const struct partition_tier *row)
{
    struct slice items =
        items_until(tier_block_section(root, TIER_SECTION_LINEAGE), row->root.version);
    return row->root.size_bytes == 0 || items.n == 0 || ends_with(items, row->root.leader_epoch);
}

int64_t tier_root_kept_end(const struct tier_block *root, const struct history_chain *now)
{
    struct history_chain known;
    history_chain_read(tier_block_section(root, TIER_SECTION_HISTORY), &known);
    while (known.n > 0 && !history_includes(now, known.step[known.n - 1].id))
        known.n--;
    return known.n > 0 ? history_agreement(&known, now) : INT64_MAX;
}
