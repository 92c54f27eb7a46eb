#include "broker/partitions/tier/steps.h"

#include "base/minmax.h"

void tier_run_add(struct tier_run *run, const struct tier_asker *a, struct tier_cached *piece,
                  const struct tier_place *place, int64_t next_offset)
{
    ASSERT(piece->bytes && !place->is_gap);
    if (a->footer) {
        piece->ahead = (uint32_t)max_i64(piece->ahead, a->footer->ahead);
        a->footer->ahead = 0; /* it stays in memory, and another reader must not inherit this */
    }
    piece->is_begun = true;
    run->last = piece;
    run->end = place->entry.end;
    run->distance = (uint32_t)max_i64(run->distance, piece->ahead);
    run->was_held_up |= piece->was_awaited;
    if (next_offset >= place->entry.end)
        tier_cache_release(piece);
}

/* Finds the piece that begins where the run ends, and adds it if it is complete and fits. */
static bool take_next(struct tier_asker *a, struct tier_run *run, int64_t limit, uint64_t room,
                      struct tier_range *out)
{
    struct partition_tier row = partition_tier_row(a->partition);
    struct tier_query query = {.offset = run->end, .least_ms = INT64_MIN};
    struct tier_place place;
    struct tier_cached *c;
    a->object = (struct tier_entry){0};
    enum tier_result result = tier_find(&a->source, &row, query, &place);
    if (result != TIER_FOUND) {
        run->was_held_up |= result == TIER_WAIT && (uint64_t)a->object.size_bytes <= room;
        return false;
    }
    if (place.is_gap || place.entry.block_bytes > room || place.entry.end > limit)
        return false;
    if (tier_cache_get(a, &place.entry, &place.object, &c) != TIER_FOUND) {
        run->was_held_up = true;
        return false;
    }
    *out = (struct tier_range){.buf = c->bytes,
                               .aborted = tier_block_section(&place.footer, TIER_SECTION_ABORTED)};
    if (!tier_piece_range(buf_bytes(c->bytes), run->end, place.entry.end, room, &out->batches) ||
        out->batches.first_offset != run->end || out->batches.next_offset != place.entry.end)
        return false;
    tier_run_add(run, a, c, &place, place.entry.end);
    return true;
}

static bool overlaps(const struct tier_aborted *t, const struct tier_batches *batches)
{
    return t->first_offset < batches->next_offset && t->last_offset >= batches->first_offset;
}

static bool is_listed(const struct tier_range *range, const struct tier_aborted *t)
{
    struct tier_aborted other;
    for (struct slice rest = range->aborted; tier_aborted_take(&rest, &other);)
        if (other.producer_id == t->producer_id && other.last_offset == t->last_offset)
            return overlaps(&other, &range->batches);
    return false;
}

/* A transaction that spans pieces must be listed once. A client would take a second entry for the
 * producer's next transaction. */
static void add_aborted(struct bytes *out, const struct tier_range *range,
                        const struct tier_range *before)
{
    struct tier_aborted t;
    for (struct slice rest = range->aborted; tier_aborted_take(&rest, &t);)
        if (overlaps(&t, &range->batches) && !(before && is_listed(before, &t)))
            tier_aborted_write(out, t);
}

static struct tier_range concatenate(struct broker *b, const struct partition *p,
                                     const struct tier_range *part, size_t n, size_t size_bytes)
{
    struct bytes aborted = {0};
    for (size_t i = 0; i < n; i++)
        add_aborted(&aborted, &part[i], i > 0 ? &part[i - 1] : NULL);
    struct buf *all = buf_new(size_bytes + aborted.n);
    struct tier_range joined = {.batches = part[0].batches, .buf = all};
    uint8_t *at = all->data;
    for (size_t i = 0; i < n; at += part[i++].batches.bytes.n)
        memcpy(at, part[i].batches.bytes.p, part[i].batches.bytes.n);
    if (aborted.n > 0)
        memcpy(at, aborted.p, aborted.n);
    all->n = size_bytes + aborted.n;
    joined.batches.bytes = slice_of(all->data, size_bytes);
    joined.batches.next_offset = part[n - 1].batches.next_offset;
    joined.aborted = slice_of(at, aborted.n);
    /* A number serves as the digest, because no reader looks for this block again. */
    struct tier_entry entry = {.block_bytes = (uint32_t)all->n};
    uint64_t number = ++b->partitions.tiering->ranges_n;
    memcpy(entry.digest, &number, sizeof number);
    (void)tier_cache_add(b, p, &entry, all);
    buf_unref(all);
    bytes_free(&aborted);
    return joined;
}

void tier_run_join(struct broker *b, struct partition *p, const struct tier_reading *reading,
                   struct tier_run *run, struct tier_range *range)
{
    uint64_t most = reading->max_bytes < TIER_JOINED_BYTES ? reading->max_bytes : TIER_JOINED_BYTES;
    size_t n = 1, size_bytes = range->batches.bytes.n;
    struct tier_range part[TIER_JOINED_MAX];
    struct tier_asker a;
    if (size_bytes == 0 || range->batches.next_offset != run->end)
        return;
    tier_asker_init(&a, b, p);
    a.is_ahead = a.only_looks = true;
    part[0] = *range;
    while (n < TIER_JOINED_MAX && size_bytes < most && tier_serves(p, run->end) &&
           take_next(&a, run, reading->limit, most - size_bytes, &part[n]))
        size_bytes += part[n++].batches.bytes.n;
    if (n > 1)
        *range = concatenate(b, p, part, n, size_bytes);
}
