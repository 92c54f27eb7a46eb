/* Any bytes as a name, as a piece, and as every block of a manifest. */
#include "base/check.h"
#include "tier/manifest.h"
#include "tier/piece.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static enum tier_result get(void *arg, const struct tier_entry *entry, struct slice *out)
{
    *out = *(const struct slice *)arg;
    return tier_block_is_valid(*out, entry->level) ? TIER_FOUND : TIER_FAILED;
}

static void try_manifest(struct slice in)
{
    struct tier_source source = {get, &in};
    struct partition_tier row = {.version = 1, .end = 1000, .newest_ms = 9, .root.size_bytes = 1};
    struct tier_change change = {
        .page_entries = 2, .start = 5, .retention = {.expired_ms = INT64_MIN, .keep_bytes = -1}};
    struct tier_manifest next;
    struct tier_place place;
    struct tier_query query = {.offset = 7, .least_ms = INT64_MIN, .level = TIER_LEVEL_OBJECT};
    if (tier_find(&source, &row, query, &place) == TIER_FOUND)
        ASSERT(place.entry.first <= query.offset && query.offset < place.entry.end);
    query.least_ms = 3;
    if (tier_find(&source, &row, query, &place) == TIER_FOUND)
        ASSERT(tier_needs(&source, &row, &place.entry) != TIER_WAIT);
    if (tier_manifest_next(&source, &row, &change, &next) != TIER_FOUND)
        return;
    for (size_t i = 0; i < next.files_n; i++)
        ASSERT(tier_block_is_valid(buf_bytes(next.file[i].body), next.file[i].entry.level));
    tier_manifest_free(&next);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice in = slice_of(data, size);
    struct tier_entry name;
    struct tier_batches batches;
    struct tier_block block;
    int64_t offset, ms;
    (void)tier_name_parse(in, &name);
    if (tier_piece_range(in, 1, 100, 200, &batches))
        ASSERT(batches.first_offset <= 1 && slice_end(batches.bytes) <= slice_end(in));
    (void)tier_piece_find_time(in, 0, 100, 5, &offset, &ms);
    if (tier_block_open(in, &block))
        (void)tier_aborted_has(tier_block_section(&block, TIER_SECTION_ABORTED), 1, 7);
    try_manifest(in);
    return 0;
}
