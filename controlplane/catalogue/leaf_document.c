/* The leaf of a document, with the indexes of a Producer. */
#include "catalogue/leaf.h"

#include "base/mem.h"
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
