/* All vertices begin in one class. A vertex is stale if one that it uses has changed its class. The
 * stale vertices of a class are separated from the others, and by their signatures. As in
 * Hopcroft's algorithm, the largest part keeps the class, so a vertex changes its class at most log
 * n times. The classes whose vertices have few edges come first, so a wide vertex does not follow
 * each step along a chain. */
#include "json/partition.h"

#include "base/check.h"
#include "base/compare.h"
#include "base/map.h"
#include "base/mem.h"

#include <stdlib.h>

enum { PARTITION_QUEUES = 33 }; /* by the logarithm of the number of edges */

struct partition_member {
    uint64_t signature; /* while its class is split */
    uint32_t vertex;
};

/* A range of partition.member, which begins with the stale ones. */
struct partition_class {
    uint32_t from, to, stale_n;
    uint32_t next; /* in its queue: 1 + the number of a class, or 0 */
};

struct partition_vertex {
    uint32_t class, position;
    uint32_t uses_n;
    size_t users_from, users_to; /* in graph.edge */
};

struct refinement {
    const struct partition_graph *graph;
    uint64_t *result;
    struct partition_vertex *vertex;
    struct partition_member *member;
    struct partition_class *class;
    uint32_t classes_n;
    uint32_t queue[PARTITION_QUEUES]; /* like partition_class.next */
    uint32_t *moved, moved_n;         /* by the current split */
    int64_t steps;
};

static void mark_stale(struct refinement *r, uint32_t vertex)
{
    struct partition_vertex *v = &r->vertex[vertex];
    struct partition_class *c = &r->class[v->class];
    const uint32_t position = c->from + c->stale_n;
    if (v->position < position || c->to - c->from == 1)
        return;
    const uint32_t other = r->member[position].vertex;
    r->member[v->position].vertex = other;
    r->vertex[other].position = v->position;
    r->member[position].vertex = vertex;
    v->position = position;
    if (c->stale_n++ > 0)
        return;
    uint32_t *queue = &r->queue[v->uses_n == 0 ? 0 : 32 - __builtin_clz(v->uses_n)];
    c->next = *queue;
    *queue = v->class + 1;
}

static void add_class(struct refinement *r, uint32_t from, uint32_t to)
{
    ASSERT(from < to && r->classes_n < r->graph->n);
    const uint32_t number = r->classes_n++;
    const uint64_t mixed = hash_bytes(slice_of(&number, sizeof number), 0);
    r->class[number] = (struct partition_class){.from = from, .to = to};
    for (uint32_t i = from; i < to; i++) {
        const uint32_t vertex = r->member[i].vertex;
        r->vertex[vertex].class = number;
        r->result[vertex] = mixed;
        r->moved[r->moved_n++] = vertex;
    }
}

/* The members that are not stale form one part, because nothing that they use has changed. Each
 * stale one uses a newer class, and so differs from them. */
static uint32_t end_of_part(const struct refinement *r, struct partition_class c, uint32_t from)
{
    const uint32_t stale_to = c.from + c.stale_n;
    uint32_t to = from;
    while (to < stale_to && r->member[to].signature == r->member[from].signature)
        to++;
    return from < stale_to ? to : c.to;
}

static void split_class(struct refinement *r, uint32_t number)
{
    const struct partition_graph *g = r->graph;
    const struct partition_class c = r->class[number];
    struct partition_class largest = {0};
    for (uint32_t i = c.from; i < c.from + c.stale_n; i++) {
        r->member[i].signature = g->signature(g->context, r->result, r->member[i].vertex);
        r->steps -= 1 + (int64_t)r->vertex[r->member[i].vertex].uses_n;
    }
    qsort(r->member + c.from, c.stale_n, sizeof *r->member, compare_as_u64);
    for (uint32_t i = c.from; i < c.from + c.stale_n; i++)
        r->vertex[r->member[i].vertex].position = i;
    for (uint32_t from = c.from, to; from < c.to; from = to) {
        to = end_of_part(r, c, from);
        if (to - from > largest.to - largest.from)
            largest = (struct partition_class){.from = from, .to = to};
    }
    r->class[number] = largest;
    r->moved_n = 0;
    for (uint32_t from = c.from, to; from < c.to; from = to) {
        to = end_of_part(r, c, from);
        if (from != largest.from)
            add_class(r, from, to);
    }
    for (const uint32_t *moved = r->moved; moved < r->moved + r->moved_n; moved++)
        for (size_t i = r->vertex[*moved].users_from; i < r->vertex[*moved].users_to; i++)
            mark_stale(r, g->edge[i].user);
}

static void index_edges(struct refinement *r)
{
    const struct partition_graph *g = r->graph;
    if (g->edges_n > 0)
        qsort(g->edge, g->edges_n, sizeof *g->edge, compare_as_u32);
    for (size_t i = 0; i < g->edges_n; i++) {
        struct partition_vertex *used = &r->vertex[g->edge[i].used];
        if (used->users_to == 0)
            used->users_from = i;
        used->users_to = i + 1;
        r->vertex[g->edge[i].user].uses_n++;
    }
}

bool partition_refine(const struct partition_graph *g, int64_t steps, uint64_t *classes)
{
    struct refinement r = {.graph = g,
                           .result = classes,
                           .vertex = mem_zalloc(g->n, sizeof *r.vertex),
                           .member = mem_zalloc(g->n, sizeof *r.member),
                           .class = mem_zalloc(g->n, sizeof *r.class),
                           .moved = mem_zalloc(g->n, sizeof *r.moved),
                           .steps = steps};
    index_edges(&r);
    for (uint32_t i = 0; i < g->n; i++)
        r.member[i].vertex = r.vertex[i].position = i;
    add_class(&r, 0, g->n);
    r.class[0].stale_n = g->n;
    split_class(&r, 0);
    for (size_t k = 0; k < PARTITION_QUEUES && r.steps >= 0;) {
        if (r.queue[k] == 0) {
            k++;
            continue;
        }
        const uint32_t number = r.queue[k] - 1;
        r.queue[k] = r.class[number].next;
        split_class(&r, number);
        k = 0;
    }
    mem_free(r.vertex);
    mem_free(r.member);
    mem_free(r.class);
    mem_free(r.moved);
    return r.steps >= 0;
}
