/* Settings of consumer groups, from rows to views. */
#include "catalogue/groups/group_settings.h"

#include "base/mem.h"
#include "catalogue/internal.h"

#include <stdlib.h>

/* Immutable once created; shared by views until a setting changes. */
struct part_groups {
    struct view_group *group; /* sorted by ID */
    size_t n;
    struct arena arena;
};

static int by_id(const void *a, const void *b)
{
    return slice_cmp(((const struct view_group *)a)->id, ((const struct view_group *)b)->id);
}

struct part_groups *part_groups_make(struct catalogue *c)
{
    struct part_groups *p = MEM_NEW(struct part_groups);
    size_t cap = 0, skip = sizeof META_GROUP - 1;
    arena_init(&p->arena, 0);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM meta WHERE name GLOB '" META_GROUP "*'");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        struct slice name = r.cell[META_NAME].b;
        uint64_t both = (uint64_t)r.cell[META_NUMBER].i;
        MEM_ROOM(p->group, p->n, cap, 4);
        p->group[p->n++] = (struct view_group){
            .id = arena_copy(&p->arena, slice_of(name.p + skip, name.n - skip)),
            .ms = {(int32_t)(both >> 32), (int32_t)(both & INT32_MAX)},
            .share = share_settings_decode(arena_copy(&p->arena, r.cell[META_CONTENT].b))};
    }
    sqlite3_finalize(st);
    if (p->n > 1)
        qsort(p->group, p->n, sizeof *p->group, by_id);
    return p;
}

void part_groups_free(struct part_groups *p)
{
    mem_free(p->group);
    arena_free(&p->arena);
    mem_free(p);
}

const struct view_group *part_groups_list(const struct part_groups *p, size_t *n)
{
    *n = p ? p->n : 0;
    return p ? p->group : NULL;
}

struct view_group view_group_of(const struct view *v, struct slice id)
{
    struct view_group none = {.id = id};
    const struct view_group *g =
        v->groups_n ? bsearch(&none, v->group, v->groups_n, sizeof none, by_id) : NULL;
    return g ? *g : none;
}

const char *view_group_setting_name(enum view_group_setting setting)
{
    return setting == GROUP_SESSION_TIMEOUT ? "consumer.session.timeout.ms"
                                            : "consumer.heartbeat.interval.ms";
}
