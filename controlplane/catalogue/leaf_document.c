/* The leaf of a document, with the indexes of a Producer. */
#include "catalogue/leaf.h"

#include "base/mem.h"
#include "catalogue/document_row.h"
#include "catalogue/proofs/retired_keys.h"
#include "policy/name_list.h"

/* For lookups by a key's ID or by a principal. */
static void index_producer(struct leaf_document *leaf)
{
    struct arena *a = &leaf->document->arena;
    const struct producer *p = &leaf->document->producer;
    leaf->key = mem_zalloc(p->keys_n + 1, sizeof *leaf->key);
    leaf->principal = mem_zalloc(p->principals.n + 1, sizeof *leaf->principal);
    for (size_t i = 0; i < p->keys_n; i++) {
        const char *kid = arena_printf(a, "%.*s/%.*s", SLICE_FMT(p->name), SLICE_FMT(p->key[i].id));
        leaf->key[leaf->keys_n++] = (struct view_key){slice_str(kid), p, &p->key[i]};
    }
    for (size_t i = 0; i < p->principals.n; i++) {
        size_t k = 0;
        while (k < i && !slice_eq(p->principals.item[k], p->principals.item[i]))
            k++;
        if (k == i) /* not named before */
            leaf->principal[leaf->principals_n++] =
                (struct leaf_principal){p->principals.item[i], p};
    }
}

static void index_internal_topics(struct leaf_document *leaf)
{
    const struct producer *p = &leaf->document->producer;
    if (p->internal.n == 0)
        return;
    const char *team =
        arena_printf(&leaf->document->arena, INTERNAL_TEAM_KEY "%.*s", SLICE_FMT(p->team));
    leaf->internal = mem_zalloc(p->internal.n + 1, sizeof *leaf->internal);
    leaf->internal[leaf->internals_n++] = (struct leaf_principal){slice_str(team), p};
    for (size_t i = 0; i < p->internal.n; i++)
        if (!name_list_has((struct name_list){p->internal.item, i}, p->internal.item[i]))
            leaf->internal[leaf->internals_n++] = (struct leaf_principal){p->internal.item[i], p};
}

struct leaf_document *leaf_document_of(struct document *d)
{
    struct leaf_document *leaf = MEM_NEW(struct leaf_document);
    atomic_init(&leaf->refs, 1);
    leaf->document = d;
    leaf->v = (struct view_document){.kind = d->kind, .name = d->name, .document = d};
    if (d->kind == DOCUMENT_PRODUCER) {
        index_producer(leaf);
        index_internal_topics(leaf);
    }
    return leaf;
}

static void load_keys(struct catalogue *c, struct document *d)
{
    if (!c->keys)
        c->keys = rows_query(&c->rows, "SELECT * FROM producer_key WHERE producer=? AND state<2"
                                       " ORDER BY position");
    struct producer *p = &d->producer;
    struct producer_key *list =
        arena_zalloc(&d->arena, CATALOGUE_KEYS_PER_PRODUCER_MAX, sizeof *list);
    size_t n = 0;
    rows_bind_slice(c->keys, 1, p->name, true);
    while (rows_step(c->keys) && n < CATALOGUE_KEYS_PER_PRODUCER_MAX) {
        struct row r;
        rows_column_row(c->keys, TABLE_KEY, &r);
        list[n++] = key_of_row(&r, &d->arena);
    }
    sqlite3_reset(c->keys);
    p->key = list;
    p->keys_n = n;
}

struct leaf_document *leaf_document_make(struct catalogue *c, const struct row *row)
{
    struct row r = *row;
    struct document *d = document_of(document_row_text(&r)->b);
    if (d->kind == DOCUMENT_PRODUCER)
        load_keys(c, d);
    struct leaf_document *leaf = leaf_document_of(d);
    leaf->v.version = row->rev;
    leaf->v.updated_ms = document_row_updated(&r)->i;
    if (row->table->id == TABLE_DOCUMENT)
        leaf->v.unchecked = arena_copy(&leaf->document->arena, row->cell[DOCUMENT_ROW_UNCHECKED].b);
    return leaf;
}
