/* The types of a strongly connected component reach the same types, so they share one sum. Tarjan's
 * algorithm completes a component after all that it refers to. A chain can be as long as the
 * schema, so the search has its own stack. */
#include "generate/type_graph.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"

struct visit {
    size_t number; /* in the order of the search, from 1; 0: not reached yet */
    size_t lowest; /* number that it reaches among the open types */
    size_t uses_visited;
    bool is_complete;
};

struct component_search {
    struct type_vertex *type;
    const uint32_t *use;
    struct visit *visit;
    size_t *path, path_n; /* from the root of the search */
    size_t *open, open_n; /* the types whose component is not complete */
    size_t visits_n;
};

static void enter_type(struct component_search *s, size_t i)
{
    s->visit[i].number = s->visit[i].lowest = ++s->visits_n;
    s->path[s->path_n++] = i;
    s->open[s->open_n++] = i;
}

/* The component consists of the open types from `root` on. */
static void complete_component(struct component_search *s, size_t root)
{
    size_t from = s->open_n;
    uint64_t sum = 0;
    do {
        ASSERT(from > 0);
        const struct type_vertex *t = &s->type[s->open[--from]];
        sum += t->own_hash;
        for (size_t k = t->uses_from; k < t->uses_to; k++)
            sum += s->visit[s->use[k]].is_complete ? s->type[s->use[k]].hash : 0;
    } while (s->open[from] != root);
    while (s->open_n > from) {
        const size_t i = s->open[--s->open_n];
        s->type[i].hash = hash_bytes(slice_of(&sum, sizeof sum), s->type[i].own_hash);
        s->visit[i].is_complete = true;
    }
}

static void search_from(struct component_search *s, size_t root)
{
    enter_type(s, root);
    while (s->path_n > 0) {
        const size_t i = s->path[s->path_n - 1];
        struct visit *v = &s->visit[i];
        const size_t k = s->type[i].uses_from + v->uses_visited;
        if (k == s->type[i].uses_to) {
            s->path_n--;
            if (v->lowest == v->number)
                complete_component(s, i);
        } else if (s->visit[s->use[k]].number == 0) {
            enter_type(s, s->use[k]); /* this use is examined again afterwards */
        } else {
            const struct visit *used = &s->visit[s->use[k]];
            if (!used->is_complete && used->lowest < v->lowest)
                v->lowest = used->lowest;
            v->uses_visited++;
        }
    }
}

void type_graph_hash(struct type_vertex *type, size_t n, const uint32_t *use)
{
    struct component_search s = {.type = type,
                                 .use = use,
                                 .visit = mem_zalloc(n + 1, sizeof *s.visit),
                                 .path = mem_zalloc(n + 1, sizeof *s.path),
                                 .open = mem_zalloc(n + 1, sizeof *s.open)};
    for (size_t i = 0; i < n; i++)
        if (s.visit[i].number == 0)
            search_from(&s, i);
    mem_free(s.visit);
    mem_free(s.path);
    mem_free(s.open);
}
