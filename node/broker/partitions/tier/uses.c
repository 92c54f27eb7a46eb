#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/steps.h"

#include "tier/attachments.h"

enum { STEP_OBJECTS = 64, AHEAD_OBJECTS = 16 };

bool tier_start_is_doubted(const struct partition *p)
{
    return p->tier && p->tier->is_detached;
}

/* The list of the place's object, which is empty for a gap. TIER_NONE: it has no usable one. */
static enum tier_result list_of(const struct tier_asker *a, const struct tier_place *place,
                                struct slice *out)
{
    struct tier_entry entry;
    struct tier_cached *c;
    enum tier_result result = place->is_gap ? TIER_NONE : tier_uses_block(&place->footer, &entry);
    *out = SLICE_NULL;
    if (result != TIER_FOUND)
        return result == TIER_NONE ? TIER_FOUND : TIER_NONE;
    result = tier_cache_get(a, &entry, &place->object, &c);
    if (result != TIER_FOUND)
        return c && c->damaged_n >= TIER_DAMAGE_FAILURES ? TIER_NONE : result;
    if (!a->is_ahead)
        tier_cache_release(c);
    *out = buf_bytes(c->bytes);
    return TIER_FOUND;
}

static void download_ahead(struct broker *b, struct partition *p, int64_t offset)
{
    struct partition_tier row = partition_tier_row(p);
    struct tier_asker a;
    tier_asker_init(&a, b, p);
    a.is_ahead = true;
    for (int i = 0; i < AHEAD_OBJECTS && offset < plog_start_offset(p->log); i++) {
        struct tier_query query = {
            .offset = offset, .least_ms = INT64_MIN, .level = TIER_LEVEL_OBJECT};
        struct tier_place place;
        struct slice list;
        if (tier_find(&a.source, &row, query, &place) != TIER_FOUND)
            return;
        offset = place.entry.end;
        query.level = TIER_LEVEL_PIECE;
        if (tier_find(&a.source, &row, query, &place) == TIER_FOUND)
            (void)list_of(&a, &place, &list);
    }
}

enum tier_result tier_read_uses(struct broker *b, struct partition *p, int64_t *from,
                                size_t max_bytes, struct bytes *out)
{
    const int64_t first = *from;
    const size_t before = out->n;
    enum tier_result result = TIER_FOUND;
    struct tier_asker a;
    tier_asker_init(&a, b, p);
    for (int i = 0; i < STEP_OBJECTS && out->n - before < max_bytes && tier_serves(p, *from); i++) {
        struct tier_place place;
        struct slice list;
        result = tier_read_footer(b, p, *from, &place);
        if (result == TIER_FOUND)
            result = list_of(&a, &place, &list);
        if (result != TIER_FOUND)
            break;
        *from = tier_uses_copy(list, *from, place.is_gap ? place.entry.end : place.object.end,
                               max_bytes - (out->n - before), out);
    }
    if (result == TIER_WAIT)
        download_ahead(b, p, *from);
    return *from > first ? TIER_FOUND : result;
}
