#include "tier/attachments.h"

#include "base/codec.h"
#include "base/minmax.h"

#include <stdlib.h>

void tier_uses_init(struct tier_uses *u, uint64_t seed)
{
    *u = (struct tier_uses){0};
    map_init(&u->last, seed);
    arena_init(&u->arena, 0);
}

void tier_uses_add(struct tier_uses *u, const uint8_t *digest, int64_t offset)
{
    struct slice key = slice_of(digest, TIER_DIGEST_BYTES);
    int64_t *last = map_get(&u->last, key);
    if (!last && u->last.n == TIER_USES_MAX) {
        u->is_partial = true;
        return;
    }
    if (!last) {
        last = arena_alloc(&u->arena, sizeof *last);
        map_put(&u->last, key, last);
    }
    *last = offset;
}

static int by_offset(const void *a, const void *b)
{
    const uint8_t *x = a, *y = b;
    int order = memcmp(x + TIER_DIGEST_BYTES, y + TIER_DIGEST_BYTES, 8);
    return order ? order : memcmp(x, y, TIER_DIGEST_BYTES);
}

void tier_uses_write(const struct tier_uses *u, struct tier_writer *w)
{
    struct bytes block = {0}, section = {0};
    struct tier_entry entry = {0};
    if (u->last.n == 0 && !u->is_partial)
        return;
    if (!u->is_partial) {
        for (struct map_iter it = {0}; map_next(&u->last, &it);) {
            bytes_add_slice(&block, it.key);
            bytes_add_be64(&block, (uint64_t) * (const int64_t *)it.value);
        }
        qsort(block.p, u->last.n, TIER_USE_BYTES, by_offset);
        entry = tier_writer_add_block(w, bytes_slice(&block));
    }
    tier_reference_write(&section, &entry);
    tier_section_write(&w->sections, TIER_SECTION_ATTACHMENTS, bytes_slice(&section));
    bytes_free(&block);
    bytes_free(&section);
}

void tier_uses_free(struct tier_uses *u)
{
    map_free(&u->last);
    arena_free(&u->arena);
}

enum tier_result tier_uses_block(const struct tier_block *footer, struct tier_entry *out)
{
    struct slice section = tier_block_section(footer, TIER_SECTION_ATTACHMENTS);
    if (!section.p)
        return TIER_NONE;
    bool is_listed = tier_reference_at(section, 0, out) && out->block_bytes > 0 &&
                     out->block_bytes % TIER_USE_BYTES == 0;
    return is_listed ? TIER_FOUND : TIER_FAILED;
}

int64_t tier_uses_copy(struct slice block, int64_t from, int64_t end, size_t max_bytes,
                       struct bytes *out)
{
    size_t before = out->n;
    int64_t previous = from;
    for (size_t at = 0; at + TIER_USE_BYTES <= block.n; at += TIER_USE_BYTES) {
        int64_t offset = min_i64((int64_t)be64_get(block.p + at + TIER_DIGEST_BYTES), end - 1);
        if (offset < from)
            continue;
        if (offset > previous && out->n - before >= max_bytes)
            return offset;
        bytes_add(out, block.p + at, TIER_DIGEST_BYTES);
        bytes_add_be64(out, (uint64_t)offset);
        previous = offset;
    }
    return end;
}
