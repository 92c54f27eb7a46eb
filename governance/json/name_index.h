/* Finds an item of an immutable array by its name. json_name_hash is not secret, so names can be
 * chosen to collide. Such names are sorted instead, and no search takes more than NAME_PROBES_MAX
 * comparisons. */
#ifndef JSON_NAME_INDEX_H
#define JSON_NAME_INDEX_H

#include "base/arena.h"
#include "base/json_text.h"

enum { NAME_PROBES_MAX = 64 };

struct name_slot {
    uint32_t hash;
    uint32_t number; /* of the item, from 1; 0: the slot is free */
};

struct name_index {
    const uint8_t *items;
    const struct name_slot *slot;     /* NULL: the names are sorted */
    const struct json_member *sorted; /* `node` is the index of the item */
    uint32_t size;                    /* of `slot` minus 1, or of `sorted` */
    uint32_t item_bytes;
};

/* Each item begins with its name, a slice. Items with a NULL name are left out, and of equal names
 * the first is found. The index borrows the items, and the arena owns its memory. */
struct name_index name_index_new(const void *items, uint32_t n, uint32_t item_bytes,
                                 struct arena *a);
const void *name_index_search(const struct name_index *index, struct slice name);

/* slice_eq for texts that are mostly short: a call of memcmp takes longer than these. */
static inline bool text_eq(struct slice a, struct slice b)
{
    uint64_t x[2], y[2];
    uint32_t v[2], w[2];
    if (a.n != b.n || a.n > 16 || a.n < 4)
        return slice_eq(a, b);
    if (a.n < 8) { /* the two halves overlap */
        memcpy(&v[0], a.p, 4);
        memcpy(&v[1], a.p + a.n - 4, 4);
        memcpy(&w[0], b.p, 4);
        memcpy(&w[1], b.p + b.n - 4, 4);
        return v[0] == w[0] && v[1] == w[1];
    }
    memcpy(&x[0], a.p, 8);
    memcpy(&x[1], a.p + a.n - 8, 8);
    memcpy(&y[0], b.p, 8);
    memcpy(&y[1], b.p + b.n - 8, 8);
    return x[0] == y[0] && x[1] == y[1];
}

static inline const struct slice *name_index_item(const struct name_index *index, uint32_t i)
{
    return (const void *)(index->items + (size_t)i * index->item_bytes);
}

/* `hash` is the name's json_name_hash. Returns the item, or NULL. A zeroed index is empty. */
static inline const void *name_index_find(const struct name_index *index, struct slice name,
                                          uint32_t hash)
{
    if (index->slot == NULL)
        return index->size == 0 ? NULL : name_index_search(index, name);
    for (uint32_t probe = 0; probe < NAME_PROBES_MAX; probe++) {
        const struct name_slot *slot = &index->slot[(hash + probe) & index->size];
        if (slot->number == 0)
            break;
        if (slot->hash == hash && text_eq(*name_index_item(index, slot->number - 1), name))
            return name_index_item(index, slot->number - 1);
    }
    return NULL;
}

#endif
