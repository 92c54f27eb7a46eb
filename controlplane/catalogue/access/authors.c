#include "catalogue/access/authors.h"

#include "base/mem.h"
#include "catalogue/internal.h"
#include "policy/access/ownership.h"

struct part_authors {
    struct map by_team[DOCUMENT_KINDS]; /* name -> anything */
    const struct part_authors *base;    /* of a previewed view, which has only the exceptions */
};

struct row team_author_row(enum document_kind kind, struct slice name, struct arena *a)
{
    return meta_row_named(arena_printf(a, "%s%s/%.*s", meta_name(META_KEY_TEAM_AUTHOR),
                                       document_kind_name(kind), SLICE_FMT(name)),
                          0, SLICE_LIT(""));
}

struct part_authors *part_authors_make(struct catalogue *c)
{
    struct part_authors *p = MEM_NEW(struct part_authors);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM meta WHERE name GLOB 'team_author/*'");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        struct slice name =
            slice_from(r.cell[META_NAME].b, strlen(meta_name(META_KEY_TEAM_AUTHOR)));
        if (slice_take(&name, "Grant/"))
            map_put(&p->by_team[DOCUMENT_GRANT], name, p);
        else if (slice_take(&name, "Webhook/"))
            map_put(&p->by_team[DOCUMENT_WEBHOOK], name, p);
        else if (slice_take(&name, "Policy/"))
            map_put(&p->by_team[DOCUMENT_POLICY], name, p);
    }
    (void)sqlite3_finalize(st);
    return p;
}

void part_authors_free(struct part_authors *p)
{
    for (size_t kind = 0; kind < DOCUMENT_KINDS; kind++)
        map_free(&p->by_team[kind]);
    mem_free(p);
}

struct part_authors *part_authors_extend(const struct part_authors *base)
{
    struct part_authors *p = MEM_NEW(struct part_authors);
    p->base = base;
    return p;
}

void part_authors_reverse(struct part_authors *p, enum document_kind kind, struct slice name)
{
    map_put(&p->by_team[kind], name, p);
}

static bool has_mark(const struct part_authors *p, enum document_kind kind, struct slice name)
{
    return p && map_get(&p->by_team[kind], name) != NULL;
}

bool view_is_by_team(const struct view *v, enum document_kind kind, struct slice name)
{
    const struct part_authors *p = full_of(v)->parts.meta.authors;
    return p && has_mark(p, kind, name) != has_mark(p->base, kind, name);
}

bool view_grant_is_requested(const struct view *v, const struct grant *g)
{
    return grant_is_requested(g) && view_is_by_team(v, DOCUMENT_GRANT, g->name);
}
