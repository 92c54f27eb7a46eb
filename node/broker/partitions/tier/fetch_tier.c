/* Fetch: records in the tier. They are sent from the cache's memory, and were verified when they
 * were downloaded. A part that waits for its download does not hold up the others. */
#include "broker/partitions/fetch_read.h"
#include "broker/partitions/tier/limits.h"
#include "broker/partitions/tier/read.h"

static bool overlaps(const struct tier_aborted *a, const struct plog_range *range)
{
    return a->first_offset < range->next_offset && a->last_offset >= range->first_offset;
}

static void find_aborted(struct fetch_part *part, struct slice section)
{
    struct tier_aborted a;
    size_t n = 0;
    for (struct slice rest = section; tier_aborted_take(&rest, &a);)
        n += overlaps(&a, &part->range);
    part->aborted = n ? arena_alloc(part->work->arena, n * sizeof *part->aborted) : NULL;
    part->aborted_n = 0;
    while (n > 0 && tier_aborted_take(&section, &a))
        if (overlaps(&a, &part->range))
            part->aborted[part->aborted_n++] =
                (struct wire_fetch_response_aborted_transaction){a.producer_id, a.first_offset};
}

/* The parts of a Fetch share one reader's downloads, so that they proceed together. */
static uint32_t count_tiered(struct fetch_work *work)
{
    if (work->tiered_n > 0)
        return work->tiered_n;
    for (const struct fetch_part *part = work->part; part < work->part + work->parts_n; part++)
        work->tiered_n += part->partition && tier_serves(part->partition, part->from);
    return work->tiered_n;
}

void fetch_find_tiered(struct broker *b, struct fetch_part *part, int64_t limit, uint64_t max_bytes)
{
    struct fetch_work *work = part->work;
    struct tier_reading reading = {
        .offset = part->from,
        .limit = limit,
        .max_bytes = max_bytes,
        .continues = part->max_bytes >= LOG_BATCH_HEADER_BYTES, /* less asks for one batch */
        .is_strict = !part->is_first,
        .joins = true,
        .yields = work->tier_waits >= TIER_FETCH_WAITS_MAX,
        .partitions_n = count_tiered(work)};
    struct tier_range found;
    enum tier_result result = tier_read(b, part->partition, reading, &found);
    work->tier_waits += result != TIER_FOUND;
    part->range = (struct plog_range){0};
    /* An earlier error would make the client repeat its Fetch without a pause. */
    if (result == TIER_FAILED && (part->work->expired || part->work->never_waits))
        part->error = WIRE_E_KAFKA_STORAGE_ERROR;
    if (result != TIER_FOUND)
        return;
    part->tiered = found.buf;
    part->range =
        (struct plog_range){.position = (uint64_t)(found.batches.bytes.p - found.buf->data),
                            .size_bytes = found.batches.bytes.n,
                            .first_batch_bytes = found.batches.first_batch_bytes,
                            .first_offset = found.batches.first_offset,
                            .next_offset = found.batches.next_offset,
                            .verified = true};
    if (part->work->committed)
        find_aborted(part, found.aborted);
}
