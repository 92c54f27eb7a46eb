/* Copy-on-write sorted lists of pointers, shared between views. A list consists of chunks and a
 * short index of the chunks. A change copies the index and the affected chunks, and shares the
 * rest with the previous list. Lists are immutable and chunks are reference-counted, so any
 * thread may read or free a list. Internal to this module. */
#ifndef CATALOGUE_SORTED_H
#define CATALOGUE_SORTED_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SORTED_CHUNK = 128 };

struct sorted_chunk {
    _Atomic uint32_t refs;
    uint32_t n;
    const void *item[];
};

struct sorted {
    size_t n;
    struct sorted_part {
        struct sorted_chunk *chunk; /* a reference; never empty */
        size_t from;                /* number of items before this chunk */
    } * part;                       /* owned */
    size_t parts_n;
};

/* Describes the items of a list. No two items compare equal. */
struct sorted_kind {
    int (*compare)(const void *a, const void *b);
    /* Take and drop the list's reference to an item. If NULL, something else must keep the items
     * alive for as long as the list exists. */
    void (*take)(const void *item);
    void (*drop)(const void *item);
};

/* Removes `old` and inserts `now`; either may be NULL. If both are set, they compare equal. A
 * reference to `now` is transferred to the list. */
struct sorted_change {
    const void *old, *now;
};

/* Returns a new list with the changes applied, sorting `change` in place. `from` may be empty
 * (all zero). */
struct sorted sorted_change(const struct sorted *from, struct sorted_change *change, size_t n,
                            const struct sorted_kind *kind);
void sorted_free(struct sorted *s, const struct sorted_kind *kind);

const void *sorted_at(const struct sorted *s, size_t i);
/* Returns the index of the first item that does not sort before the key, or s->n if there is
 * none. `compare` compares an item with the key. */
size_t sorted_find(const struct sorted *s, int (*compare)(const void *item, const void *key),
                   const void *key);
/* The first item that equals the key, or NULL. */
const void *sorted_get(const struct sorted *s, int (*compare)(const void *item, const void *key),
                       const void *key);

/* Iterates in order over the differences between two lists. The cost depends on the differences,
 * not on the list sizes. Initialize by setting the two lists and zeroing the rest. */
struct sorted_diff {
    const struct sorted *old, *now;
    size_t old_part, old_at, now_part, now_at;
};
/* Returns false at the end. Otherwise yields a removed item, an added item, or two items that
 * compare equal. */
bool sorted_diff_next(struct sorted_diff *d, int (*compare)(const void *a, const void *b),
                      const void **old, const void **now);

#endif
