#include "tier/find.h"

#include "base/check.h"
#include "base/minmax.h"

enum tier_result tier_source_open(const struct tier_source *source, const struct tier_entry *entry,
                                  struct tier_block *out)
{
    struct slice bytes;
    enum tier_result result = source->get(source->arg, entry, &bytes);
    ASSERT(result != TIER_NONE);
    return result == TIER_FOUND && !tier_block_open(bytes, out) ? TIER_FAILED : result;
}

/* The first entry of the block that matches and begins below `end`, to which it is cut. */
static bool entry_in(const struct tier_block *block, const struct tier_query *query, int64_t end,
                     struct tier_entry *out)
{
    for (uint32_t i = tier_block_search(block, query->offset); i < block->entries_n; i++) {
        *out = tier_block_entry(block, i);
        if (out->first >= end)
            return false;
        out->end = min_i64(out->end, end);
        if ((query->records_only ? out->newest_record_ms : out->newest_ms) >= query->least_ms)
            return true;
    }
    return false;
}

/* The gap that contains the offset, or else the next one; or an empty one at INT64_MAX. */
static struct tier_gap gap_from(const struct tier_block *root, int64_t offset)
{
    struct slice gaps = tier_block_section(root, TIER_SECTION_GAPS);
    struct tier_gap next = {INT64_MAX, INT64_MAX};
    for (struct tier_gap gap; tier_gap_take(&gaps, &gap);)
        if (gap.end > offset && gap.end > gap.first && gap.first < next.first)
            next = gap;
    return next;
}

/* One descent, for offsets below `end`. With TIER_NONE, nothing matches below *resume. */
static enum tier_result descend(const struct tier_source *source, struct tier_block block,
                                const struct tier_query *query, int64_t end, struct tier_place *out,
                                int64_t *resume)
{
    for (int depth = 0; depth < TIER_LEVEL_ROOT; depth++) {
        *resume = end;
        if (!entry_in(&block, query, end, &out->entry))
            return TIER_NONE;
        if (out->entry.level <= query->level)
            return TIER_FOUND;
        enum tier_result result = tier_source_open(source, &out->entry, &block);
        if (result != TIER_FOUND)
            return result;
        end = out->entry.end;
        out->object = out->entry;
        out->footer = block;
    }
    return TIER_FAILED;
}

enum tier_result tier_find(const struct tier_source *source, const struct partition_tier *row,
                           struct tier_query query, struct tier_place *out)
{
    struct tier_entry top = tier_entry_of_row(row);
    struct tier_block root;
    bool is_exact = query.least_ms == INT64_MIN;
    query.offset = max_i64(query.offset, row->start);
    *out = (struct tier_place){0};
    if (query.offset >= row->end || row->newest_ms < query.least_ms)
        return TIER_NONE;
    enum tier_result result = top.block_bytes ? tier_source_open(source, &top, &root) : TIER_FAILED;
    if (result != TIER_FOUND)
        return result;
    while (query.offset < row->end) { /* each round raises the offset */
        struct tier_gap gap = gap_from(&root, query.offset);
        if (gap.first <= query.offset && is_exact) {
            out->is_gap = true;
            out->entry = (struct tier_entry){.first = gap.first, .end = min_i64(gap.end, row->end)};
            return TIER_FOUND;
        }
        if (gap.first <= query.offset) {
            query.offset = gap.end;
            continue;
        }
        int64_t resume;
        result = descend(source, root, &query, min_i64(gap.first, row->end), out, &resume);
        if (is_exact &&
            (result == TIER_NONE || (result == TIER_FOUND && out->entry.first > query.offset)))
            return TIER_FAILED;
        if (result != TIER_NONE)
            return result;
        query.offset = max_i64(resume, query.offset + 1);
    }
    return TIER_NONE;
}

enum tier_result tier_needs(const struct tier_source *source, const struct partition_tier *row,
                            const struct tier_entry *name)
{
    struct tier_entry entry = tier_entry_of_row(row);
    struct tier_query query = {.offset = max_i64(name->first, row->start), .least_ms = INT64_MIN};
    struct tier_block block;
    if (entry.block_bytes == 0)
        return TIER_NONE;
    for (int depth = 0; depth < TIER_LEVEL_ROOT; depth++) {
        if (tier_name_eq(&entry, name))
            return TIER_FOUND;
        if (entry.level == TIER_LEVEL_OBJECT || name->level == TIER_LEVEL_ROOT ||
            query.offset >= entry.end)
            return TIER_NONE;
        enum tier_result result = tier_source_open(source, &entry, &block);
        if (result != TIER_FOUND)
            return result;
        if (!entry_in(&block, &query, entry.end, &entry))
            return TIER_NONE;
    }
    return TIER_FAILED;
}
