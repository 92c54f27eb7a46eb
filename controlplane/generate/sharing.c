#include "generate/sharing.h"

#include "base/check.h"

#include <stdlib.h>

struct first_class {
    struct slice module, name;
};

struct class_node {
    const struct module_class *c;
    uint64_t own;        /* of its name and shape */
    size_t reached_from; /* the number of the latest search that has found it */
};

struct class_graph {
    struct class_node *node; /* in the order of the module's text */
    size_t *pending;         /* indexes of nodes */
    struct map by_name;
    size_t n;
};

static uint64_t name_hash(const struct module_class *c)
{
    uint64_t hash = hash_bytes(c->identity, 0);
    for (; c->parent; c = c->parent)
        hash = hash_bytes(c->parent->identity, hash);
    return hash;
}

static int compare_places(const void *a, const void *b)
{
    size_t first = ((const struct class_node *)a)->c->start;
    size_t second = ((const struct class_node *)b)->c->start;
    return (first > second) - (first < second);
}

static void graph_build(struct class_graph *g, const struct module *m)
{
    g->node = arena_zalloc(m->arena, m->classes.n, sizeof *g->node);
    g->pending = arena_zalloc(m->arena, m->classes.n, sizeof *g->pending);
    for (const struct module_class *c = m->made; c; c = c->next)
        g->node[g->n++] = (struct class_node){
            .c = c, .own = hash_bytes(slice_of(&c->shape, sizeof c->shape), name_hash(c))};
    qsort(g->node, g->n, sizeof *g->node, compare_places);
    for (size_t i = 0; i < g->n; i++)
        map_put(&g->by_name, g->node[i].c->name, &g->node[i]);
}

/* Returns a hash of the class and of all that it leads to. */
static uint64_t class_signature(struct class_graph *g, size_t index)
{
    uint64_t sum = 0;
    size_t pending_n = 0;
    g->pending[pending_n++] = index;
    g->node[index].reached_from = index + 1;
    while (pending_n > 0) {
        const struct class_node *node = &g->node[g->pending[--pending_n]];
        sum += node->own;
        for (struct slice rest = node->c->types, word; type_next_word(&rest, &word);) {
            struct class_node *used = map_get(&g->by_name, word);
            if (used && used->reached_from != index + 1) {
                used->reached_from = index + 1;
                g->pending[pending_n++] = (size_t)(used - g->node);
            }
        }
    }
    return hash_bytes(slice_of(&sum, sizeof sum), g->node[index].own);
}

static void put_assignment(struct module *m, struct slice module_name, struct slice name,
                           const struct first_class *first, struct bytes *out)
{
    bytes_printf(out, "\n\n%.*s = ", SLICE_FMT(name));
    if (!slice_eq(first->module, module_name)) {
        const char *import = arena_printf(m->arena, "from . import %.*s as _of_%.*s\n",
                                          SLICE_FMT(first->module), SLICE_FMT(first->module));
        if (!strstr(bytes_cstr(&m->imports), import))
            bytes_add_str(&m->imports, import);
        bytes_printf(out, "_of_%.*s.", SLICE_FMT(first->module));
    }
    bytes_printf(out, "%.*s\n", SLICE_FMT(first->name));
    m->has_shared = true;
}

void sharing_apply(struct module *m, struct slice module_name)
{
    struct class_graph g = {0};
    struct bytes text = {0};
    size_t end = 0;
    if (!m->made)
        return;
    graph_build(&g, m);
    for (size_t i = 0; i < g.n; i++) {
        const struct module_class *c = g.node[i].c;
        uint64_t signature = class_signature(&g, i);
        struct slice key = slice_of(&signature, sizeof signature);
        struct first_class *first = map_get(m->shared, key);
        ASSERT(c->start == end);
        end = c->end;
        if (first) {
            put_assignment(m, module_name, c->name, first, &text);
            continue;
        }
        first = arena_alloc(m->arena, sizeof *first);
        *first = (struct first_class){module_name, c->name};
        map_put(m->shared, key, first);
        bytes_add(&text, m->text.p + c->start, c->end - c->start);
    }
    ASSERT(end == m->text.n);
    bytes_free(&m->text);
    m->text = text;
    map_free(&g.by_name);
}
