/* The filter is a list of hash tables with linear probing. A slot has the partition in its low
 * bits and a fingerprint of the ID in the others. It lacks the bits that chose its position, so a
 * table cannot grow. Pairs go into the newest table, and expire with their whole table. */
#include "broker/partitions/once/id_filter.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"

enum {
    SLOTS_LEAST = 256,
    SLOTS_MOST = 1 << 20,
    GROWTH = 4,
    TABLES_PER_KEEP = 4, /* a table takes pairs for at most this fraction of keep_ms */
};

struct id_filter_table {
    struct id_filter_table *older;
    int64_t first_ms, last_ms; /* of its additions */
    uint32_t slots_n, used_n;  /* slots_n is a power of two */
    uint32_t slot[];           /* 0: free */
};

struct probe {
    uint32_t position, slot;
    uint32_t partition_mask;
};

static struct probe probe_of(const struct id_filter *f, const uint8_t *id, int32_t partition)
{
    ASSERT(partition >= 0 && partition < f->partitions_n);
    uint64_t hash = hash_bytes(slice_of(id, ID_FILTER_KEY_BYTES), f->seed);
    uint32_t mask = UINT32_MAX >> __builtin_clz((uint32_t)f->partitions_n);
    uint32_t fingerprint = (uint32_t)(hash >> 32) & ~mask;
    return (struct probe){.position = (uint32_t)hash,
                          .slot = (fingerprint ? fingerprint : ~mask) | (uint32_t)partition,
                          .partition_mask = mask};
}

/* The position of the pair, or else of the free slot that would take it. */
static uint32_t table_seek(const struct id_filter_table *t, struct probe p)
{
    uint32_t at = p.position & (t->slots_n - 1);
    while (t->slot[at] != 0 && t->slot[at] != p.slot)
        at = (at + 1) & (t->slots_n - 1);
    return at;
}

static size_t table_bytes(uint32_t slots_n)
{
    return sizeof(struct id_filter_table) + (size_t)slots_n * sizeof(uint32_t);
}

static bool table_is_full(const struct id_filter_table *t)
{
    return t->used_n >= t->slots_n / 4 * 3;
}

/* The size of the table after `t`, which may be NULL. */
static uint32_t next_slots_n(const struct id_filter_table *t)
{
    uint32_t n = SLOTS_LEAST;
    while (t && n < SLOTS_MOST && n < t->used_n * (table_is_full(t) ? GROWTH : 2))
        n *= 2;
    return n;
}

static void free_from(struct id_filter *f, struct id_filter_table **first)
{
    while (*first) {
        struct id_filter_table *t = *first;
        *first = t->older;
        f->size_bytes -= table_bytes(t->slots_n);
        mem_free(t);
    }
}

void id_filter_clear(struct id_filter *f)
{
    free_from(f, &f->newest);
    ASSERT(f->size_bytes == 0);
}

bool id_filter_add(struct id_filter *f, const uint8_t *id, int32_t partition, int64_t now_ms,
                   size_t room_bytes)
{
    struct id_filter_table *t = f->newest;
    if (!t || table_is_full(t) || now_ms - t->first_ms > f->keep_ms / TABLES_PER_KEEP) {
        uint32_t slots_n = next_slots_n(t);
        if (table_bytes(slots_n) > room_bytes)
            return false;
        t = mem_zalloc(1, table_bytes(slots_n));
        t->older = f->newest;
        t->first_ms = now_ms;
        t->slots_n = slots_n;
        f->newest = t;
        f->size_bytes += table_bytes(slots_n);
    }
    struct probe p = probe_of(f, id, partition);
    uint32_t at = table_seek(t, p);
    t->used_n += t->slot[at] == 0;
    t->slot[at] = p.slot;
    t->last_ms = now_ms;
    return true;
}

bool id_filter_has(const struct id_filter *f, const uint8_t *id, int32_t partition)
{
    struct probe p = probe_of(f, id, partition);
    for (const struct id_filter_table *t = f->newest; t; t = t->older)
        if (t->slot[table_seek(t, p)] != 0)
            return true;
    return false;
}

bool id_filter_has_elsewhere(const struct id_filter *f, const uint8_t *id, int32_t partition)
{
    struct probe p = probe_of(f, id, partition);
    for (const struct id_filter_table *t = f->newest; t; t = t->older) {
        uint32_t last = t->slots_n - 1;
        for (uint32_t at = p.position & last; t->slot[at] != 0; at = (at + 1) & last)
            if (t->slot[at] != p.slot && (t->slot[at] ^ p.slot) <= p.partition_mask)
                return true;
    }
    return false;
}

int64_t id_filter_expire(struct id_filter *f, int64_t now_ms)
{
    int64_t next_ms = INT64_MAX;
    struct id_filter_table **at = &f->newest;
    for (; *at && (*at)->last_ms + f->keep_ms >= now_ms; at = &(*at)->older)
        next_ms = (*at)->last_ms + f->keep_ms + 1;
    free_from(f, at);
    return next_ms;
}
