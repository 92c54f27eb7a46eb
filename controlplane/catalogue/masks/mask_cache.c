#include "catalogue/masks/mask_cache.h"

#include "base/mem.h"

#include <stdatomic.h>

/* The lock is held only to copy a pointer and count a reference. */
static void lock_mask(struct leaf_body *b)
{
    while (atomic_exchange_explicit(&b->mask_is_locked, true, memory_order_acquire)) {
    }
}

static void unlock_mask(struct leaf_body *b)
{
    atomic_store_explicit(&b->mask_is_locked, false, memory_order_release);
}

struct view_mask *mask_cache_get(struct leaf_body *b, int64_t revision)
{
    lock_mask(b);
    struct view_mask *m = b->mask && b->mask->revision == revision ? b->mask : NULL;
    if (m)
        atomic_fetch_add_explicit(&m->refs, 1, memory_order_relaxed);
    unlock_mask(b);
    return m;
}

void mask_cache_put(struct leaf_body *b, struct view_mask *m)
{
    atomic_fetch_add_explicit(&m->refs, 1, memory_order_relaxed);
    lock_mask(b);
    struct view_mask *replaced = b->mask;
    b->mask = m;
    unlock_mask(b);
    view_mask_close(replaced);
}

void view_mask_close(struct view_mask *m)
{
    if (!m || atomic_fetch_sub_explicit(&m->refs, 1, memory_order_acq_rel) != 1)
        return;
    schema_mask_free(m->value.mask);
    schema_mask_free(m->key.mask);
    arena_free(&m->arena);
    mem_free(m);
}
