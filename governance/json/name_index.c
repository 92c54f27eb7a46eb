#include "json/name_index.h"

#include <stdlib.h>

/* False: the item's neighbourhood is full. */
static bool index_insert(const struct name_index *index, struct name_slot *slots, uint32_t i)
{
    struct slice name = *name_index_item(index, i);
    uint32_t hash = json_name_hash(name);
    for (uint32_t probe = 0; probe < NAME_PROBES_MAX; probe++) {
        struct name_slot *slot = &slots[(hash + probe) & index->size];
        if (slot->number == 0) {
            *slot = (struct name_slot){hash, i + 1};
            return true;
        }
        if (slot->hash == hash && slice_eq(*name_index_item(index, slot->number - 1), name))
            return true;
    }
    return false;
}

static struct name_index index_sorted(struct name_index index, uint32_t n, struct arena *a)
{
    struct json_member *sorted = arena_alloc(a, n * sizeof *sorted);
    index.size = 0;
    for (uint32_t i = 0; i < n; i++)
        if (name_index_item(&index, i)->p != NULL)
            sorted[index.size++] = (struct json_member){*name_index_item(&index, i), i};
    qsort(sorted, index.size, sizeof *sorted, json_member_cmp);
    index.sorted = sorted;
    return index;
}

struct name_index name_index_new(const void *items, uint32_t n, uint32_t item_bytes,
                                 struct arena *a)
{
    struct name_index index = {.items = items, .item_bytes = item_bytes};
    if (n == 0)
        return index;
    while (index.size < 2 * n - 1)
        index.size = 2 * index.size + 1;
    struct name_slot *slots = arena_zalloc(a, (size_t)index.size + 1, sizeof *slots);
    for (uint32_t i = 0; i < n; i++)
        if (name_index_item(&index, i)->p != NULL && !index_insert(&index, slots, i))
            return index_sorted(index, n, a);
    index.slot = slots;
    return index;
}

const void *name_index_search(const struct name_index *index, struct slice name)
{
    uint32_t low = 0, high = index->size;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (slice_cmp(index->sorted[middle].name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    bool found = low < index->size && slice_eq(index->sorted[low].name, name);
    return found ? name_index_item(index, index->sorted[low].node) : NULL;
}
