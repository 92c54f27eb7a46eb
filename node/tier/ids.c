#include "tier/ids.h"

#include "base/codec.h"
#include "base/mem.h"

enum {
    HEAD_BYTES = 8 + 8 + 1,
    ENTRY_BYTES = 8,
    BUCKET_ENTRIES = 4096, /* on average, until there are: */
    BUCKETS_MAX = 64,
    RADIX = 256,
};

void tier_ids_add(struct tier_ids *x, uint32_t hash, uint32_t position)
{
    uint64_t entry = (uint64_t)hash << 32 | position;
    if (x->n > 0 && x->entry[x->n - 1] == entry)
        return;
    x->is_partial |= x->n == TIER_IDS_MAX;
    if (x->is_partial)
        return;
    MEM_ROOM(x->entry, x->n, x->cap, 1024);
    x->entry[x->n++] = entry;
}

/* The entries arrive by position, so a stable sort by hash orders them completely. */
static void sort_entries(struct tier_ids *x)
{
    uint64_t *from = x->entry, *to = mem_alloc(x->n * sizeof *to);
    for (unsigned shift = 32; shift < 64; shift += 8) {
        size_t start[RADIX + 1] = {0};
        for (size_t i = 0; i < x->n; i++)
            start[(from[i] >> shift) % RADIX + 1]++;
        for (size_t i = 1; i < RADIX; i++)
            start[i] += start[i - 1];
        for (size_t i = 0; i < x->n; i++)
            to[start[(from[i] >> shift) % RADIX]++] = from[i];
        uint64_t *sorted = to;
        to = from;
        from = sorted;
    }
    mem_free(to); /* the number of passes is even */
}

static size_t bucket_of(uint32_t hash, size_t buckets)
{
    return (size_t)((uint64_t)hash * buckets >> 32);
}

void tier_ids_write(struct tier_ids *x, struct tier_writer *w)
{
    struct bytes section = {0}, block = {0};
    size_t buckets = (x->n + BUCKET_ENTRIES - 1) / BUCKET_ENTRIES, at = 0;
    if (x->is_partial)
        return;
    buckets = buckets < BUCKETS_MAX ? buckets : BUCKETS_MAX;
    bytes_add_be64(&section, x->head.key);
    bytes_add_be64(&section, x->head.rules);
    bytes_add_u8(&section, x->head.has_undecodable);
    if (x->n > 0)
        sort_entries(x);
    for (size_t i = 0; i < buckets; i++) {
        struct tier_entry entry = {0};
        bytes_clear(&block);
        for (; at < x->n && bucket_of((uint32_t)(x->entry[at] >> 32), buckets) == i; at++)
            if (at == 0 || x->entry[at] != x->entry[at - 1])
                bytes_add_be64(&block, x->entry[at]);
        if (block.n > 0)
            entry = tier_writer_add_block(w, bytes_slice(&block));
        tier_reference_write(&section, &entry);
    }
    tier_section_write(&w->sections, TIER_SECTION_IDS, bytes_slice(&section));
    bytes_free(&section);
    bytes_free(&block);
}

void tier_ids_free(struct tier_ids *x)
{
    mem_free(x->entry);
    *x = (struct tier_ids){0};
}

bool tier_ids_open(const struct tier_block *footer, struct tier_ids_head *out)
{
    struct slice section = tier_block_section(footer, TIER_SECTION_IDS);
    struct tier_entry entry;
    if (section.n < HEAD_BYTES || (section.n - HEAD_BYTES) % TIER_REFERENCE_BYTES != 0)
        return false;
    for (size_t i = 0; i < (section.n - HEAD_BYTES) / TIER_REFERENCE_BYTES; i++)
        if (!tier_reference_at(slice_from(section, HEAD_BYTES), i, &entry))
            return false;
    *out = (struct tier_ids_head){.key = be64_get(section.p),
                                  .rules = be64_get(section.p + 8),
                                  .has_undecodable = section.p[16] != 0};
    return true;
}

bool tier_ids_bucket(const struct tier_block *footer, uint32_t hash, struct tier_entry *out)
{
    struct slice list = slice_from(tier_block_section(footer, TIER_SECTION_IDS), HEAD_BYTES);
    return tier_reference_at(list, bucket_of(hash, list.n / TIER_REFERENCE_BYTES), out) &&
           out->block_bytes > 0;
}

bool tier_ids_next(struct slice bucket, uint32_t hash, uint64_t least, uint32_t *position)
{
    size_t n = bucket.n / ENTRY_BYTES, low = 0, high = n;
    if (least > UINT32_MAX)
        return false;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (be64_get(bucket.p + middle * ENTRY_BYTES) < ((uint64_t)hash << 32 | least))
            low = middle + 1;
        else
            high = middle;
    }
    if (low == n || be32_get(bucket.p + low * ENTRY_BYTES) != hash)
        return false;
    *position = be32_get(bucket.p + low * ENTRY_BYTES + 4);
    return true;
}
