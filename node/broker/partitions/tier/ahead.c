#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/steps.h"

#include "base/minmax.h"

uint32_t tier_ahead_limit(uint32_t distance, uint32_t partitions_n)
{
    int64_t n = max_i64(partitions_n, 1);
    return (uint32_t)min_i64(distance, max_i64((TIER_AHEAD_MAX + n - 1) / n, TIER_AHEAD_LEAST));
}

static enum tier_result find(struct tier_asker *a, int64_t offset, uint8_t level,
                             struct tier_place *out)
{
    struct partition_tier row = partition_tier_row(a->partition);
    struct tier_query query = {.offset = offset, .least_ms = INT64_MIN, .level = level};
    a->footer = NULL;
    return tier_find(&a->source, &row, query, out);
}

/* While a page is missing, no download of its objects can begin. */
static void next_page(struct tier_asker *a, int64_t offset, int64_t end)
{
    struct tier_place place;
    if (find(a, offset, TIER_LEVEL_PAGE, &place) == TIER_FOUND && place.entry.end < end)
        (void)find(a, place.entry.end, TIER_LEVEL_OBJECT, &place);
}

static void footers(struct tier_asker *a, int64_t offset, int64_t end, uint32_t n)
{
    struct tier_place place;
    struct tier_cached *c;
    for (; n > 0 && offset < end; n--) {
        if (find(a, offset, TIER_LEVEL_OBJECT, &place) != TIER_FOUND)
            return;
        if (!place.is_gap)
            (void)tier_cache_get(a, &place.entry, &place.entry, &c);
        offset = place.entry.end;
    }
}

void tier_ahead_footers(struct broker *b, struct partition *p, int64_t offset, int64_t end,
                        uint32_t n)
{
    struct tier_asker a;
    tier_asker_init(&a, b, p);
    a.is_ahead = true;
    next_page(&a, offset, end);
    footers(&a, offset, end, n);
}

/* Returns the number of pieces that *offset has passed, or 0 if the download cannot begin. An
 * object whose footer is on its way is passed whole. */
static int64_t next_piece(struct tier_asker *a, int64_t *offset, uint32_t distance)
{
    struct tier_place place;
    struct tier_cached *c = NULL;
    enum tier_result result = find(a, *offset, TIER_LEVEL_PIECE, &place);
    if (result == TIER_WAIT && a->footer) {
        a->footer->ahead = distance;
        *offset = a->object.end;
        return 1 + a->object.size_bytes / a->b->partitions.tiering->config.piece_bytes;
    }
    if (result == TIER_FOUND && !place.is_gap)
        (void)tier_cache_get(a, &place.entry, &place.object, &c);
    if (result != TIER_FOUND || (!place.is_gap && !c))
        return 0;
    if (c)
        c->ahead = distance;
    *offset = place.entry.end;
    return 1;
}

void tier_ahead_pieces(struct broker *b, struct partition *p, int64_t offset, uint32_t distance)
{
    int64_t end = plog_start_offset(p->log), passed = 1;
    struct tier_asker a;
    tier_asker_init(&a, b, p);
    a.is_ahead = true;
    a.extra = TIER_EXTRA_PIECE;
    if (distance > 1)
        next_page(&a, offset, end);
    for (int64_t n = 0; n < distance && passed > 0 && offset < end; n += passed)
        passed = next_piece(&a, &offset, distance);
    /* The pieces of a large object are known only from its footer. */
    footers(&a, offset, end, distance / TIER_AHEAD_PER_FOOTER);
}
