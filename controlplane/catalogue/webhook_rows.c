/* The keys and the state of webhooks, from rows to views. */
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/internal.h"
#include "catalogue/webhooks.h"

#include <stdatomic.h>
#include <stdlib.h>

/* A row holds old_until_ms, disabled_version, the keys and the old keys. */
enum {
    KEYS_BYTES = WEBHOOK_SECRET_MAX_BYTES + 1 + WEBHOOK_SEED_BYTES,
    KEYS_AT = 16,
    ROW_BYTES = KEYS_AT + 2 * KEYS_BYTES,
};
_Static_assert(sizeof(struct webhook_keys) == KEYS_BYTES, "the struct is the stored form");

/* Immutable once created; shared by views until a row changes. */
struct part_webhooks {
    _Atomic uint32_t refs;
    struct view_webhook *item; /* sorted by name */
    size_t n;
    struct arena arena;
};

struct slice webhook_state_encode(const struct view_webhook *w, struct arena *a)
{
    uint8_t *p = arena_alloc(a, ROW_BYTES);
    be64_put(p, (uint64_t)w->old_until_ms);
    be64_put(p + 8, w->disabled_version);
    memcpy(p + KEYS_AT, &w->keys, KEYS_BYTES);
    memcpy(p + KEYS_AT + KEYS_BYTES, &w->old_keys, KEYS_BYTES);
    return slice_of(p, ROW_BYTES);
}

static bool decode(struct slice content, struct view_webhook *w)
{
    if (content.n < ROW_BYTES)
        return false;
    w->old_until_ms = (int64_t)be64_get(content.p);
    w->disabled_version = be64_get(content.p + 8);
    memcpy(&w->keys, content.p + KEYS_AT, KEYS_BYTES);
    memcpy(&w->old_keys, content.p + KEYS_AT + KEYS_BYTES, KEYS_BYTES);
    return w->keys.secret_n <= WEBHOOK_SECRET_MAX_BYTES &&
           w->old_keys.secret_n <= WEBHOOK_SECRET_MAX_BYTES;
}

static int by_name(const void *a, const void *b)
{
    return slice_cmp(((const struct view_webhook *)a)->name,
                     ((const struct view_webhook *)b)->name);
}

struct part_webhooks *part_webhooks_make(struct catalogue *c)
{
    struct part_webhooks *p = MEM_NEW(struct part_webhooks);
    size_t cap = 0, skip = sizeof META_WEBHOOK - 1;
    atomic_init(&p->refs, 1);
    arena_init(&p->arena, 0);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM meta WHERE name GLOB '" META_WEBHOOK
                                            "*' ORDER BY name");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        struct slice name = r.cell[META_NAME].b;
        struct view_webhook w = {
            .name = arena_copy(&p->arena, slice_of(name.p + skip, name.n - skip)), .rev = r.rev};
        if (!decode(r.cell[META_CONTENT].b, &w))
            continue;
        MEM_ROOM(p->item, p->n, cap, 4);
        p->item[p->n++] = w;
    }
    sqlite3_finalize(st);
    return p;
}

struct part_webhooks *part_webhooks_ref(struct part_webhooks *p)
{
    if (p)
        atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
    return p;
}

void part_webhooks_unref(struct part_webhooks *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    mem_free(p->item);
    arena_free(&p->arena);
    mem_free(p);
}

const struct view_webhook *view_webhook_by_name(const struct view *v, struct slice name)
{
    const struct part_webhooks *p = full_of(v)->parts.webhooks;
    struct view_webhook key = {.name = name};
    return p && p->n ? bsearch(&key, p->item, p->n, sizeof key, by_name) : NULL;
}
