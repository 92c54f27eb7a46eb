/* The changes that wait, as a part of views. */
#include "base/mem.h"
#include "catalogue/internal.h"

#include <stdatomic.h>

struct part_changes {
    _Atomic uint32_t refs;
    size_t n;
    struct view_change *item; /* in the arena, as its slices are */
    struct arena arena;
};

void part_changes_unref(struct part_changes *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    arena_free(&p->arena);
    mem_free(p);
}

static struct part_changes *changes_all(struct catalogue *c)
{
    struct part_changes *p = MEM_NEW(struct part_changes);
    atomic_init(&p->refs, 1);
    arena_init(&p->arena, 0);
    p->item = arena_zalloc(&p->arena, CATALOGUE_CHANGES_MAX, sizeof *p->item);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM change ORDER BY id");
    while (rows_step(st) && p->n < CATALOGUE_CHANGES_MAX) {
        struct row r;
        rows_column_row(st, TABLE_CHANGE, &r);
        p->item[p->n++] = (struct view_change){
            .id = (int32_t)r.cell[CHANGE_ID].i,
            .principal = arena_copy(&p->arena, r.cell[CHANGE_PRINCIPAL].b),
            .team = arena_copy(&p->arena, r.cell[CHANGE_TEAM].b),
            .summary = arena_copy(&p->arena, r.cell[CHANGE_SUMMARY].b),
            .call = arena_copy(&p->arena, r.cell[CHANGE_REQUEST].b),
            .created_ms = r.cell[CHANGE_CREATED].i,
            .expires_ms = r.cell[CHANGE_EXPIRES].i,
            .rev = r.rev,
        };
    }
    sqlite3_finalize(st);
    return p;
}

void build_changes(struct catalogue *c, struct view_full *full, const struct view_full *old,
                   const struct touched *t)
{
    struct part_changes *before = old->parts.changes;
    if (!c->rows.newer)
        return;
    if (t->changes || t->everything) {
        full->parts.changes = changes_all(c);
    } else if (before) {
        atomic_fetch_add_explicit(&before->refs, 1, memory_order_relaxed);
        full->parts.changes = before;
    }
}

size_t view_changes_n(const struct view *v)
{
    const struct part_changes *p = full_of(v)->parts.changes;
    return p ? p->n : 0;
}

const struct view_change *view_change_at(const struct view *v, size_t i)
{
    return &full_of(v)->parts.changes->item[i];
}

const struct view_change *view_change_by_id(const struct view *v, int32_t id)
{
    for (size_t i = 0; i < view_changes_n(v); i++)
        if (view_change_at(v, i)->id == id)
            return view_change_at(v, i);
    return NULL;
}
