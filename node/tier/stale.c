#include "tier/stale.h"

#include "base/check.h"
#include "base/minmax.h"

struct stale_search {
    const struct partition_tier *row;
    const struct partition_erasures *erasures;
    struct tier_pass *pass;
    struct slice gaps;
};

bool tier_gaps_include(struct slice gaps, int64_t first, int64_t end)
{
    for (int64_t before = -1; first < end && first != before;) { /* they are not sorted */
        struct slice rest = gaps;
        before = first;
        for (struct tier_gap gap; tier_gap_take(&rest, &gap);)
            if (gap.first <= first)
                first = max_i64(first, gap.end);
    }
    return first >= end;
}

static bool gaps_overlap(struct slice gaps, const struct tier_entry *e)
{
    for (struct tier_gap gap; tier_gap_take(&gaps, &gap);)
        if (gap.first < e->end && e->first < gap.end)
            return true;
    return false;
}

bool tier_has_erased(const struct partition_erasures *erasures, const struct tier_entry *entry,
                     int64_t sequence)
{
    for (size_t i = erasures_find(erasures, entry->first);
         i < erasures->range_n && erasures->range[i].first < entry->end; i++)
        if (erasures->range[i].last >= entry->first && erasures->range[i].sequence > sequence)
            return true;
    return false;
}

/* For a page: may one of its objects be stale? A version above all steps is of a catalogue that was
 * lost, and means nothing. */
static bool may_be_stale(const struct stale_search *s, const struct tier_entry *e)
{
    bool has_version =
        e->level == TIER_LEVEL_OBJECT && e->version <= (uint64_t)s->erasures->sequence;
    int64_t reflected = max_i64(s->row->erased, has_version ? (int64_t)e->version : 0);
    if (reflected >= s->pass->sequence || tier_entry_is_placeholder(e))
        return false;
    /* No search has seen the records that readers cannot reach, so they may be the person's. */
    if (e->has_excess || e->first < s->row->start || gaps_overlap(s->gaps, e))
        return true;
    return tier_has_erased(s->erasures, e, reflected);
}

/* In a block whose offsets are in use up to `end`. */
static bool next_candidate(const struct stale_search *s, const struct tier_block *block,
                           int64_t end, struct tier_entry *out)
{
    for (uint32_t i = tier_block_search(block, s->pass->next); i < block->entries_n; i++) {
        *out = tier_entry_cut(tier_block_entry(block, i), end);
        if (out->first < out->end && may_be_stale(s, out)) {
            s->pass->next = max_i64(s->pass->next, out->first);
            return true;
        }
    }
    s->pass->next = end;
    return false;
}

/* With TIER_NONE, the pass has advanced to the end of a block. */
static enum tier_result descend_to_stale(const struct tier_source *source,
                                         const struct stale_search *s, struct tier_block block,
                                         struct tier_stale *out)
{
    int64_t end = s->row->end;
    for (int depth = 0; depth < TIER_LEVEL_ROOT; depth++) {
        if (!next_candidate(s, &block, end, &out->entry))
            return TIER_NONE;
        end = out->entry.end;
        out->is_lost = tier_gaps_include(s->gaps, max_i64(out->entry.first, s->row->start), end);
        if (out->is_lost || out->entry.level == TIER_LEVEL_OBJECT)
            return TIER_FOUND;
        enum tier_result result = tier_source_open(source, &out->entry, &block);
        if (result != TIER_FOUND)
            return result;
    }
    return TIER_FAILED;
}

enum tier_result tier_find_stale(const struct tier_source *source, const struct partition_tier *row,
                                 const struct partition_erasures *erasures, struct tier_pass *pass,
                                 struct tier_stale *out)
{
    ASSERT(erasures && pass->sequence > row->erased);
    struct tier_entry top = tier_entry_of_row(row);
    struct tier_block root;
    pass->next = max_i64(pass->next, row->start);
    if (pass->next >= row->end || top.block_bytes == 0)
        return TIER_NONE;
    enum tier_result result = tier_source_open(source, &top, &root);
    if (result != TIER_FOUND)
        return result;
    struct stale_search s = {row, erasures, pass, tier_block_section(&root, TIER_SECTION_GAPS)};
    out->gaps = s.gaps;
    for (result = TIER_NONE; result == TIER_NONE && pass->next < row->end;)
        result = descend_to_stale(source, &s, root, out);
    return result;
}
