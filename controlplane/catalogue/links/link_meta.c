/* The secrets of links, the cluster IDs of their sources, the topics that they skip and the
 * documents that they own. */
#include "base/mem.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/links/link_scope.h"
#include "policy/limits.h"

#include <stdio.h>
#include <stdlib.h>

enum { ROW_NAME_MAX_BYTES = 32 + POLICY_NAME_MAX + POLICY_TOPIC_NAME_MAX };

struct link_meta {
    struct slice name, value;
    int64_t number;
};

/* Immutable once created; shared by views until a row changes. */
struct part_links {
    struct link_meta *row; /* sorted by name */
    size_t n;
    struct arena arena;
};

struct row link_meta_row(enum meta_key key, struct slice link, struct slice content,
                         struct arena *a)
{
    return meta_row_named(arena_printf(a, "%s%.*s", meta_name(key), SLICE_FMT(link)), 0, content);
}

struct row link_skip_row(struct slice link, struct slice topic, struct arena *a)
{
    const char *both = arena_printf(a, "%.*s/%.*s", SLICE_FMT(link), SLICE_FMT(topic));
    return link_meta_row(META_KEY_LINK_SKIP, slice_str(both), SLICE_LIT(""), a);
}

struct row link_owner_row(enum document_kind kind, struct slice name, struct slice link,
                          struct arena *a)
{
    const char *both = arena_printf(a, "%s/%.*s", document_kind_name(kind), SLICE_FMT(name));
    return link_meta_row(META_KEY_LINK_OWNER, slice_str(both), link, a);
}

struct part_links *part_links_make(struct catalogue *c)
{
    struct part_links *p = MEM_NEW(struct part_links);
    size_t cap = 0;
    arena_init(&p->arena, 0);
    sqlite3_stmt *st =
        rows_query(&c->rows, "SELECT * FROM meta WHERE name GLOB 'link_*' ORDER BY name");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        MEM_ROOM(p->row, p->n, cap, 4);
        p->row[p->n++] = (struct link_meta){arena_copy(&p->arena, r.cell[META_NAME].b),
                                            arena_copy(&p->arena, r.cell[META_CONTENT].b),
                                            r.cell[META_NUMBER].i};
    }
    (void)sqlite3_finalize(st);
    return p;
}

void part_links_free(struct part_links *p)
{
    mem_free(p->row);
    arena_free(&p->arena);
    mem_free(p);
}

static int compare_name(const void *name, const void *row)
{
    return slice_cmp(slice_str(name), ((const struct link_meta *)row)->name);
}

static const struct link_meta *find(const struct view *v, enum meta_key key, struct slice link,
                                    struct slice topic)
{
    const struct part_links *p = full_of(v)->parts.meta.links;
    char name[ROW_NAME_MAX_BYTES];
    if (!p || !p->n || !link.n)
        return NULL;
    (void)snprintf(name, sizeof name, "%s%.*s%s%.*s", meta_name(key), SLICE_FMT(link),
                   topic.n ? "/" : "", SLICE_FMT(topic));
    return bsearch(name, p->row, p->n, sizeof *p->row, compare_name);
}

struct slice link_meta_content(const struct view *v, enum meta_key key, struct slice name)
{
    const struct link_meta *row = find(v, key, name, SLICE_LIT(""));
    return row ? row->value : SLICE_LIT("");
}

struct slice view_link_owner(const struct view *v, enum document_kind kind, struct slice name)
{
    const struct link_meta *row =
        kind == DOCUMENT_GRANT || kind == DOCUMENT_QUOTA
            ? find(v, META_KEY_LINK_OWNER, slice_str(document_kind_name(kind)), name)
            : NULL;
    return row ? row->value : SLICE_LIT("");
}

bool view_link_has_handed_over(const struct view *v, enum document_kind kind, struct slice name)
{
    const struct link_meta *row =
        find(v, META_KEY_LINK_OWNER, slice_str(document_kind_name(kind)), name);
    return row && row->number == LINK_OWNER_HANDED_OVER;
}

bool link_has_skip_row(const struct view *v, struct slice link, struct slice topic)
{
    return find(v, META_KEY_LINK_SKIP, link, topic) != NULL;
}

struct name_list link_skipped(const struct view *v, struct slice link, struct arena *a)
{
    const struct part_links *p = full_of(v)->parts.meta.links;
    struct slice prefix = link_skip_row(link, SLICE_LIT(""), a).cell[META_NAME].b;
    struct name_list list = {arena_zalloc(a, p->n + 1, sizeof *list.item), 0};
    for (size_t i = 0; i < p->n; i++)
        if (slice_starts(p->row[i].name, prefix))
            list.item[list.n++] = slice_from(p->row[i].name, prefix.n);
    return list;
}
