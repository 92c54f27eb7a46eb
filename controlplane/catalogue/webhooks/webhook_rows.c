/* The keys and the state of webhooks, from rows to views. */
#include "base/mem.h"
#include "catalogue/internal.h"
#include "catalogue/values.h"
#include "catalogue/webhooks/webhooks.h"

#include <stdlib.h>

/* Immutable once created; shared by views until a row changes. */
struct part_webhooks {
    struct view_webhook *item; /* sorted by name */
    size_t n;
    struct arena arena;
};

struct slice webhook_state_encode(const struct view_webhook *w, enum view_level level,
                                  struct arena *a)
{
    struct bytes row = {0};
    pack_webhook(&row, w, level);
    struct slice content = arena_copy(a, bytes_slice(&row));
    bytes_free(&row);
    return content;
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
    arena_init(&p->arena, 0);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM meta WHERE name GLOB '" META_WEBHOOK
                                            "*' ORDER BY name");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        struct slice name = r.cell[META_NAME].b;
        struct view_webhook w = {
            .name = arena_copy(&p->arena, slice_of(name.p + skip, name.n - skip)), .rev = r.rev};
        struct unpack u = unpack_of(arena_copy(&p->arena, r.cell[META_CONTENT].b));
        if (!unpack_webhook(&u, NULL, &w))
            continue;
        MEM_ROOM(p->item, p->n, cap, 4);
        p->item[p->n++] = w;
    }
    sqlite3_finalize(st);
    return p;
}

void part_webhooks_free(struct part_webhooks *p)
{
    mem_free(p->item);
    arena_free(&p->arena);
    mem_free(p);
}

const struct view_webhook *view_webhook_by_name(const struct view *v, struct slice name)
{
    const struct part_webhooks *p = full_of(v)->parts.meta.webhooks;
    struct view_webhook key = {.name = name};
    return p && p->n ? bsearch(&key, p->item, p->n, sizeof key, by_name) : NULL;
}
