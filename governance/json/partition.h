/* Divides the vertices of a graph into the fewest classes in which all have the same signature. A
 * signature depends on the vertex and on the classes of those that it uses. */
#ifndef JSON_PARTITION_H
#define JSON_PARTITION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct partition_edge {
    uint32_t used, user;
};

struct partition_graph {
    uint32_t n;
    struct partition_edge *edge; /* exactly those that the signatures read; they are reordered */
    size_t edges_n;
    uint64_t (*signature)(const void *context, const uint64_t *classes, uint32_t vertex);
    const void *context;
};

/* Fills in classes[g->n] with well-mixed numbers. Computing a signature costs one step, and one for
 * each edge. Returns false if the steps do not suffice. */
bool partition_refine(const struct partition_graph *g, int64_t steps, uint64_t *classes);

#endif
