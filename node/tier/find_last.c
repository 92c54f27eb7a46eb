#include "tier/find_last.h"

#include "base/minmax.h"

/* The last gap that begins below the offset, or else an empty one at 0. */
static struct tier_gap gap_below(const struct tier_block *root, int64_t offset)
{
    struct slice gaps = tier_block_section(root, TIER_SECTION_GAPS);
    struct tier_gap last = {0, 0};
    for (struct tier_gap gap; tier_gap_take(&gaps, &gap);)
        if (gap.first < offset && gap.first < gap.end && gap.end > last.end)
            last = gap;
    return last;
}

/* The last entry that matches and overlaps [first, end), to which it is cut. Raises *newest_ms to
 * the times of what precedes it in the block. */
static bool last_in(const struct tier_block *block, const struct tier_cursor *cursor, int64_t first,
                    int64_t end, struct tier_entry *out, int64_t *newest_ms)
{
    uint32_t i = tier_block_search(block, end - 1);
    i = i < block->entries_n ? i + 1 : i;
    while (i-- > 0) {
        *out = tier_block_entry(block, i);
        if (out->end <= first)
            return false;
        if (out->first >= end || out->newest_record_ms < cursor->since_ms ||
            out->oldest_ms >= cursor->until_ms)
            continue;
        while (i-- > 0)
            *newest_ms = max_i64(*newest_ms, tier_block_entry(block, i).newest_record_ms);
        return true;
    }
    return false;
}

/* One descent, for the offsets from `first` up to the cursor. It moves the cursor unless a block is
 * missing. */
static enum tier_result descend(const struct tier_source *source, struct tier_block block,
                                struct tier_cursor *cursor, int64_t first, struct tier_entry *out)
{
    int64_t end = cursor->below, newest_ms = -1;
    for (int depth = 0; depth < TIER_LEVEL_ROOT; depth++) {
        if (!last_in(&block, cursor, first, end, out, &newest_ms)) {
            cursor->below = first;
            return TIER_NONE;
        }
        end = out->end = min_i64(out->end, end);
        if (out->level <= TIER_LEVEL_OBJECT) {
            cursor->newest_ms =
                out->first < first ? max_i64(newest_ms, out->newest_record_ms) : newest_ms;
            cursor->below = max_i64(out->first, first);
            return TIER_FOUND;
        }
        first = max_i64(out->first, first);
        enum tier_result result = tier_source_open(source, out, &block);
        if (result != TIER_FOUND)
            return result;
    }
    return TIER_FAILED;
}

enum tier_result tier_find_last(const struct tier_source *source, const struct partition_tier *row,
                                struct tier_cursor *cursor, struct tier_entry *out)
{
    struct tier_entry top = tier_entry_of_row(row);
    struct tier_block root;
    if (cursor->below <= row->start)
        return TIER_NONE;
    if (cursor->below > row->end)
        return TIER_FAILED;
    if (row->newest_ms < cursor->since_ms)
        return TIER_NONE;
    cursor->newest_ms = min_i64(cursor->newest_ms, row->newest_ms);
    enum tier_result result = top.block_bytes ? tier_source_open(source, &top, &root) : TIER_FAILED;
    if (result != TIER_FOUND)
        return result;
    while (cursor->below > row->start) { /* each round lowers it */
        struct tier_gap gap = gap_below(&root, cursor->below);
        if (gap.end >= cursor->below) {
            cursor->below = gap.first;
            continue;
        }
        result = descend(source, root, cursor, max_i64(gap.end, row->start), out);
        if (result != TIER_NONE)
            return result;
    }
    return TIER_NONE;
}
