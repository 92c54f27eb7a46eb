#include "generate/sharing.h"

#include "base/check.h"
#include "base/mem.h"
#include "generate/type_graph.h"

#include <stdlib.h>

struct first_class {
    struct slice module, name;
};

struct class_graph {
    const struct module_class **class; /* in the order of the module's text */
    struct type_vertex *vertex;        /* likewise */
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
    size_t first = (*(const struct module_class *const *)a)->start;
    size_t second = (*(const struct module_class *const *)b)->start;
    return (first > second) - (first < second);
}

/* Gives each class a hash of its name and shape, and of all the classes that it leads to. */
static void graph_build(struct class_graph *g, const struct module *m)
{
    struct map by_name = {0};
    uint32_t *use = NULL;
    size_t uses_n = 0, uses_cap = 0;
    g->class = (const struct module_class **)arena_zalloc(m->arena, m->classes.n, sizeof(void *));
    g->vertex = arena_zalloc(m->arena, m->classes.n, sizeof *g->vertex);
    for (const struct module_class *c = m->made; c; c = c->next)
        g->class[g->n++] = c;
    qsort((void *)g->class, g->n, sizeof(void *), compare_places);
    for (size_t i = 0; i < g->n; i++)
        map_put(&by_name, g->class[i] -> name, &g -> vertex[i]);
    for (size_t i = 0; i < g->n; i++) {
        const struct module_class *c = g->class[i];
        g->vertex[i].own_hash = hash_bytes(slice_of(&c->shape, sizeof c->shape), name_hash(c));
        g->vertex[i].uses_from = uses_n;
        for (struct slice rest = c->types, word; type_next_word(&rest, &word);) {
            const struct type_vertex *used = map_get(&by_name, word);
            if (!used)
                continue;
            MEM_ROOM(use, uses_n, uses_cap, 16);
            use[uses_n++] = (uint32_t)(used - g->vertex);
        }
        g->vertex[i].uses_to = uses_n;
    }
    type_graph_hash(g->vertex, g->n, use);
    mem_free(use);
    map_free(&by_name);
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
        const struct module_class *c = g.class[i];
        struct slice key = slice_of(&g.vertex[i].hash, sizeof g.vertex[i].hash);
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
}
